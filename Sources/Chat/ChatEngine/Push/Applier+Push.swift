import ChatModel
import LSMTree

/// Push subscriptions, and how far a shard's messages are pushed.
extension Applier {
    mutating func perform(_ command: PushCommand) throws -> CommandResult {
        switch command {
        case .subscribe(let user, let device, let subscription):
            guard try rows.get(.accounts, KeySchema.device(user, device)) != nil else {
                throw ServiceError.signedOut
            }
            try setSubscription(user, device, subscription)
        case .unsubscribe(let user, let device, let endpoint):
            let present = try rows.subscriptions(user).byDevice[device]?.endpoint
            if endpoint == nil || endpoint == present { try setSubscription(user, device, nil) }
        case .moveCursor(_, let cursor):
            // A late command of an earlier leader may move it back, which only repeats pushes.
            rows.put(.meta, ShardTable.pushCursor.key(in: shard), cursor)
            events.append(.pushCursor(cursor))
        }
        return .done
    }

    func setSubscription(
        _ user: UserID, _ device: DeviceID, _ subscription: PushSubscription?
    ) throws {
        var row = try rows.subscriptions(user)
        if row.byDevice[device] == subscription { return }
        row.byDevice[device] = subscription
        if row.byDevice.isEmpty {
            rows.delete(.accounts, KeySchema.subscriptions(user))
        } else {
            rows.put(.accounts, KeySchema.subscriptions(user), row)
        }
    }
}
