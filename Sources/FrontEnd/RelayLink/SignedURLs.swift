package import Bytes
package import ChatModel
import Synchronization

/// The newest links that a relay's node has signed. Every frame brings its own, so they need only
/// last until the sessions have written that frame.
package final class SignedURLs: MediaLinks {
    struct Key: Hashable, PortableRecord {
        var blob: BlobID
        var place: MediaPlace

        static var blank: Self { Self(blob: .zero, place: .profile(.zero)) }

        mutating func code(_ coder: inout FieldCoder) throws(DecodeError) {
            try coder.fields(&blob, &place)
        }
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

extension MediaPlace: Portable {
    package init(from reader: inout ByteReader) throws(DecodeError) {
        switch try reader.readByte() {
        case 1: self = try reader.read(Self.message)
        case 2: self = try reader.read(Self.profile)
        case 3: self = try reader.read(Self.group)
        default: throw reader.unknown("place of a file")
        }
    }

    package func write(to writer: inout ByteWriter) {
        switch self {
        case .message(let conversation, let seq): writer.write(kind: 1, conversation, seq)
        case .profile(let user): writer.write(kind: 2, user)
        case .group(let conversation): writer.write(kind: 3, conversation)
        }
    }
}
