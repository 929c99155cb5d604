import Bytes
package import ChatModel
import Synchronization

/// The newest links that a relay's node has signed. Every frame brings its own, so they need only
/// last until the sessions have written that frame.
package final class SignedURLs: MediaLinks {
    struct Key: Hashable {
        let blob: BlobID
        let place: MediaPlace
    }

    static let urlBytesMax = 512
    private static let generationMax = 65_536

    private let urls = Mutex((young: [Key: String](), old: [Key: String]()))

    package init() {}

    /// A link that is no longer here comes without a signature, and is refused like an expired one.
    package func url(for blob: BlobID, in place: MediaPlace) -> String {
        let key = Key(blob: blob, place: place)
        return urls.withLock { $0.young[key] ?? $0.old[key] } ?? "/media/\(blob)"
    }

    func keep(_ url: String, for key: Key) {
        urls.withLock { urls in
            if urls.young.count >= Self.generationMax { urls = ([:], urls.young) }
            urls.young[key] = url
        }
    }
}

extension SignedURLs.Key {
    init(from reader: inout ByteReader) throws(DecodeError) {
        blob = try reader.readID()
        switch try reader.readByte() {
        case 1: place = .message(try reader.readID(), try reader.readVarint())
        case 2: place = .profile(try reader.readID())
        case 3: place = .group(try reader.readID())
        default: throw .invalid(offset: reader.offset - 1, what: "place of a file")
        }
    }

    func write(to writer: inout ByteWriter) {
        writer.write(id: blob)
        switch place {
        case .message(let conversation, let seq):
            writer.write(UInt8(1))
            writer.write(id: conversation)
            writer.write(varint: seq)
        case .profile(let user):
            writer.write(UInt8(2))
            writer.write(id: user)
        case .group(let conversation):
            writer.write(UInt8(3))
            writer.write(id: conversation)
        }
    }
}
