package import Bytes

// Nodes of 0.5.0 send neither reason nor field, and tell errors apart by their sentences. This is
// the one place that reads the words of an error.
extension ServiceError: Portable {
    /// How 0.5.0 words the errors that have a reason, or how it begins them.
    private static let releasedSentences: [String: String] = [
        "account_closed": "this account is closed: ask the operator of this server",
        "already_reacted": "emoji: your reaction is already there",
        "code_missing": "code: this account also needs",
        "file_damaged": "the file is damaged",
        "invitation_over": "this invitation is not valid any more: ask for another",
        "look_up_expired": "the files had to be looked up again: repeat the request",
        "no_reaction": "emoji: your reaction is not there",
        "older_nodes": "not every node runs this release yet: start or upgrade the others first",
        "second_factor_required": "second factor:",
        "shard_down": "the nodes that keep this data cannot be reached: try again later",
        "signed_out": "this device was signed out",
        "slot_moved": "the shard was just split: repeat the request",
        "socket_ended": "this socket has ended: connect again",
        "too_many_codes": "code: too many",
        "too_many_reactions": "emoji: a message has at most",
        "unwelcome": "this person does not accept messages or requests from you",
        "wrong_code": "code: is wrong",
    ]

    /// An error that another program has sent. What that has left out follows from the detail.
    package init(
        received code: ErrorCode, detail: String, reason: String = "", field: String = "",
        retryAfterMs: Milliseconds?
    ) {
        let released = Self.releasedSentences.first { detail.hasPrefix($0.value) }?.key
        let name = field.isEmpty ? String(detail.prefix { $0 != ":" && $0 != " " }) : field
        let hasField = !name.isEmpty && detail.hasPrefix(name + ": ")
        self.init(
            code, field: hasField ? name : nil,
            hasField ? String(detail.dropFirst(name.count + 2)) : detail,
            reason: reason.isEmpty ? released : reason, retryAfterMs: retryAfterMs)
    }

    package init(from reader: inout ByteReader) throws(DecodeError) {
        let words = try reader.readText().split(separator: " ").map(String.init)
        self.init(
            received: words.first.flatMap(ErrorCode.init) ?? .internal, detail: try reader.read(),
            reason: words.dropFirst().first ?? "", retryAfterMs: try reader.readOptionalVarint())
    }

    /// A reason that 0.5.0 knows travels as its sentence there, and any other behind the code.
    package func write(to writer: inout ByteWriter) {
        let released = reason.flatMap { Self.releasedSentences[$0] }
        writer.write(text: code.rawValue + (released == nil ? reason.map { " \($0)" } ?? "" : ""))
        writer.write(text: released.flatMap { detail.hasPrefix($0) ? nil : $0 } ?? detail)
        writer.write(optionalVarint: retryAfterMs)
    }
}
