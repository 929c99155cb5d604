import Bytes
import ChatModel

/// Slack's spelling of identifiers and of messages' times.
enum SlackID {
    static let team = "T00000001"
    /// The author of Slack's tombstones.
    static let slackbot = "USLACKBOT"

    static func user(_ id: UserID) -> String { spell("U", id) }
    static func bot(_ id: UserID) -> String { spell("B", id) }
    static func app(_ id: UserID) -> String { spell("A", id) }

    static func channel(_ channel: BotChannel) -> String {
        spell(channel.peer == nil ? "C" : "D", channel.id)
    }

    /// It holds the file's name, which the call that shares the file does not repeat.
    static func file(_ blob: BlobID, name: String) -> String {
        spell("F", blob) + Hex.encode(name.utf8).uppercased()
    }

    static func user(in text: String) -> UserID? { read(text, letters: "UB") }

    static func file(in text: String) -> (blob: BlobID, name: String)? {
        guard let blob: BlobID = read(String(text.prefix(33)), letters: "F"),
            let name = Hex.decode(text.dropFirst(33).lowercased())
        else { return nil }
        return (blob, String(decoding: name, as: UTF8.self))
    }

    /// What is no id is a user's name behind `@`, or a group's with or without `#`.
    static func channel(in text: String) -> ChannelName {
        if let id: ConversationID = read(text, letters: "CDG") ?? ConversationID(text) {
            return .conversation(id)
        }
        if let user = user(in: String(text.trimmingPrefix("@"))) { return .user(user) }
        if text.hasPrefix("@") { return .username(String(text.dropFirst())) }
        return .group(String(text.trimmingPrefix("#")))
    }

    /// `SECONDS.SEQ`.
    static func timestamp(_ stamp: MessageStamp) -> String {
        let seq = String(stamp.seq)
        return "\(stamp.atMs / 1_000).\(String(repeating: "0", count: max(0, 6 - seq.count)))\(seq)"
    }

    /// Reads the `ts` of a message, only as ``timestamp(_:)`` spells it: one that has lost its last
    /// zero as a floating-point number would name another message.
    static func message(in text: String) -> MessageStamp? {
        stamp(in: text).flatMap { $0.seq > 0 && timestamp($0) == text ? $0 : nil }
    }

    /// Also reads a plain time, whose fraction is then no seq of that time.
    static func stamp(in text: String) -> MessageStamp? {
        let parts = text.split(separator: ".", maxSplits: 1, omittingEmptySubsequences: false)
        guard let seconds = UInt64(parts[0]), seconds < 1 << 40,
            let seq = parts.count == 1 ? 0 : UInt64(parts[1].prefix(18))
        else { return nil }
        return MessageStamp(seq: seq, atMs: seconds * 1_000)
    }

    private static func spell<Kind>(_ letter: String, _ id: Identifier<Kind>) -> String {
        letter + Hex.encode(id.bytes).uppercased()
    }

    private static func read<Kind>(_ text: String, letters: String) -> Identifier<Kind>? {
        guard text.utf8.count == 33, let letter = text.first, letters.contains(letter) else {
            return nil
        }
        return Hex.decode(text.dropFirst().lowercased()).flatMap { Identifier(bytes: $0) }
    }
}
