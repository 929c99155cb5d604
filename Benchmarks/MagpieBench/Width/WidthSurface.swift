import Foundation
import WireProtocol

/// All that a client or an operator can ask of Magpie, as its declarations list it.
struct WidthSurface {
    /// Such as `GET /v1/users/{user}`.
    var routes: [String]
    /// Such as `frame send`.
    var frames: [String]
    /// Such as `magpie admin user list`.
    var commands: [String]

    var all: [String] { routes + frames + commands }

    /// What an action calls, in the words of ``all``.
    func subject(of action: WidthRow.Action) -> String? {
        switch action {
        case .request(_, let method, let target, _, _):
            let parts = (method + " " + target.prefix { $0 != "?" }).split(separator: "/")
            // As in the router, a fixed segment goes before a parameter.
            return routes.filter { route in
                route.split(separator: "/").elementsEqual(parts) { $0 == $1 || $0.hasPrefix("{") }
            }.min { $0.count(where: { $0 == "{" }) < $1.count(where: { $0 == "{" }) }
        case .frame(_, let kind, _): return "frame \(kind)"
        case .command(let words, _):
            return commands.first { words.starts(with: $0.split(separator: " ").map(String.init)) }
        case .marks, .kill, .stop, .pause: return nil
        }
    }
}

extension WidthSurface {
    /// What is needed of `/openapi.json`, which a server writes from the table of its router.
    private struct Document: Decodable {
        struct Skipped: Decodable {}

        enum CodingKeys: String, CodingKey {
            case paths
            case undescribed = "x-undescribed"
        }

        let paths: [String: [String: Skipped]]
        let undescribed: [String]?
    }

    private struct Schema: Decodable {
        let properties: [String: Document.Skipped]
    }

    /// What is needed of ArgumentParser's `--experimental-dump-help`.
    private struct Help: Decodable {
        struct Command: Decodable {
            let commandName: String
            let subcommands: [Command]?

            var leaves: [String] {
                let below = (subcommands ?? []).filter { $0.commandName != "help" }
                return below.isEmpty
                    ? [commandName] : below.flatMap(\.leaves).map { commandName + " " + $0 }
            }
        }

        let command: Command
    }

    /// Asks a running server, and the programs in a folder.
    init(_ client: WidthClient, programs: String, log: String) throws {
        let decoder = JSONDecoder()
        let document = try decoder.decode(
            Document.self, from: try client.request("GET", "/openapi.json").body)
        let described = document.paths.flatMap { path, methods in
            methods.keys.map { "\($0.uppercased()) \(path)" }
        }
        routes = (described + (document.undescribed ?? [])).sorted()
        frames = try decoder.decode(Schema.self, from: Data(WireSchema.clientFrame.json.utf8))
            .properties.keys.filter { $0 != "id" }.sorted().map { "frame \($0)" }
        commands = try ["magpie", "magpie-dump"].flatMap { program in
            let help = try ChildProcess.output(
                "\(programs)/\(program)", ["--experimental-dump-help"], log: log)
            return try decoder.decode(Help.self, from: help).command.leaves
        }
    }
}
