/// Data on its way to another client: a new header, a part of the packet that came, and padding.
package struct RelayedPacket: Sendable {
    enum Header {
        case channel(UInt16)
        /// A Data indication, for a receiver that has bound no channel. Firefox never binds one.
        case indication(fromPort: UInt16, number: UInt64)
    }

    /// What fits a packet with either header.
    static let maxPayloadBytes: Int = TURNFraming.maxPacketBytes - 36

    package let receiver: TURNClient
    /// Where the data lies in the packet that came.
    package let payload: Range<Int>
    let header: Header

    private var headerBytes: Int { if case .channel = header { 4 } else { 36 } }

    /// The size of the packet to send.
    package var byteCount: Int {
        headerBytes
            + (headerBytes == 4 && !receiver.isStream ? payload.count : payload.count.padded)
    }

    /// Writes the packet to send into the first ``byteCount`` bytes of `output`.
    package func write(
        from packet: UnsafeRawBufferPointer, to output: UnsafeMutableRawBufferPointer
    ) {
        precondition(output.count >= byteCount && packet.count >= payload.upperBound, "both fit")
        var offset = 0
        func put<Value: FixedWidthInteger & BitwiseCopyable>(_ value: Value) {
            output.storeBytes(of: value.bigEndian, toByteOffset: offset, as: Value.self)
            offset += MemoryLayout<Value>.size
        }
        switch header {
        case .channel(let number): put(number)
        case .indication(let port, let number):
            put(0x0017_0000 | UInt32(byteCount - STUNMessage.headerBytes))
            put(UInt64(STUNMessage.cookie) << 32)
            put(number)
            put(STUNMessage.Attribute.peerAddress.rawValue)
            // The address has eight bytes, and is one of IPv4.
            put(UInt32(0x0008_0001))
            put(port ^ UInt16(STUNMessage.cookie >> 16))
            put(TransportAddress.relayedIP ^ STUNMessage.cookie)
            put(STUNMessage.Attribute.data.rawValue)
        }
        put(UInt16(payload.count))
        UnsafeMutableRawBufferPointer(rebasing: output[offset...])
            .copyMemory(from: UnsafeRawBufferPointer(rebasing: packet[payload]))
        for index in offset + payload.count..<byteCount { output[index] = 0 }
    }
}
