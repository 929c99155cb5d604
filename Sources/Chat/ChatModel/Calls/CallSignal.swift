package import Bytes

/// A device that takes part in a call.
package struct CallPeer: Hashable, Sendable {
    package var user: UserID
    package var device: DeviceID

    package init(user: UserID, device: DeviceID) { (self.user, self.device) = (user, device) }
}

/// What one device in a call says to others. The server neither reads nor stores it.
package struct CallSignal: Equatable, Portable {
    /// Room for a sealed offer with sound, camera and screen.
    package static let bytesMax = 32 << 10
    /// The same for a signal that is not for one device.
    package static let broadcastBytesMax = 1 << 10

    package var conversation: ConversationID
    package var seq: EntrySequence
    package var from: CallPeer
    package var toDevice: DeviceID?
    package var data: [UInt8]

    package init(
        conversation: ConversationID, seq: EntrySequence, from: CallPeer, toDevice: DeviceID?,
        data: [UInt8]
    ) {
        (self.conversation, self.seq, self.from) = (conversation, seq, from)
        (self.toDevice, self.data) = (toDevice, data)
    }

    package init(from reader: inout ByteReader) throws(DecodeError) {
        self.init(
            conversation: try reader.readID(), seq: try reader.readVarint(),
            from: CallPeer(user: try reader.readID(), device: try reader.readID()),
            toDevice: try reader.readOptionalID(), data: try reader.readPrefixedBytes())
    }

    package func write(to writer: inout ByteWriter) {
        conversation.write(to: &writer)
        writer.write(varint: seq)
        from.user.write(to: &writer)
        from.device.write(to: &writer)
        writer.write(optionalID: toDevice)
        writer.write(prefixed: data)
    }
}

extension ServiceError {
    /// For whatever concerns a call while the setting `calls` is off.
    package static let callsAreOff = ServiceError(
        .permissionDenied, "the operator of this server has turned calls off", reason: "calls_off")
    /// For a call that has ended or was erased, and for a message that is none.
    package static let callIsOver = ServiceError(
        .notFound, "no such call is going on", reason: "call_over")
}
