import ArgumentParser
import AsyncHTTPClient
import Encodings
import Foundation
import MagpieServer
import NIOCore
import Platform
import WireProtocol

/// Where an operator's calls go, and the proof that its operator makes them.
///
/// The proof is the text in the file `operator-token` of the server's data directory. Whoever runs
/// the server, and root, need not name it: `/proc` shows them which process listens at an address,
/// and which data directory it holds.
struct OperatorAccess: Sendable {
    /// `http://127.0.0.1:8080`, without a path.
    let url: String
    private(set) var token: String?
    /// The file that the command was told to take the token from.
    private var tokenFile: String?
    /// The operator's own server, if `/proc` has shown that it listens there.
    let server: RunningServer?

    var isProven: Bool { server != nil }

    static let usualURL = "http://127.0.0.1:8080"

    static let remedy = """
        run this as root or as the user who runs the server, or give --token-file, a copy of the \
        file \(RunningServer.tokenFile) in its data directory
        """

    /// What a command is told of the server; mostly nothing.
    struct Options: ParsableArguments {
        @Option(
            help: """
                The node's URL for clients. (default: the server that runs on this machine, or \
                \(OperatorAccess.usualURL))
                """)
        var url: String?

        @Option(help: "The server's data directory, or MAGPIE_DATA; usually found automatically.")
        var data: String?

        @Option(help: "A file with the server's operator token, for servers on other machines.")
        var tokenFile: String?

        func validate() throws {
            // Otherwise the secret would go to whoever runs a server on this machine.
            guard tokenFile == nil || url != nil else {
                throw ValidationError("--token-file goes with --url")
            }
        }

        /// Finds the server and its token.
        func find() async throws -> OperatorAccess {
            let token = try givenToken()
            var access = try await find(with: token)
            if token != nil { access.tokenFile = tokenPath }
            return access
        }

        private var tokenPath: String? {
            tokenFile ?? directory.map { "\($0)/\(RunningServer.tokenFile)" }
        }

        private func find(with token: String?) async throws -> OperatorAccess {
            let servers = RunningServer.all()
            if let url {
                return try OperatorAccess(url: url, token: token, servers: servers)
            }
            let wanted = directory.map { URL(fileURLWithPath: $0).resolvingSymlinksInPath().path }
            let candidates = servers.filter { wanted == nil || $0.directory == wanted }
            if let wanted, candidates.isEmpty {
                // Another server may listen at the usual address, which must not get this token.
                throw CommandFailure(
                    "no server that this user can see runs with the data directory \(wanted); "
                        + "start it, or give its --url")
            }
            guard candidates.count == 1, let server = candidates.first else {
                return try OperatorAccess(
                    url: OperatorAccess.usualURL, token: nil, servers: servers)
            }
            guard let access = await OperatorAccess(to: server) else {
                // The usual address may be another server's, which must not carry this out.
                throw CommandFailure("the server (process \(server.process)) is starting")
            }
            return token.map { OperatorAccess(url: access.url, token: $0, server: server) }
                ?? access
        }

        var directory: String? {
            data ?? ProcessInfo.processInfo.environment["MAGPIE_DATA"]
        }

        /// The token of the file or directory that the command was told.
        private func givenToken() throws -> String? {
            guard let path = tokenPath else { return nil }
            // A node that waits for its cluster has no token yet, and a container may have no data.
            if tokenFile == nil, let directory,
                let names = try? FileManager.default.contentsOfDirectory(atPath: directory),
                !names.contains(RunningServer.tokenFile)
            {
                return nil
            }
            let text: String
            do { text = try TextFile.read(path) } catch { throw CommandFailure(error.description) }
            guard let token = RunningServer.token(in: text) else {
                throw CommandFailure("\(path) holds no operator token: one word is expected")
            }
            return token
        }
    }

    private init(url: String, token: String?, server: RunningServer?) {
        self.url = url
        self.token = token
        self.server = server
    }

    /// Access to another node of the same cluster.
    func at(_ other: String) throws -> OperatorAccess {
        try OperatorAccess(url: other, token: token, servers: RunningServer.all())
    }

    /// Access to a server of this machine; nil when it does not answer yet.
    init?(to server: RunningServer) async {
        guard let url = await Self.address(of: server) else { return nil }
        self.init(url: url, token: server.token, server: server)
    }

    /// Access by a URL that a person wrote.
    private init(url text: String, token: String?, servers: [RunningServer]) throws {
        guard let url = URL(string: text), let host = url.host(), !host.isEmpty,
            let scheme = url.scheme, ["http", "https"].contains(scheme)
        else { throw ValidationError("--url \(text): expected http://HOST:PORT") }
        let port = url.port ?? (scheme == "https" ? 443 : 80)
        let plain = host.trimmingCharacters(in: ["[", "]"])
        let taking = ListeningSocket.taking(
            plain == "localhost" ? "127.0.0.1" : plain, port, of: ListeningSocket.all())
        let server = servers.first { server in taking.map(server.sockets.contains) ?? false }
        self.init(
            url: text.hasSuffix("/") ? String(text.dropLast()) : text,
            token: token ?? server?.token, server: server)
    }

    /// Where a server answers clients: it may listen for other nodes too, and with TLS or without.
    static func address(of server: RunningServer) async -> String? {
        let sockets = server.sockets
        // Port 80 beside 443 only sends browsers on.
        for socket in sockets.filter({ $0.port == 443 }) + sockets.filter({ $0.port != 443 }) {
            let name = socket.reachableHost
            let host = name.contains(":") ? "[\(name)]" : name
            for scheme in ["http", "https"] {
                let base = "\(scheme)://\(host):\(socket.port)"
                // A server that speaks TLS answers this there alone. Older ones have no such page,
                // and one that waits for its cluster says so to everything.
                guard let url = URL(string: base + SignInCalls.getRegistration().target) else {
                    continue
                }
                let answer = try? await Fetch.ask(url, trust: .anybody, seconds: 3)
                if let answer, [200, 404, 503].contains(answer.status) { return base }
            }
        }
        return nil
    }

    /// The answer to a call; throws one line if the server refuses or is away.
    @discardableResult
    func ask<Output>(_ call: ClientCall<Output>, seconds: Int64 = Fetch.usualSeconds) async throws
        -> Output
    {
        try call.output(of: await body(of: call, seconds: seconds))
    }

    /// The same as the server has written it.
    func body<Output>(of call: ClientCall<Output>, seconds: Int64 = Fetch.usualSeconds) async throws
        -> Data
    {
        try accepted(await answer(call, seconds: seconds))
    }

    /// The token changes when a node is removed, perhaps between reading its file and asking.
    private func call(_ path: String, method: String, bytes: [UInt8]?, seconds: Int64) async throws
        -> (status: Int, body: Data)
    {
        let body = bytes.map { HTTPClientRequest.Body.bytes(ByteBuffer(bytes: $0)) }
        let answer = try await call(path, method: method, body: body, seconds: seconds)
        guard answer.status == 401, token != nil else { return answer }
        // The server writes the file a moment after it has taken the new key.
        for _ in 0..<5 {
            var renewed = self
            let text = tokenFile.map { (try? TextFile.read($0)) ?? "" }
            renewed.token = text.map(RunningServer.token(in:)) ?? server?.token
            if renewed.token != nil, renewed.token != token {
                return try await renewed.call(path, method: method, body: body, seconds: seconds)
            }
            try await ContinuousClock().sleep(for: .milliseconds(100))
        }
        return answer
    }

    /// The body of a good answer; throws one line for any other.
    func accepted(_ answer: (status: Int, body: Data)) throws -> Data {
        let (status, body) = answer
        if (200..<300).contains(status) { return body }
        let reason = Self.reason(status, body)
        let lacksProof = token == nil && !isProven && [401, 403, 404].contains(status)
        throw CommandFailure(lacksProof ? "\(reason); \(Self.remedy)" : reason)
    }

    /// Why the server refuses, in its own words if it has some.
    static func reason(_ status: Int, _ body: Data) -> String {
        if (300..<400).contains(status) { return "the server sends on to https: give that URL" }
        let refusal = ProblemCodec.refusal(json: Array(body))
        // The advice in this refusal is meant for chat clients.
        let detail = refusal?.detail.replacing(
            "send again with the same cid", with: "see 'magpie admin status' before you try again")
        return detail?.escaped ?? "the server answers \(status)"
    }

    /// Whatever the server answers; throws one line when nobody does.
    func answer<Output>(
        _ request: ClientCall<Output>, seconds: Int64 = Fetch.usualSeconds
    ) async throws -> (status: Int, body: Data) {
        let (method, path, body) = (request.method, request.target, request.body?(.json))
        if let envelope = CallEnvelope(around: method, path, body: body ?? []) {
            let answer = try await call(
                envelope.path, method: "POST", bytes: envelope.body, seconds: seconds)
            if !CallEnvelope.isUnknown(status: answer.status, body: Array(answer.body)) {
                return answer
            }
        }
        return try await call(path, method: method, bytes: body, seconds: seconds)
    }

    /// The same for any path and body; `take` gets that of a good answer as it comes.
    func call(
        _ path: String, method: String, body: HTTPClientRequest.Body?, type: String? = nil,
        seconds: Int64, take: ((Data) throws -> Void)? = nil
    ) async throws -> (status: Int, body: Data) {
        guard let address = URL(string: url + path) else {
            throw ValidationError("--url \(url): expected http://HOST:PORT")
        }
        do {
            // The name may have a second address, where somebody else listens.
            let isLocalhost = isProven && address.host() == "localhost"
            return try await Fetch.ask(
                address, method: method, body: body, type: type, token: token,
                trust: isProven ? .anybody : .certified,
                address: isLocalhost ? "127.0.0.1" : nil, seconds: seconds, take: take)
        } catch let error as CocoaError {
            throw CommandFailure(error.localizedDescription)
        } catch {
            let isCertified = address.scheme == "https" && !isProven
            throw CommandFailure(
                "no node answers at \(url)"
                    + (isCertified ? " with a certificate that this machine trusts" : "")
                    + (url == Self.usualURL && !isProven ? Self.otherServers : ""))
        }
    }

    /// Where else to look when nobody answers at the usual address.
    private static var otherServers: String {
        let choices = RunningServer.all().map { "--data \($0.directory.shellWord)" }.sorted()
        if !choices.isEmpty {
            return "; choose a server of this machine: " + choices.joined(separator: ", ")
        }
        return geteuid() != 0 ? "; a server that another user runs is found by root: sudo" : ""
    }
}
