/// Finds the packets in the bytes of a connection (RFC 8656, section 12.5).
package enum TURNFraming: Equatable, Sendable {
    /// The first packet is not all there yet.
    case incomplete
    /// The first packet has so many bytes, with its padding.
    case packet(bytes: Int)
    /// The connection speaks something else, and should be closed.
    case malformed

    /// Browsers keep their packets below 1,500 bytes.
    package static let maxPacketBytes: Int = 2048

    /// Whether a connection that starts with this byte speaks STUN. HTTP and TLS never do.
    package static func isFirstByte(_ byte: UInt8) -> Bool { byte == 0 }

    /// Looks at the start of what has arrived and was not yet consumed.
    package init(_ bytes: UnsafeRawBufferPointer) {
        guard bytes.count >= 4 else {
            self = .incomplete
            return
        }
        let length = Int(bytes.number(UInt16.self, at: 2))
        let count = bytes[0] < 0x40 ? STUNMessage.headerBytes + length : 4 + length.padded
        if bytes[0] >= 0x80 || count > Self.maxPacketBytes || count % 4 != 0 {
            self = .malformed
        } else {
            self = count <= bytes.count ? .packet(bytes: count) : .incomplete
        }
    }
}
