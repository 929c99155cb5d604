import Bytes

/// A ``Command`` about Web Push.
package enum PushCommand: Equatable, Sendable {
    /// Gives a device its one subscription. Partition: the user.
    case subscribe(UserID, DeviceID, PushSubscription)
    /// Ends a device's subscription; with an endpoint, only if it still has that one. Partition:
    /// the user.
    case unsubscribe(UserID, DeviceID, endpoint: String?)
    /// Sets the cursor of the shard that owns a slot.
    case moveCursor(Slot, PushCursor)

    var slot: Slot {
        switch self {
        case .subscribe(let user, _, _), .unsubscribe(let user, _, _): user.slot
        case .moveCursor(let slot, _): slot
        }
    }

    init(from reader: inout ByteReader) throws(DecodeError) {
        switch try reader.readByte() {
        case 1:
            self = .subscribe(
                try reader.readID(), try reader.readID(), try PushSubscription(from: &reader))
        case 2:
            self = .unsubscribe(
                try reader.readID(), try reader.readID(), endpoint: try reader.readOptionalText())
        case 3:
            let start = reader.offset
            let slot = try reader.readVarint()
            guard slot < Slot.count else { throw .invalid(offset: start, what: "slot") }
            self = .moveCursor(Slot(rawValue: UInt16(slot)), try PushCursor(from: &reader))
        default: throw .invalid(offset: reader.offset - 1, what: "push command")
        }
    }

    func write(to writer: inout ByteWriter) {
        switch self {
        case .subscribe(let user, let device, let subscription):
            writer.write(UInt8(1))
            writer.write(id: user)
            writer.write(id: device)
            subscription.write(to: &writer)
        case .unsubscribe(let user, let device, let endpoint):
            writer.write(UInt8(2))
            writer.write(id: user)
            writer.write(id: device)
            writer.write(optionalText: endpoint)
        case .moveCursor(let slot, let cursor):
            writer.write(UInt8(3))
            writer.write(varint: UInt64(slot.rawValue))
            cursor.write(to: &writer)
        }
    }
}
