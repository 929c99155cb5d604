import ChatModel
import LSMTree

/// The messages that are unread for nobody: erased ones, and imported history.
///
/// Each has a row. Walking over those would make a count as slow as a removed flood of spam is
/// long, so aligned blocks of entries also have a ``Tally`` of them. Each size of block is 16 times
/// the last, and any range up to the head takes a few blocks of each size.
struct Uncounted<View: RowView> {
    /// The smallest is what retention drops at once.
    static var blockSizes: [UInt64] { [DroppedRow.entryCount, 1 << 12, 1 << 16, 1 << 20] }

    private let view: View
    private let conversation: ConversationID

    init(_ view: View, _ conversation: ConversationID) {
        (self.view, self.conversation) = (view, conversation)
    }

    /// Those of other senders in a range that ends at the head, and in which nothing has expired.
    ///
    /// - Parameters:
    ///   - hasOwn: the range may have messages of `user`, whose read mark lies below it.
    ///   - runs: nil if the hidden replies do not matter.
    func count(
        in seqs: Range<EntrySequence>, besides user: UserID, hasOwn: Bool, _ runs: ReplyRuns<View>?
    ) throws -> Tally {
        let (sizes, step) = (Self.blockSizes, DroppedRow.entryCount)
        var (tally, walked) = (Tally(), seqs)
        if seqs.count > 2 * step, let start = try IndexStartRow.read(view, conversation) {
            var after = DroppedRow.seqs(around: max(seqs.lowerBound, start.talliesAfter)).upperBound
            walked = seqs.clamped(to: 0..<after + 1)
            var blocks: [(size: UInt64, after: EntrySequence)] = []
            while after + 1 < seqs.upperBound {
                let size = sizes.last { after % $0 == 0 } ?? step
                blocks.append((size, after))
                after += size
            }
            func others(in block: (size: UInt64, after: EntrySequence)) throws -> Tally {
                let key = KeySchema.tallies(conversation, size: block.size, after: block.after)
                let all = try view.row(.conversations, key + UserID.server.bytes) ?? Tally()
                guard hasOwn, all.all > 0 else { return all }
                return all - (try view.row(.conversations, key + user.bytes) ?? Tally())
            }
            try view.prefetch(blocks, others)
            tally = try blocks.reduce(tally) { try $0 + others(in: $1) }
        }
        // No message has both rows.
        for key in [KeySchema.erased, KeySchema.history] {
            try view.scan(walked, keyed: { key(conversation, $0) }) { (seq, sender: UserID) in
                if sender != user { tally.add(isHidden: try runs?.contains(seq) == true) }
                return true
            }
        }
        return tally
    }
}

extension Applier {
    /// Enters a message that is about to get its row as erased or as history.
    func tally(uncounted entry: Entry) throws {
        let (conversation, seq) = (entry.conversation, entry.seq)
        guard let start = try startIndexes(of: conversation, at: seq) else { return }
        // The nil id stands for all senders. A sender's own tally matters only above their mark.
        var senders: [UserID] = [.server]
        if let member = try rows.anyMember(conversation, entry.from),
            try marks(conversation, entry.from, member).read < seq
        {
            senders.append(entry.from)
        }
        for size in Uncounted<RowTransaction>.blockSizes {
            let after = (seq - 1) / size * size
            for sender in senders where after >= start.talliesAfter {
                let key = KeySchema.tallies(conversation, size: size, after: after) + sender.bytes
                var tally = try rows.row(.conversations, key) ?? Tally()
                tally.add(isHidden: entry.body.isHiddenReply)
                rows.put(.conversations, key, tally)
            }
        }
    }

    /// Deletes the tallies of the blocks that end with an entry which is dropped.
    func dropTallies(of conversation: ConversationID, endingAt seq: EntrySequence) throws {
        guard try IndexStartRow.read(rows, conversation) != nil else { return }
        var keys: [[UInt8]] = []
        for size in Uncounted<RowTransaction>.blockSizes where seq % size == 0 {
            let prefix = KeySchema.tallies(conversation, size: size, after: seq - size)
            try rows.scan(.conversations, prefix: prefix) { sender, _ in
                keys.append(prefix + sender)
                return true
            }
        }
        for key in keys { rows.delete(.conversations, key) }
    }
}
