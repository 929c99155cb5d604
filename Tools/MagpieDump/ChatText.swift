import Bytes
import ChatEngine
import ChatModel
import LSMTree
import MagpieStore
import RaftCore
import Replication

/// What `--text` shows: messages as people wrote them, and names beside identifiers. What people
/// wrote stands in quotes, without anything that a terminal would obey.
final class ChatText {
    private static let namesMax = 100_000

    private let path: String
    private let places: Places
    /// Nil for a file that lies outside a data directory.
    private lazy var rows: PresentRows? = try? PresentRows(around: path, places: places)
    private var names: [UserID: String] = [:]

    init(around path: String, places: Places) {
        (self.path, self.places) = (path, places)
    }

    /// The value of a row; nil when it does not decode.
    func describe(_ keyspace: UInt8, key: [UInt8], value: UnsafeRawBufferPointer) -> String? {
        if keyspace == Keyspace.store.rawValue { return StoreText.describe(Array(value)) }
        func fields(without told: Set<String> = []) -> String? {
            let all = try? DecodedKey(Keyspace(rawValue: keyspace), key)?.fields(of: Array(value))
            let rest = all?.members.filter { !told.contains($0.name) }
            return rest.map { FieldText(text: self).words(.record($0)) }
        }
        guard keyspace == Keyspace.entries.rawValue else { return fields() }
        guard let entry = try? key.withUnsafeBytes({ try StoredEntry(key: $0, value: value) }).entry
        else { return nil }
        let what =
            switch entry.body {
            case .message(let message) where message.isErased: "erased message"
            case .message(let message): Self.words(message.content)
            case .edit(let target, let content): "edit of \(target) \(Self.words(content))"
            case .settings(let title?, _): "title \(Self.quoted(title))"
            case .membership(let user, let change, let role):
                named("membership of \(user): \(change), \(role)")
            case .encryption(let change):
                change.sharedWith.map { named("keys shared with \($0)") }
                    ?? "key epoch \(change.keyEpoch) begins"
            default: fields(without: ["atMs", "from", "m", "cid"]) ?? ""
            }
        return named("\(UTCTime(ms: entry.atMs)) \(entry.from): ") + what
    }

    /// A line for each command in a record of the log.
    func describe(recordOfType type: UInt8, _ payload: UnsafeRawBufferPointer) -> [String] {
        switch try? RaftLogFormat.decode(type: type, payload) {
        case .entries(_, _, let entries), .copies(_, _, let entries):
            return entries.filter { $0.kind == .command }.flatMap { entry in
                let lines = try? CommandBatch(decoding: entry.payload).commands.map {
                    try StoreText.describe(command: $0) ?? [describe(CommandCodec.decode($0))]
                }
                return lines.map { Array($0.joined()) } ?? ["commands of another release"]
            }
        default: return []
        }
    }

    private func describe(_ command: Command) -> String {
        switch command {
        case .held(_, let command), .withBots(_, let command): describe(command)
        case .message(let conversation, _, let author, let change):
            named("\(Self.name(ofCase: change)) in \(conversation) by \(author.user)")
                + (change.content.map { ": " + Self.words($0) } ?? "")
        case .imported(let conversation, .messages(let messages)):
            named("import into \(conversation): ")
                + messages.map { Self.words($0.content) }.joined(separator: ", ")
        case .encryption(let command): named(Self.words(command))
        case .user(let command): Self.name(ofCase: command)
        case .conversation(let command): Self.name(ofCase: command)
        case .feed(let command): Self.name(ofCase: command)
        case .blob(let command): Self.name(ofCase: command)
        case .cluster(let command): Self.name(ofCase: command)
        default: Self.name(ofCase: command)
        }
    }

    private static func words(_ command: EncryptionCommand) -> String {
        switch command {
        case .addIdentity(let user, let identity): "identity \(identity.version) of \(user)"
        case .beginKeyEpoch(let record, let hash, _):
            "in \(record.conversation): key epoch \(record.number) with hash \(start(of: hash)), "
                + "signed by \(record.signer.user), for "
                + record.members.map(\.user.description).joined(separator: " and ")
        case .shareKeys(let conversation, let giver, let shared):
            "keys shared in \(conversation) by \(giver) with \(shared.user)"
        case .addMember(let group, let actor, let user, _):
            "\(user) is added to \(group) by \(actor), and has an identity"
        }
    }

    /// The words, with the name of each user and the title of each group behind its identifier.
    func named(_ words: String) -> String {
        words.split(separator: " ", omittingEmptySubsequences: false).map { word in
            guard let id = UserID(word.prefix(36)), let name = name(id) else { return String(word) }
            return "\(id) (\(name))\(word.dropFirst(36))"
        }.joined(separator: " ")
    }

    /// Damage is for `check` to report.
    func name(_ id: UserID) -> String? {
        if names[id] == nil, let queries = rows?.queries {
            if names.count == Self.namesMax { names = [:] }
            let conversation = ConversationID(high: id.high, low: id.low)
            let user = (try? queries.user(id)).map {
                $0.isDeleted ? "deleted" : "@" + ShownName.cleaned($0.username)
            }
            let title = try? queries.exports.exportHead(of: conversation, for: nil)?.name
            names[id] = user ?? title.map(Self.quoted) ?? ""
        }
        return names[id].flatMap { $0.isEmpty ? nil : $0 }
    }

    private static func words(_ content: MessageContent) -> String {
        if let encrypted = content.encrypted {
            let files = content.media.map { ", encrypted file \($0.blob)" }
            let hash = EncryptedMessage(encrypted).map {
                " under hash " + start(of: $0.keyEpochHash)
            }
            return "encrypted, \(encrypted.count) bytes\(hash ?? "")" + files.joined()
        }
        return ([quoted(content.text)] + content.media.map { "file \(quoted($0.name))" })
            .joined(separator: " ")
    }

    /// Enough of a hash to tell it from others.
    private static func start(of bytes: some Collection<UInt8>) -> String {
        Hex.encode(Array(bytes.prefix(8))) + "…"
    }

    private static func quoted(_ text: String) -> String { FieldText.quoted(text) }

    private static func name(ofCase value: some Any) -> String {
        Mirror(reflecting: value).children.first?.label ?? "\(value)"
    }
}
