import Bytes
package import ChatModel

/// A ``Command`` about Web Push.
package enum PushCommand: Equatable, Sendable {
    /// Gives a device its one subscription.
    case subscribe(UserID, DeviceID, PushSubscription)
    /// Ends a device's subscription; with an endpoint, only if it still has that one.
    case unsubscribe(UserID, DeviceID, endpoint: String?)
    /// Sets the cursor of the shard that owns a slot.
    case moveCursor(Slot, PushCursor)

    init(from reader: inout ByteReader) throws(DecodeError) {
        switch try reader.readByte() {
        case 1: self = try reader.read(Self.subscribe)
        case 2: self = try reader.read(Self.unsubscribe)
        case 3: self = try reader.read(Self.moveCursor)
        default: throw reader.unknown("push command")
        }
    }

    func define(_ visitor: inout CommandVisitor) throws {
        switch self {
        case .subscribe(let user, let device, let subscription):
            visitor.fields(kind: 1, user, device, subscription)
            try visitor.rule(in: .of(user), since: subscription.level, .addition) {
                try PushRules($0).subscribe(user, device, subscription)
            }
        case .unsubscribe(let user, let device, let endpoint):
            visitor.fields(kind: 2, user, device, endpoint)
            try visitor.rule(in: .of(user), since: 2, .urgent) {
                try PushRules($0).unsubscribe(user, device, endpoint: endpoint)
            }
        case .moveCursor(let slot, let cursor):
            visitor.fields(kind: 3, slot, cursor)
            try visitor.rule(in: .one(slot), since: 2, .routine) {
                PushRules($0).moveCursor(to: cursor)
            }
        }
    }
}
