import Bytes
import ChatModel
import FanOut
import Session
import WireProtocol

/// Reads what ``DownwardWriter`` wrote, and keeps the links that come with it.
package struct DownwardReader: Sendable {
    private let links: SignedURLs

    package init(keepingLinksIn links: SignedURLs) { self.links = links }

    /// The frame of bytes from a node; throws if they are none.
    package func decode(_ bytes: [UInt8]) throws -> (number: UInt64, frame: DownwardFrame) {
        try ByteReader.readAll(bytes) { (try $0.readVarint(), try readFrame(&$0)) }
    }

    private func readFrame(_ reader: inout ByteReader) throws -> DownwardFrame {
        switch try reader.readByte() {
        case 1:
            .welcome(
                node: try reader.readText(), epoch: try reader.readVarint(), try readLimits(&reader)
            )
        case 2: .answer(to: try reader.readVarint(), try readAnswer(&reader))
        case 3:
            .event(try readEvent(&reader), sockets: try reader.readList(max: LinkLimits.socketsMax))
        case 4: .missed
        default: throw invalid("kind of frame", reader)
        }
    }

    private func readLimits(_ reader: inout ByteReader) throws -> Limits {
        var limits = Limits()
        for count in DownwardFrame.counts {
            limits[keyPath: count] = try reader.readCount(max: 1 << 20)
            guard limits[keyPath: count] > 0 else { throw invalid("limit", reader) }
        }
        limits.mediaBytes = try reader.readVarint()
        limits.isRateLimited = try reader.readFlag()
        return limits
    }

    private func readAnswer(_ reader: inout ByteReader) throws -> SessionAnswer {
        switch try reader.readByte() {
        case 1: try readEmbeddedAnswer(&reader)
        case 2:
            .identity(
                Identity(
                    user: try reader.readID(), device: try reader.readID(),
                    expiresAtMs: try reader.readVarint()))
        case 3: .presence(try reader.read())
        default: throw invalid("kind of answer", reader)
        }
    }

    private func readEmbeddedAnswer(_ reader: inout ByteReader) throws -> SessionAnswer {
        switch try readEmbedded(&reader) {
        case .page(let page): .page(page)
        case .results(let results): .results(results)
        case .sent(let sent): .result(.sent(sent))
        case .done: .result(.done)
        case .error(let error): .failure(error)
        case .pong(_, let position): .feedPosition(position)
        case .changed(let changed, let isComplete):
            .changes(
                FeedChanges(
                    changed: changed, position: FeedPosition(token: try reader.readText()),
                    isComplete: isComplete, last: try reader.readOptionalID(),
                    isPartial: try reader.readFlag()))
        default: throw invalid("answer", reader)
        }
    }

    private func readEvent(_ reader: inout ByteReader) throws -> EventBody {
        switch try reader.readByte() {
        // A later release may have events that this one cannot pass on.
        case 1: return try readEmbedded(&reader).map(EventBody.frame) ?? .missed
        case 2: return .listed(try reader.readID(), head: try reader.readVarint())
        case 3: return .missed
        case 4:
            guard let code = CloseCode(rawValue: try reader.readFixed()) else {
                throw invalid("close code", reader)
            }
            return .closed(code)
        case 5: return .marks(try reader.readID(), try readMarks(&reader))
        case 6: return .typingInGroup(try reader.readID(), try reader.readID())
        case 7:
            return .typingInGroup(
                try reader.readID(), try reader.readID(), thread: try reader.readAboveZero())
        default: throw invalid("kind of event", reader)
        }
    }

    private func readMarks(_ reader: inout ByteReader) throws -> [MarkView] {
        let count = try reader.readCount(max: reader.remaining)
        guard count > 0 else { throw invalid("number of marks", reader) }
        var marks: [MarkView] = []
        for _ in 0..<count {
            marks.append(
                MarkView(
                    user: try reader.readID(), delivered: try reader.readVarint(),
                    read: try reader.readVarint()))
        }
        return marks
    }

    private func readEmbedded(_ reader: inout ByteReader) throws -> ServerFrame? {
        let frame = try ServerFrameDecoder.decode(try reader.readPrefixedBytes(), .binary).frame
        for _ in 0..<(try reader.readCount(max: reader.remaining)) {
            let (key, url) = (try SignedURLs.Key(from: &reader), try reader.readText())
            guard url.utf8.count <= SignedURLs.urlBytesMax else { throw invalid("link", reader) }
            links.keep(url, for: key)
        }
        return frame
    }

    private func invalid(_ what: String, _ reader: ByteReader) -> DecodeError {
        .invalid(offset: reader.offset - 1, what: what)
    }
}
