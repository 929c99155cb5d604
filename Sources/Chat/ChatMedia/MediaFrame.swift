package import BlobStore
import Bytes
package import ChatModel
import ShardStore

/// What nodes say to each other about files, on their bulk channels. Any frame may be lost or come
/// twice.
///
/// Overview: docs/formats/between-nodes.md.
package enum MediaFrame: Equatable, Sendable {
    /// Asks for bytes of the blob under one of these names. The first that can be read counts.
    case ask(number: UInt64, names: [BlobHash], range: Range<UInt64>)
    /// The answer; nil when the node can't read them.
    case piece(number: UInt64, [UInt8]?)
    /// The sender has this upload, and waits for a copy to be made.
    case offer(BlobRecord)
    case reply(BlobID, Reply)
    /// Sent every second if something has changed, and otherwise every five seconds.
    case report(MediaReport)
    /// An operator wants every file read.
    case verify
    /// Sent every second while each file is kept on three nodes.
    case stock(StockReport)
    /// The sender wants to drop these files, by the map of an epoch.
    case inquiry(number: UInt64, epoch: UInt64, [BlobRecord])
    /// The answer: those that the sender has, and must keep under that map.
    case confirmation(number: UInt64, epoch: UInt64, [BlobID])

    /// What a node says to an offer.
    package enum Reply: UInt8, PortableCase {
        /// Its copy is durable.
        case held = 1
        case copying = 2
        case noRoom = 3
        case failed = 4
    }

    /// The most bytes that one frame asks for.
    static let pieceBytes: UInt64 = 1 << 20
    /// The most files of one inquiry.
    static let filesMax = 256
    private static let namesMax = 3

    /// Its bytes.
    package func encoded() -> [UInt8] {
        var writer = ByteWriter(capacity: 128)
        switch self {
        case .ask(let number, let names, let range):
            writer.write(frame: .fileAsk)
            writer.write(fixed: number)
            writer.write(varint: range.lowerBound)
            writer.write(varint: range.upperBound - range.lowerBound)
            writer.write(varint: UInt64(names.count))
            for name in names { writer.write(raw: name.bytes) }
        case .piece(let number, let bytes):
            writer.write(frame: .filePiece)
            writer.write(fixed: number)
            writer.write(flag: bytes != nil)
            bytes?.withUnsafeBytes { writer.write(raw: $0) }
        case .offer(let record): writer.write(frame: .fileOffer, with: record)
        case .reply(let blob, let reply): writer.write(frame: .fileReply, with: blob, reply)
        case .report(let report): writer.write(frame: .fileReport, with: report)
        case .verify: writer.write(frame: .fileVerify)
        case .stock(let report): writer.write(frame: .fileStock, with: report)
        case .inquiry(let number, let epoch, let records):
            writer.write(frame: .fileInquiry)
            writer.write(fixed: number)
            writer.write(varint: epoch)
            records.write(to: &writer)
        case .confirmation(let number, let epoch, let blobs):
            writer.write(frame: .fileConfirmation)
            writer.write(fixed: number)
            writer.write(varint: epoch)
            writer.write(ids: blobs)
        }
        return writer.bytes
    }

    /// The frame of bytes from another node; throws ``DecodeError``.
    package static func decode(_ bytes: [UInt8]) throws -> MediaFrame {
        try ByteReader.readAll(bytes) { reader in
            switch PeerFrameKind(rawValue: try reader.readByte()) {
            case .fileAsk: try readAsk(&reader)
            case .filePiece:
                .piece(
                    number: try reader.readFixed(),
                    try reader.readFlag() ? [UInt8](try reader.readRaw(reader.remaining)) : nil)
            case .fileOffer: try reader.read(Self.offer)
            case .fileReply: .reply(try reader.readID(), try reader.readCase())
            case .fileReport: .report(try MediaReport(from: &reader))
            case .fileVerify: .verify
            case .fileStock: .stock(try StockReport(from: &reader))
            case .fileInquiry:
                .inquiry(
                    number: try reader.readFixed(), epoch: try reader.readCounter(),
                    try reader.readList(max: filesMax))
            case .fileConfirmation:
                .confirmation(
                    number: try reader.readFixed(), epoch: try reader.readCounter(),
                    try reader.readIDs())
            default: throw DecodeError.invalid(offset: 0, what: "kind of a frame about files")
            }
        }
    }

    private static func readAsk(_ reader: inout ByteReader) throws -> MediaFrame {
        let number = try reader.readFixed(UInt64.self)
        let offset = try reader.readCounter()
        let count = UInt64(try reader.readCount(max: Int(pieceBytes)))
        let names = try (0..<reader.readCount(max: namesMax)).compactMap { _ in
            BlobHash([UInt8](try reader.readRaw(32)))
        }
        return .ask(number: number, names: names, range: offset..<(offset + count))
    }
}
