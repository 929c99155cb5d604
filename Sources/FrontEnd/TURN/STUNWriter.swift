import Secrets

/// Builds a message of STUN.
struct STUNWriter {
    /// The errors of RFC 8489 and RFC 8656 that this server gives.
    enum Failure: Int, Error {
        case badRequest = 400
        case unauthenticated = 401
        case forbidden = 403
        case unknownAttribute = 420
        case allocationMismatch = 437
        case staleNonce = 438
        case unsupportedFamily = 440
        case wrongCredentials = 441
        case unsupportedTransport = 442
        case quotaReached = 486
        case insufficientCapacity = 508
    }

    private let hasFingerprint: Bool
    private var bytes: [UInt8]

    init(type: UInt16, transaction: UInt128, hasFingerprint: Bool) {
        self.hasFingerprint = hasFingerprint
        bytes = type.bigEndianBytes + [0, 0] + transaction.bigEndianBytes
    }

    /// Starts an answer, which is a success until ``fail(_:)`` is called.
    init(answering request: STUNMessage) {
        self.init(
            type: request.type | 0x0100, transaction: request.transaction,
            hasFingerprint: request.hasFingerprint)
    }

    var transaction: UInt128 { bytes.withUnsafeBytes { $0.number(UInt128.self, at: 4) } }

    /// The error has no phrase, which keeps answers to strangers short.
    mutating func fail(_ failure: Failure) {
        bytes[1] |= 0x10
        add(.errorCode, [0, 0, UInt8(failure.rawValue / 100), UInt8(failure.rawValue % 100)])
    }

    mutating func add(_ attribute: STUNMessage.Attribute, _ value: [UInt8]) {
        bytes += attribute.rawValue.bigEndianBytes + UInt16(value.count).bigEndianBytes + value
        bytes += repeatElement(0, count: value.count.padded - value.count)
        setLength(adding: 0)
    }

    mutating func add(_ attribute: STUNMessage.Attribute, _ address: TransportAddress) {
        let ipv4 = address.ipv4.map { ($0 ^ STUNMessage.cookie).bigEndianBytes }
        let family: [UInt8] = [0, ipv4 == nil ? 2 : 1]
        let port = (address.port ^ UInt16(STUNMessage.cookie >> 16)).bigEndianBytes
        add(attribute, family + port + (ipv4 ?? (address.ip ^ transaction).bigEndianBytes))
    }

    /// The message, with MESSAGE-INTEGRITY if there is a key.
    consuming func finish(key: [UInt8]? = nil) -> [UInt8] {
        if let key {
            setLength(adding: 24)
            add(.integrity, HMAC.sha1(key: key, bytes))
        }
        if hasFingerprint {
            setLength(adding: 8)
            add(.fingerprint, bytes.withUnsafeBytes(STUNMessage.fingerprint).bigEndianBytes)
        }
        return bytes
    }

    private mutating func setLength(adding more: Int) {
        let length = bytes.count - STUNMessage.headerBytes + more
        (bytes[2], bytes[3]) = (UInt8(length >> 8), UInt8(length & 0xFF))
    }
}
