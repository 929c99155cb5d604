import Bytes
import ChatModel
import EncryptionCore
import Foundation
import Platform
import Secrets

/// The variables of `rows.txt`. Each is a list, of which the nth call of a row gets the nth value.
final class WidthValues {
    /// One text in 20 begins with one of these, so that searches have hits in any corpus.
    private static let phrases: [String] = ["friends like school ", "working classes "]

    var lists: [String: [String]] = [:]
    private let bodies: MessageBodies
    private let scale: Int
    private let random: SystemRandom = SystemRandom()
    private var texts: Int = 0
    private var identities: [PrivateIdentity] = []
    private var keyEpoch: ValidKeyEpoch?

    init(bodies: MessageBodies, scale: Int) { (self.bodies, self.scale) = (bodies, scale) }

    /// Replaces each variable by its value for a call.
    func fill(_ template: String, call: Int) throws -> String {
        let pieces = template.split(separator: "$", omittingEmptySubsequences: false)
        return try pieces.dropFirst().reduce(into: String(pieces[0])) { text, piece in
            let name = String(piece.prefix(while: \.isLetter))
            var rest = piece.dropFirst(name.count)
            guard rest.first == "[" else { return text += try value(name, call) + rest }
            let index = rest.dropFirst().prefix { $0 != "]" }
            rest = rest.dropFirst(index.count + 2)
            switch index {
            case "*": text += try list(name).map { "\"\($0)\"" }.joined(separator: ",") + rest
            case ",": text += try list(name).joined(separator: ",") + rest
            default: text += try value(name, Int(index) ?? call) + rest
            }
        }
    }

    /// The values at a path such as `reports.*.id`. A number also picks a word of a text, or a
    /// segment of a URL, and counts from the end if it is negative.
    static func values(at path: String, in json: Any) -> [String] {
        path.split(separator: ".").reduce([json]) { found, step in
            found.flatMap { value -> [Any] in
                if let object = value as? [String: Any] {
                    return object[String(step)].map { [$0] } ?? []
                }
                let words = (value as? String)?.split { " /".contains($0) }.map(String.init)
                let items: [Any] = words ?? value as? [Any] ?? []
                guard let number = Int(step) else { return step == "*" ? items : [] }
                let index = number < 0 ? items.count + number : number
                return items.indices.contains(index) ? [items[index]] : []
            }
        }.map { "\($0)" }
    }

    private func list(_ name: String) throws -> [String] {
        guard let list = lists[name], !list.isEmpty else {
            throw EngineError("no earlier row has kept $\(name)")
        }
        return list
    }

    private func value(_ name: String, _ call: Int) throws -> String {
        switch name {
        case "n": return "\(call + 1)"
        case "cid": return UUID().uuidString.lowercased()
        case "text": return String(try JSONLine.of(nextText()).dropFirst().dropLast())
        case "file": return Data(random.bytes(48 << 10)).base64EncodedString()
        case "slackExport": return try writeSlackExport()
        case "totp":
            let secret = OneTimeCode.secret(ofText: try value("secret", call)) ?? []
            return OneTimeCode.code(secret: secret, step: UInt64(time(nil)) / 30)
        case "identity": return try newIdentity(of: try identifier("user", call))
        case "keyEpoch": return try nextKeyEpoch(in: try identifier("conversation", call))
        default:
            let list = try list(name)
            return list[(call % list.count + list.count) % list.count]
        }
    }

    private func identifier<Kind>(_ name: String, _ call: Int) throws -> Identifier<Kind> {
        guard let id = Identifier<Kind>(try value(name, call)) else {
            throw EngineError("$\(name) is no id")
        }
        return id
    }

    private func nextText() -> String {
        texts += 1
        let phrase = texts % 20 == 0 ? Self.phrases[texts / 20 % Self.phrases.count] : ""
        return phrase + String(decoding: bodies.body(UInt64(texts)), as: UTF8.self)
    }

    /// Writes 20 channels for each step of the scale, each with 1,000 messages of 20 authors.
    private func writeSlackExport() throws -> String {
        let folder = try value("scratch", 0) + "/slack"
        func write(_ items: [[String: Any]], to name: String) throws {
            try JSONSerialization.data(withJSONObject: items)
                .write(to: URL(fileURLWithPath: "\(folder)/\(name).json"))
        }
        let (authors, channels) = ((0..<20).map { "U\(1_000 + $0)" }, 0..<20 * scale)
        for channel in channels {
            _ = try Files.makeDirectory("\(folder)/channel\(channel)")
            for day in 0..<10 {
                let messages: [[String: Any]] = (0..<100).map { number in
                    let time = "\(1_609_459_200 + day * 86_400 + number * 60).000100"
                    return [
                        "type": "message", "user": authors[number % 20], "text": nextText(),
                        "ts": time,
                    ]
                }
                try write(messages, to: "channel\(channel)/2021-01-\(day < 9 ? "0" : "")\(day + 1)")
            }
        }
        try write(authors.enumerated().map { ["id": $1, "name": "author\($0)"] }, to: "users")
        try write(
            channels.map {
                [
                    "id": "C\(1_000 + $0)", "name": "channel\($0)", "created": 1_600_000_000,
                    "creator": authors[0], "members": authors,
                ]
            }, to: "channels")
        return folder
    }

    private func newIdentity(of user: UserID) throws -> String {
        let own = PrivateIdentity(user: user, random: random)
        identities.append(own)
        let backup = own.backup(secret: random.bytes(16), earlier: [], random: random)
        let fields = ["identity": Data(own.identity.bytes), "backup": Data(backup)]
        return #"{"version":1,"# + (try JSONLine.of(fields)).dropFirst()
    }

    /// The first identity signs it for all. Its wrapped keys become `$wrapped`.
    private func nextKeyEpoch(in conversation: ConversationID) throws -> String {
        guard let signer = identities.first else { throw EngineError("nobody has an identity") }
        let key = random.bytes(ValidKeyEpoch.keyBytes)
        let members = Dictionary(identities.map { ($0.user, $0.identity) }) { $1 }
        let next = try ValidKeyEpoch(
            after: keyEpoch, in: conversation, key: key, members: members, signer: signer)
        keyEpoch = next
        lists["wrapped"] = try next.record.members.map {
            Data(try next.wrap(key, for: $0, random: random)).base64EncodedString()
        }
        let record = Data(next.record.bytes).base64EncodedString()
        return try fill(#"{"record":"\#(record)","keys":[$wrapped[*]]}"#, call: 0)
    }
}
