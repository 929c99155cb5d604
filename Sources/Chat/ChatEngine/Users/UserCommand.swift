import Bytes
package import ChatModel

/// A ``Command`` about a user's profile, devices and last seen time.
package enum UserCommand: Equatable, Sendable {
    /// Registers a user and the first device.
    case createAccount(NewAccount)
    case openDevice(user: UserID, device: DeviceID, name: String)
    /// Signs a device out for good.
    case revokeDevice(user: UserID, device: DeviceID)
    case updateProfile(user: UserID, change: ProfileChange)
    /// Notes when a user went offline.
    case setLastSeen(user: UserID, atMs: Milliseconds)
    /// Notes that a device is in use.
    case useDevice(user: UserID, device: DeviceID)
    /// Notes when many users of one shard went offline.
    case setLastSeenBatch([LastSeenRow])
    /// Lets a device prove itself by the secret with this hash of 16 bytes.
    case addDeviceSecret(user: UserID, device: DeviceID, hash: [UInt8])

    func define(_ visitor: inout CommandVisitor) throws {
        switch self {
        case .createAccount(let new):
            visitor.fields(kind: 1, new)
            try visitor.rule(in: .of(new.user), since: 1, .addition) {
                try UserRules($0).createAccount(new)
            }
        case .openDevice(let user, let device, let name):
            visitor.fields(kind: 2, user, device, name)
            try visitor.rule(in: .of(user), since: 1, .routine) {
                try UserRules($0).openDevice(user, device, name: name)
            }
        case .revokeDevice(let user, let device):
            visitor.fields(kind: 3, user, device)
            try visitor.rule(in: .of(user), since: 1, .revocation) {
                try UserRules($0).revokeDevice(user, device)
            }
        case .updateProfile(let user, let change):
            visitor.fields(kind: 4, user, change)
            try visitor.rule(in: .of(user), since: 1, .routine) {
                try UserRules($0).updateProfile(user, change)
            }
        case .setLastSeen(let user, let atMs):
            visitor.fields(kind: 16, user, atMs)
            try visitor.rule(in: .of(user), since: 1, .routine) {
                try UserRules($0).setLastSeen(user, atMs: atMs)
            }
        case .useDevice(let user, let device):
            visitor.fields(kind: 19, user, device)
            try visitor.rule(in: .of(user), since: 2, .routine) {
                try UserRules($0).useDevice(user, device)
            }
        case .setLastSeenBatch(let batch):
            visitor.fields(kind: 31, batch)
            try visitor.rule(in: .many(batch.map(\.user.slot)), since: 3, .routine) {
                try UserRules($0).setLastSeen(batch)
            }
        case .addDeviceSecret(let user, let device, let hash):
            visitor.write(kind: 36) { $0.write(raw: user.bytes + device.bytes + hash) }
            try visitor.rule(in: .of(user), since: 5, .routine) {
                try UserRules($0).addDeviceSecret(user, device, hash: hash)
            }
        }
    }
}
