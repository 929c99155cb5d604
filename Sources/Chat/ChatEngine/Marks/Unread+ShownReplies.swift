import ChatModel
import LSMTree

extension Unread {
    /// Others' replies above the mark that the conversation shows, but does not count: they were
    /// read in their threads, or count there because the member follows.
    func leftToThreads() throws -> UInt64 {
        var known: [EntrySequence: ThreadMarkRow] = [:]
        /// Nil if the answer is not the same for all replies to the root in that range.
        func areLeft(_ seqs: Range<EntrySequence>, in root: EntrySequence) throws -> Bool? {
            let mark = try known[root] ?? mark(in: root)
            known[root] = mark
            let (first, last) = (seqs.lowerBound, seqs.upperBound - 1)
            let followsAfter = mark.followsAfter ?? .max
            if last <= mark.read || first > followsAfter { return true }
            return first > mark.read && last <= followsAfter ? false : nil
        }
        func walk(_ seqs: Range<EntrySequence>) throws -> UInt64 {
            var shown: [(seq: EntrySequence, root: EntrySequence)] = []
            try view.scan(seqs, keyed: { KeySchema.shownReply(conversation, $0) }) {
                shown.append(($0, $1))
                return true
            }
            func isLeft(_ reply: (seq: EntrySequence, root: EntrySequence)) throws -> Bool {
                try areLeft(reply.seq..<reply.seq + 1, in: reply.root) == true
                    && isNews(reply.seq, in: reply.root)
            }
            try view.prefetch(shown, isLeft)
            return UInt64(try shown.count(where: isLeft))
        }
        /// Nil if the tally does not tell.
        func sum(_ tally: ShownTally, of seqs: Range<EntrySequence>) throws -> UInt64? {
            guard tally.isComplete else { return nil }
            try view.prefetch(tally.parts) { try mark(in: $0.root) }
            var total: UInt64 = 0
            for part in tally.parts where part.sender != user {
                guard let isLeft = try areLeft(seqs, in: part.root) else { return nil }
                if isLeft { total += part.count }
            }
            return total
        }
        /// The range ends with a block of the largest size, or at the head.
        func descend(
            into seqs: Range<EntrySequence>, _ sizes: ArraySlice<UInt64>, from start: UInt64
        )
            throws -> UInt64
        {
            guard let size = sizes.last, !seqs.isEmpty else { return try walk(seqs) }
            func count(after: EntrySequence) throws -> UInt64 {
                let part = seqs.clamped(to: (after + 1)..<(after + size + 1))
                if after >= start {
                    let key = KeySchema.shownTally(conversation, size: size, after: after)
                    guard let tally: ShownTally = try view.row(.conversations, key) else {
                        return 0
                    }
                    if part.lowerBound == after + 1, let total = try sum(tally, of: part) {
                        return total
                    }
                }
                return try descend(into: part, sizes.dropLast(), from: start)
            }
            let first = (seqs.lowerBound - 1) / size * size
            let blocks = stride(from: first, to: seqs.upperBound - 1, by: Int(size))
            try view.prefetch(blocks, count)
            return try blocks.reduce(0) { try $0 + count(after: $1) }
        }
        let (seqs, sizes) = (above(marks.read), Uncounted<View>.blockSizes)
        guard seqs.count > 2 * sizes[0],
            let start = try IndexStartRow.read(view, conversation)?.talliesAfter
        else { return try walk(seqs) }
        let older = seqs.clamped(to: 0..<start + 1)
        return try walk(older)
            + descend(
                into: seqs.clamped(to: (start + 1)..<EntrySequence.max), sizes[...], from: start)
    }
}
