import CZlib
import Secrets

/// A well-formed message of STUN (RFC 8489), read in place. It must not outlive its bytes.
struct STUNMessage {
    /// A method with its class, as far as a client may send it.
    enum Kind: UInt16 {
        case binding = 0x01
        case allocate = 0x03
        case refresh = 0x04
        case createPermission = 0x08
        case channelBind = 0x09
        case send = 0x16
    }

    enum Attribute: UInt16 {
        case username = 0x06
        case integrity = 0x08
        case errorCode = 0x09
        case unknownAttributes = 0x0A
        case channelNumber = 0x0C
        case lifetime = 0x0D
        case peerAddress = 0x12
        case data = 0x13
        case realm = 0x14
        case nonce = 0x15
        case relayedAddress = 0x16
        case requestedFamily = 0x17
        case requestedTransport = 0x19
        case dontFragment = 0x1A
        case mappedAddress = 0x20
        case fingerprint = 0x8028
    }

    /// The types of the attributes, and where their values lie.
    struct Fields: Sequence, IteratorProtocol {
        let bytes: UnsafeRawBufferPointer
        let end: Int
        var offset: Int = STUNMessage.headerBytes

        mutating func next() -> (type: UInt16, value: Range<Int>)? {
            guard offset + 4 <= end else { return nil }
            let (start, count) = (offset + 4, Int(bytes.number(UInt16.self, at: offset + 2)))
            guard start + count <= end else { return nil }
            offset = start + count.padded
            return (bytes.number(UInt16.self, at: start - 4), start..<start + count)
        }
    }

    static let headerBytes: Int = 20
    static let cookie: UInt32 = 0x2112_A442

    let bytes: UnsafeRawBufferPointer
    /// Without those after MESSAGE-INTEGRITY, which anybody could have added.
    let fields: Fields
    let hasFingerprint: Bool

    init?(_ bytes: UnsafeRawBufferPointer) {
        guard bytes.count >= Self.headerBytes, bytes[0] < 0x40,
            TURNFraming(bytes) == .packet(bytes: bytes.count),
            bytes.number(UInt32.self, at: 4) == Self.cookie
        else { return nil }
        var (all, end, hasFingerprint) = (
            Fields(bytes: bytes, end: bytes.count), bytes.count, false
        )
        while let (type, value) = all.next() {
            if type == Attribute.integrity.rawValue {
                guard value.count == 20 else { return nil }
                end = min(end, value.upperBound)
            } else if type == Attribute.fingerprint.rawValue {
                guard value.count == 4, value.upperBound == bytes.count,
                    bytes.number(UInt32.self, at: value.lowerBound)
                        == Self.fingerprint(of: .init(rebasing: bytes.dropLast(8)))
                else { return nil }
                hasFingerprint = true
            }
        }
        guard all.offset == bytes.count else { return nil }
        (self.bytes, self.hasFingerprint) = (bytes, hasFingerprint)
        fields = Fields(bytes: bytes, end: end)
    }

    var type: UInt16 { bytes.number(UInt16.self, at: 0) }
    var kind: Kind? { Kind(rawValue: type) }
    var isRequest: Bool { type & 0x0110 == 0 }
    /// The cookie and the transaction's ID, which together also mask addresses.
    var transaction: UInt128 { bytes.number(UInt128.self, at: 4) }

    /// The first few attributes that the sender needs understood, and that are not.
    var unknownAttributes: [UInt16] {
        var unknown: [UInt16] = []
        for (type, _) in fields where type < 0x8000 && Attribute(rawValue: type) == nil {
            if unknown.count < 8 { unknown.append(type) }
        }
        return unknown
    }

    func range(of attribute: Attribute) -> Range<Int>? {
        fields.first { $0.type == attribute.rawValue }?.value
    }

    func text(_ attribute: Attribute) -> String? {
        range(of: attribute).flatMap { String(validating: bytes[$0], as: UTF8.self) }
    }

    func word(_ attribute: Attribute) -> UInt32? {
        guard let value = range(of: attribute), value.count == 4 else { return nil }
        return bytes.number(UInt32.self, at: value.lowerBound)
    }

    func address(_ attribute: Attribute) -> TransportAddress? {
        range(of: attribute).flatMap { address(at: $0) }
    }

    func address(at value: Range<Int>) -> TransportAddress? {
        guard value.count >= 8 else { return nil }
        let start = value.lowerBound
        let port = bytes.number(UInt16.self, at: start + 2) ^ UInt16(Self.cookie >> 16)
        switch (bytes[start + 1], value.count) {
        case (1, 8):
            return .init(ipv4: bytes.number(UInt32.self, at: start + 4) ^ Self.cookie, port: port)
        case (2, 20):
            return .init(ipv6: bytes.number(UInt128.self, at: start + 4) ^ transaction, port: port)
        default: return nil
        }
    }

    func isSigned(with key: [UInt8]) -> Bool {
        guard let value = range(of: .integrity) else { return false }
        var signed = Array(bytes[..<(value.lowerBound - 4)])
        signed[2..<4] = UInt16(value.upperBound - Self.headerBytes).bigEndianBytes[...]
        return HMAC.isEqual(HMAC.sha1(key: key, signed), Array(bytes[value]))
    }

    /// The key of long-term credentials; nil where libcrypto forbids MD5.
    static func key(username: String, realm: String, password: String) -> [UInt8]? {
        MD5.hash(Array("\(username):\(realm):\(password)".utf8))
    }

    static func fingerprint(of bytes: UnsafeRawBufferPointer) -> UInt32 {
        let start = bytes.baseAddress?.assumingMemoryBound(to: UInt8.self)
        return UInt32(truncatingIfNeeded: crc32_z(0, start, bytes.count)) ^ 0x5354_554E
    }
}
