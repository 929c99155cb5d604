import Bytes
package import ChatModel
import FanOut
import Session
import Synchronization
import WireProtocol

/// Writes a ``DownwardFrame``. What clients see travels in the client protocol's own bytes, so a
/// new field needs no code here.
package struct DownwardWriter {
    /// Notes the links that a frame needs, since a relay has no key to sign them with.
    private final class Recorder: MediaLinks {
        let keys = Mutex<[SignedURLs.Key]>([])

        func url(for blob: BlobID, in place: MediaPlace) -> String {
            keys.withLock { $0.append(SignedURLs.Key(blob: blob, place: place)) }
            return ""
        }
    }

    private let links: any MediaLinks
    private var writer = ByteWriter()

    private init(links: any MediaLinks) { self.links = links }

    /// The bytes of a frame, whose files `links` signs.
    package static func encode(_ frame: DownwardFrame, number: UInt64, links: any MediaLinks)
        -> [UInt8]
    {
        var output = Self(links: links)
        output.writer.write(varint: number)
        output.write(frame)
        return output.writer.bytes
    }

    private mutating func write(_ frame: DownwardFrame) {
        switch frame {
        case .welcome(let node, let epoch, let limits):
            writer.write(kind: 1, node, epoch)
            for count in DownwardFrame.counts {
                writer.write(varint: UInt64(limits[keyPath: count]))
            }
            writer.write(varint: limits.mediaBytes)
            writer.write(flag: limits.isRateLimited)
        case .answer(let question, let answer):
            writer.write(kind: 2, question)
            write(answer)
        case .event(let body, let sockets):
            writer.write(UInt8(3))
            write(body)
            writer.write(varints: sockets)
        case .missed: writer.write(UInt8(4))
        }
    }

    private mutating func write(_ answer: SessionAnswer) {
        switch answer {
        case .page(let page): embed(.page(page))
        case .results(let results): embed(.results(results))
        case .result(.sent(let sent)): embed(.sent(sent))
        case .result(.done), .result(.conversation): embed(.done)
        case .result(.refused(let error)), .failure(let error): embed(.error(error))
        case .feedPosition(let position): embed(.pong(serverTimeMs: 0, position: position))
        case .changes(let changes):
            embed(.changed(changes.changed, isComplete: changes.isComplete))
            writer.write(text: changes.position.token)
            writer.write(optionalID: changes.last)
            writer.write(flag: changes.isPartial)
        case .identity(let identity):
            writer.write(kind: 2, identity.user, identity.device, identity.expiresAtMs)
        case .presence(let views):
            writer.write(kind: 3, views)
        }
    }

    private mutating func write(_ body: EventBody) {
        switch body {
        case .frame(let frame): embed(frame)
        case .listed(let conversation, let head):
            writer.write(kind: 2, conversation, head)
        case .missed: writer.write(UInt8(3))
        case .closed(let code):
            writer.write(UInt8(4))
            writer.write(fixed: code.rawValue)
        case .marks(let conversation, let marks):
            writer.write(kind: 5, conversation, UInt64(marks.count))
            for mark in marks {
                mark.user.write(to: &writer)
                writer.write(varint: mark.delivered)
                writer.write(varint: mark.read)
            }
        case .typingInGroup(let conversation, let user, nil):
            writer.write(kind: 6, conversation, user)
        case .typingInGroup(let conversation, let user, let thread?):
            writer.write(kind: 7, conversation, user, thread)
        case .deviceRevoked, .accountDisabled:
            preconditionFailure("the node ends such sockets itself, and says closed")
        }
    }

    private mutating func embed(_ frame: ServerFrame) {
        let recorder = Recorder()
        writer.write(UInt8(1))
        writer.write(prefixed: ServerFrameEncoder.encode(frame, id: nil, .binary, links: recorder))
        let keys = recorder.keys.withLock { $0 }
        writer.write(varint: UInt64(keys.count))
        for key in keys {
            key.write(to: &writer)
            writer.write(text: links.url(for: key.blob, in: key.place))
        }
    }
}
