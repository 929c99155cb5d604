import ChatModel
import LSMTree

/// The part of ``ConversationMending`` for key epochs: whatever rows are lost, the conversation
/// stays encrypted, and its members can begin the next key epoch.
extension RowTransaction {
    /// Deletes the wrapped keys whose record is lost, and answers what the head must say.
    ///
    /// - Parameter wasEncrypted: the head or an entry says so.
    func mendKeyEpochs(of conversation: ConversationID, wasEncrypted: Bool) throws
        -> NewestKeyEpoch?
    {
        var newest: NewestKeyEpoch? = wasEncrypted ? .beforeFirst : nil
        var numbers: Set<UInt32> = []
        try scan(.conversations, prefix: KeySchema.keyEpochs(conversation)) { rest, value in
            let number = try KeySchema.keyEpochNumber(in: rest)
            let stored: KeyEpochRow = try row(.conversations, rest, value: value)
            // The members, or the wrapped keys, may not be the same as before.
            newest = NewestKeyEpoch(number: number, hash: stored.hash, isStale: true)
            numbers.insert(number)
            return true
        }
        let prefix = KeySchema.wrappedKeys(conversation)
        var orphans: [[UInt8]] = []
        try scan(.conversations, prefix: prefix) { rest, _ in
            if !numbers.contains(try KeySchema.keyEpochNumber(in: rest)) {
                orphans.append(prefix + rest)
            }
            return true
        }
        for key in orphans { delete(.conversations, key) }
        return newest
    }
}
