internal import Bytes
internal import ChatModel

/// The identities that a device has seen of one person, as hashes, in the order of their coming.
///
/// A restore can make the server offer keys again that their owner had replaced, perhaps because
/// they were stolen. The pin cannot tell: it is still those keys while a question is open.
struct SeenIdentities: Equatable, Sendable {
    private var hashes: [UInt64] = []

    init() {}

    /// Whether another identity has followed this one.
    func isReplaced(_ identity: [UInt8]) -> Bool {
        hashes.dropLast().contains(Checksum.xxh3(identity))
    }

    /// Notes the identity that the server offers, and those known from before, newest first. Those
    /// that were seen already keep their places.
    mutating func note(_ offered: [UInt8], after earlier: [[UInt8]] = []) {
        if !hashes.contains(Checksum.xxh3(offered)) { accept(offered) }
        for hash in earlier.map({ Checksum.xxh3($0) })
        where hashes.count < OwnIdentity.keptMax && !hashes.contains(hash) {
            hashes.insert(hash, at: 0)
        }
    }

    /// Makes an identity the present one, even if it was replaced.
    mutating func accept(_ identity: [UInt8]) {
        let hash = Checksum.xxh3(identity)
        hashes = hashes.filter { $0 != hash }.suffix(OwnIdentity.keptMax - 1) + [hash]
    }

    init(from reader: inout ByteReader) throws {
        for _ in 0..<(try reader.readCount(max: OwnIdentity.keptMax)) {
            hashes.append(try reader.readFixed(UInt64.self))
        }
    }

    func write(to writer: inout ByteWriter) {
        writer.write(varint: UInt64(hashes.count))
        for hash in hashes { writer.write(fixed: hash) }
    }
}
