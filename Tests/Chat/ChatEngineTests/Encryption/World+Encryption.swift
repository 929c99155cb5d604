import ChatEngine
import ChatModel
import Fuzz
import Testing

/// Key epoch `n` has the hash `Samples.hash(n)`.
extension World {
    /// The command for the next key epoch, for the present members unless others are named.
    func keyEpoch(
        in conversation: ConversationID, by signer: UserID, for users: [UserID]? = nil
    ) throws -> Command {
        let newest = UInt8(try ask.conversation(conversation, asker: signer)?.keyEpoch ?? 0)
        let record = Samples.record(
            conversation, number: UInt32(newest) + 1, after: Samples.hash(newest), by: signer,
            for: try users ?? ask.audience(of: conversation)?.members ?? [])
        let keys = record.members.map { [newest + 1] + $0.user.bytes }
        return .encryption(.beginKeyEpoch(record, hash: Samples.hash(newest + 1), keys: keys))
    }

    /// Begins the next key epoch; fails when it is refused.
    mutating func renew(
        _ conversation: ConversationID, by signer: UserID,
        sourceLocation: SourceLocation = #_sourceLocation
    ) throws {
        let result = try run(keyEpoch(in: conversation, by: signer))
        try #require(result == .done, sourceLocation: sourceLocation)
    }

    @discardableResult
    mutating func change(
        _ change: MessageChange, by user: UserID, in conversation: ConversationID,
        cid: UInt64? = nil
    ) throws -> CommandResult {
        nowMs += 1
        let author = Author(user: user, cid: Make.cid(cid ?? nowMs))
        return try run(.message(in: conversation, peer: nil, by: author, change))
    }
}

extension MessageContent {
    static func encrypted(
        under keyEpoch: UInt8, filling: UInt8 = 0xEE, media: [MediaReference] = []
    ) -> MessageContent {
        let bytes = Samples.encrypted(under: Samples.hash(keyEpoch), filling: filling)
        return MessageContent(text: "", media: media, encrypted: bytes)
    }
}
