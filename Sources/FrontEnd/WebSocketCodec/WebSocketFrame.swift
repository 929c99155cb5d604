package import NIOCore

/// Frames to send. Head and payload lie in one buffer, so a server's frame is encoded once and the
/// same storage is written to every receiver.
package enum WebSocketFrame {
    /// Payload bytes that a control frame may carry.
    package static let controlBytesMax = 125

    /// Bytes of the head before a payload of `payloadBytes`.
    package static func headerBytes(payloadBytes: Int, isMasked: Bool) -> Int {
        let length = payloadBytes <= 125 ? 2 : payloadBytes <= 0xFFFF ? 4 : 10
        return length + (isMasked ? 4 : 0)
    }

    /// One frame. A client passes a fresh random `mask` for each frame; a server passes none.
    package static func encode(
        _ opcode: WebSocketOpcode, _ payload: ByteBuffer, isFinal: Bool = true,
        mask: WebSocketMask? = nil
    ) -> ByteBuffer {
        encode(opcode, payload.readableBytesUInt8Span, isFinal: isFinal, mask: mask)
    }

    /// The same of bytes in memory.
    package static func encode(
        _ opcode: WebSocketOpcode, _ payload: Span<UInt8>, isFinal: Bool = true,
        mask: WebSocketMask? = nil
    ) -> ByteBuffer {
        let header = headerBytes(payloadBytes: payload.count, isMasked: mask != nil)
        var buffer = ByteBufferAllocator().buffer(capacity: header + payload.count)
        append(opcode, payload, isFinal: isFinal, mask: mask, to: &buffer)
        return buffer
    }

    /// Appends the same to other frames.
    package static func append(
        _ opcode: WebSocketOpcode, _ payload: Span<UInt8>, isFinal: Bool = true,
        mask: WebSocketMask? = nil, to buffer: inout ByteBuffer
    ) {
        precondition(
            !opcode.isControl || (isFinal && payload.count <= controlBytesMax),
            "a control frame is whole and carries at most 125 bytes")
        let headerCount = headerBytes(payloadBytes: payload.count, isMasked: mask != nil)
        let count = headerCount + payload.count
        buffer.writeWithUnsafeMutableBytes(minimumWritableBytes: count) { room in
            room[0] = (isFinal ? 0x80 : 0) | opcode.rawValue
            switch payload.count {
            case ...125: room[1] = UInt8(payload.count)
            case ...0xFFFF:
                room[1] = 126
                room.storeBytes(
                    of: UInt16(payload.count).bigEndian, toByteOffset: 2, as: UInt16.self)
            default:
                room[1] = 127
                room.storeBytes(
                    of: UInt64(payload.count).bigEndian, toByteOffset: 2, as: UInt64.self)
            }
            let target = UnsafeMutableRawBufferPointer(rebasing: room[headerCount..<count])
            if let mask {
                room[1] |= 0x80
                room.storeBytes(
                    of: mask.wireBytes.bigEndian, toByteOffset: headerCount - 4, as: UInt32.self)
                payload.withUnsafeBytes { mask.copy($0, to: target, offset: 0) }
            } else {
                payload.withUnsafeBytes { target.copyMemory(from: $0) }
            }
            return count
        }
    }

    /// A close frame. A reason is cut, at a character, to the 123 bytes that fit; without a code
    /// the frame is empty.
    package static func encodeClose(
        _ code: WebSocketCloseCode?, reason: String = "", mask: WebSocketMask? = nil
    ) -> ByteBuffer {
        var payload = ByteBuffer()
        if let code {
            precondition(code.isValidInFrame, "a close code that may stand in a frame")
            payload.writeInteger(code.rawValue)
            var cut = reason.utf8.prefix(controlBytesMax - 2)
            while cut.endIndex != reason.utf8.endIndex,
                cut.endIndex.samePosition(in: reason.unicodeScalars) == nil
            {
                cut = cut.dropLast()
            }
            payload.writeBytes(cut)
        }
        return encode(.close, payload, mask: mask)
    }
}
