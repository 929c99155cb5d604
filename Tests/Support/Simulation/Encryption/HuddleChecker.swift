package import ChatModel

/// Judges what one node shows of an encrypted group: exactly those who were members when a message
/// came hold a key for it, and each acknowledged message is there once.
package struct HuddleChecker {
    private let reader: UserID
    private let keyEpochs: [KeyEpoch]

    /// - Parameter keyEpochs: all that `reader` gets, who was a member from the beginning.
    package init(reader: UserID, keyEpochs: [KeyEpoch]) {
        self.reader = reader
        self.keyEpochs = keyEpochs
    }

    /// What is wrong first, or nil.
    package func problem(in log: [Entry], acknowledged: [ClientMessageID: EntrySequence]) -> String?
    {
        var members: Set<UserID> = []
        var records: [KeyEpochRecord] = []
        var seqs: [ClientMessageID: EntrySequence] = [:]
        for entry in log {
            switch entry.body {
            case .membership(let user, .joined, _): members.insert(user)
            case .membership(let user, .left, _), .membership(let user, .removed, _):
                members.remove(user)
            case .encryption(let change):
                guard let record = record(after: records.last), record.number == change.keyEpoch
                else { return "key epoch \(change.keyEpoch) is not as it was posted" }
                records.append(record)
            case .message(let message):
                guard let cid = entry.cid, let newest = records.last,
                    message.content == KnownKeys.content(under: KnownKeys.hash(newest), cid: cid)
                else { return "seq \(entry.seq) is not under the newest key epoch" }
                guard Set(newest.members.map(\.user)) == members else {
                    return "seq \(entry.seq) is encrypted for others than the members"
                }
                guard seqs.updateValue(entry.seq, forKey: cid) == nil else {
                    return "seq \(entry.seq) repeats a message"
                }
            default: break
            }
        }
        let lost = acknowledged.filter { seqs[$0.key] != $0.value }.values.min()
        return lost.map { "the message that was acknowledged as seq \($0) is not there" }
    }

    /// Nil unless the next key epoch follows the previous one and has the reader's key.
    private func record(after previous: KeyEpochRecord?) -> KeyEpochRecord? {
        guard let next = keyEpochs.dropFirst(Int(previous?.number ?? 0)).first,
            let record = KeyEpochRecord(next.record),
            record.previousHash == previous.map(KnownKeys.hash) ?? KeyEpochRecord.noHash,
            next.keys == [KnownKeys.wrappedKey(of: KnownKeys.hash(record), for: reader)]
        else { return nil }
        return record
    }
}
