import ChatModel
import LSMTree

/// Finds the next message without reading the entries before it. Each entry counts the messages so
/// far, so a stretch has none if that count is the same at both of its ends.
struct MessageGaps<View: RowView> {
    private let view: View
    private let conversation: ConversationID
    private let runs: ReplyRuns<View>?

    /// - Parameter runs: with these, hidden replies are passed over too.
    init(_ view: View, _ conversation: ConversationID, passing runs: ReplyRuns<View>? = nil) {
        (self.view, self.conversation, self.runs) = (view, conversation, runs)
    }

    /// The entries from one end of a range up to the first message. That is usually near, so the
    /// search doubles its steps, then bisects.
    func gap(in seqs: Range<EntrySequence>, fromEnd: Bool) throws -> Range<EntrySequence> {
        if seqs.isEmpty { return seqs }
        let edge = (fromEnd ? seqs.upperBound : seqs.lowerBound) - 1
        let atEdge = try count(upTo: edge)
        var (low, high, step) = (0, seqs.count, 1)
        while low < high {
            step = min(step, (high - low + 1) / 2)
            let length = UInt64(low + step)
            if try count(upTo: fromEnd ? edge - length : edge + length) == atEdge {
                (low, step) = (low + step, step * 2)
            } else {
                high = low + step - 1
            }
        }
        return seqs.first(low, fromEnd: fromEnd)
    }

    /// It wraps among dropped entries, whose runs are gone.
    private func count(upTo seq: EntrySequence) throws -> UInt64 {
        let all = seq == 0 ? 0 : try view.messageNumber(conversation, at: seq)
        return all &- (try runs?.count(upTo: seq) ?? 0)
    }
}
