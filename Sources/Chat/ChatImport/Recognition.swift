import ChatText
import Foundation

/// Finds out which program wrote an export, and which of its files hold the messages.
struct Recognition {
    private static let endings: [String] = ["json", "jsonl", "ndjson", "txt"]

    let files: ExportFiles

    /// The documents nearest to the top decide: deeper ones may be attachments, and people do send
    /// each other exports.
    func recognise() throws -> (Program, [String]) {
        let candidates = files.paths.filter {
            files.isSingleFile || Self.endings.contains($0.fileExtension)
        }
        var foreign: ImportError?
        let levels = Dictionary(grouping: candidates) { $0.pathParts.count }
        for (_, paths) in levels.sorted(by: { $0.key < $1.key }) {
            var found: [(program: Program, path: String)] = []
            for path in paths {
                do {
                    if let program = try program(of: path) { found.append((program, path)) }
                } catch let error as ImportError {
                    // Other files may be attachments, in any encoding.
                    if path.fileName == "_chat.txt" { throw error }
                    if (Self.endings + [""]).contains(path.fileExtension) {
                        foreign = foreign ?? error
                    }
                }
            }
            guard let first = found.first else { continue }
            // WhatsApp puts attachments beside the chat.
            let chats = found.filter { $0.program == .whatsApp && isNamedLikeExport($0.path) }
            if chats.count == 1 { return (.whatsApp, [chats[0].path]) }
            if found.allSatisfy({ $0.program == .slack }) { return try slack(among: candidates) }
            if found.allSatisfy({ $0.program == .discord }) {
                let outsideAssets = candidates.filter { !$0.folder.contains(".json_Files") }
                return (.discord, try outsideAssets.filter { try program(of: $0) == .discord })
            }
            if found.count == 1 { return (first.program, [first.path]) }
            throw ImportError(
                "\(files.name) holds \(found.count) exports, such as \(first.path) and "
                    + "\(found[1].path). Import them one at a time.")
        }
        if let foreign { throw foreign }
        throw ImportError(try advice())
    }

    private func isNamedLikeExport(_ path: String) -> Bool {
        path.fileName == "_chat.txt" || path.fileStem == files.name.fileStem
    }

    private func slack(among paths: [String]) throws -> (Program, [String]) {
        if files.isSingleFile { throw ImportError(partOfSlack) }
        let lists = paths.filter {
            SlackReader.lists.contains($0.fileName) && !$0.pathParts.contains("__uploads")
        }
        return (.slack, lists)
    }

    private func program(of path: String) throws -> Program? {
        let scanner = try files.scan(path)
        switch try scanner.peekToken() {
        case UInt8(ascii: "{"): return try program(ofObject: scanner)
        case UInt8(ascii: "[") where SlackReader.lists.contains(path.fileName): return .slack
        default:
            // Somebody may have put a heading above the chat.
            for _ in 0..<10 {
                guard let line = try scanner.line(limit: 1000) else { break }
                if WhatsAppHeader(String(decoding: line, as: UTF8.self)) != nil { return .whatsApp }
            }
            return nil
        }
    }

    /// Reads only as far as the first telling key.
    private func program(ofObject scanner: ByteScanner) throws -> Program? {
        struct Verdict: Error { let program: Program? }
        var keys: Set<String> = []
        do {
            try scanner.members { key in
                keys.insert(key)
                if keys.isSuperset(of: ["guild", "channel"]) { throw Verdict(program: .discord) }
                if keys.isSuperset(of: ["type", "version"]) { throw Verdict(program: .mattermost) }
                if ["chats", "left_chats"].contains(key) { throw Verdict(program: .telegram) }
                guard key == "messages" else { return try scanner.skipValue() }
                try scanner.elements {
                    let first = try scanner.value()
                    if first["author"]["nickname"].exists { throw Verdict(program: .discord) }
                    let isTelegram = first["date"].exists && first["type"].exists
                    throw Verdict(program: isTelegram ? .telegram : nil)
                }
                if keys.isSuperset(of: ["type", "id"]) { throw Verdict(program: .telegram) }
            }
        } catch let verdict as Verdict {
            return verdict.program
        } catch is ByteScanner.Malformed {}
        return nil
    }

    private var partOfSlack: String {
        "\(files.name) is only a part of a Slack export. Import the whole ZIP archive, or the "
            + "folder that holds channels.json and users.json."
    }

    private func advice() throws -> String {
        let names = Set(files.paths.map(\.fileName))
        let page = files.paths.first { files.isSingleFile || $0.fileExtension == "html" }
        let head = String(
            decoding: try page.flatMap { try files.open($0).next() } ?? [], as: UTF8.self)
        if names.contains("export_results.html") || head.contains("class=\"page_wrap\"") {
            return "\(files.name) is Telegram's HTML export. Export again from Telegram Desktop "
                + "and choose the format \"Machine-readable JSON\"."
        }
        if head.contains("chatlog__") || head.hasPrefix("=====") || head.contains("AuthorID,") {
            return "\(files.name) is DiscordChatExporter's HTML, text or CSV. Export again and "
                + "choose the format JSON."
        }
        if files.paths.contains(where: { $0.lowercased().hasSuffix("messages/index.json") }) {
            return "\(files.name) is Discord's data package, which has only your own messages. "
                + "Export the channels with DiscordChatExporter as JSON."
        }
        if names.contains(where: SlackReader.isDay) || names.contains("users.json") {
            return partOfSlack
        }
        if names.contains(where: { $0.hasPrefix("msgstore") }) {
            return "\(files.name) is a WhatsApp backup. Use \"Export chat\" in the chat's menu."
        }
        if names.contains(where: { ["zip", "gz", "tgz", "tar", "7z"].contains($0.fileExtension) }) {
            return "\(files.name) is or holds an archive that is not read in place. Unpack it, "
                + "and import what comes out."
        }
        return "\(files.name) is not an export that Magpie knows. It reads WhatsApp's \"Export "
            + "chat\", Telegram's result.json, Slack's export, Mattermost's bulk export and "
            + "DiscordChatExporter's JSON."
    }
}
