import NIOCore
import WebSocketCodec

/// A ``MagpieLink`` that also receives. Like every client, it pulls the entries that the server
/// announces with a `gap` instead of streaming them, so their latency includes the pull.
final class ReceivingLink: MagpieLink {
    /// The newest seq of each conversation that was received or asked for.
    private var heads: [ByteBuffer: UInt64] = [:]

    override func take(_ frame: ByteBuffer) throws {
        var rest = frame
        var id: ByteBuffer?
        while let field = rest.readField() {
            guard let body = field.bytes else { continue }
            switch field.number {
            case 1: id = body
            // sent
            case 5: _ = advance(body)
            // entry
            case 6:
                _ = advance(body)
                deliver(body)
            // gap
            case 7:
                guard let (conversation, missing) = advance(body) else { break }
                pull(missing, of: conversation)
            // page
            case 11: try takePage(body, id: id)
            default: try super.take(frame)
            }
        }
    }

    /// `Sent`, `Entry` and `Gap` all start with a conversation and a seq. Returns the seqs that
    /// are news.
    private func advance(_ body: ByteBuffer) -> (ByteBuffer, ClosedRange<UInt64>)? {
        var rest = body
        guard let conversation = rest.readField()?.bytes, let seq = rest.readField()?.integer
        else { return nil }
        let known = heads[conversation] ?? 0
        guard seq > known else { return nil }
        heads[conversation] = seq
        return (conversation, known + 1...seq)
    }

    /// The last 12 digits of an entry's cid are the number of the message.
    private func deliver(_ entry: ByteBuffer) {
        guard entry.field(7) != nil, let cid = entry.field(4)?.bytes,
            let number = UInt64(hexDigits: cid.readableBytesView.suffix(12))
        else { return }
        tell(.delivered(number))
    }

    /// `ClientFrame {id, pull {conversation, after, limit}}`; the id remembers the last seq.
    private func pull(_ seqs: ClosedRange<UInt64>, of conversation: ByteBuffer) {
        var body = ByteBuffer()
        body.writeField(1, Array(conversation.readableBytesView))
        body.writeField(3, Int(clamping: seqs.lowerBound - 1))
        body.writeField(5, Int(min(199, seqs.upperBound - seqs.lowerBound)) + 1)
        var frame = ByteBuffer()
        frame.writeField(1, Array("to \(seqs.upperBound)".utf8))
        frame.writeField(9, Array(body.readableBytesView))
        write(.binary, frame)
    }

    private func takePage(_ page: ByteBuffer, id: ByteBuffer?) throws {
        guard let end = id.flatMap({ UInt64(String(buffer: $0).dropFirst(3)) }),
            let conversation = page.field(1)?.bytes
        else { throw ProtocolError("a page that nobody asked for") }
        var (rest, last) = (page, end)
        while let field = rest.readField() {
            guard field.number == 2, let entry = field.bytes else { continue }
            last = entry.field(2)?.integer ?? end
            if last <= end { deliver(entry) }
        }
        if last < end { pull(last + 1...end, of: conversation) }
    }
}
