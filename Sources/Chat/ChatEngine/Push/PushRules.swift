import ChatModel
import LSMTree

/// Push subscriptions, and how far a shard's messages are pushed.
struct PushRules: Rules {
    let applier: Applier

    func subscribe(_ user: UserID, _ device: DeviceID, _ subscription: PushSubscription) throws {
        guard try rows.get(.accounts, KeySchema.device(user, device)) != nil else {
            throw ServiceError.signedOut
        }
        try setSubscription(user, device, subscription)
    }

    func unsubscribe(_ user: UserID, _ device: DeviceID, endpoint: String?) throws {
        let present = try SubscriptionsRow.read(rows, user).byDevice[device]?.endpoint
        if endpoint == nil || endpoint == present { try setSubscription(user, device, nil) }
    }

    /// A late command of an earlier leader may move it back, which only repeats pushes.
    func moveCursor(to cursor: PushCursor) {
        rows.put(.meta, ShardTable.pushCursor.key(in: shard), cursor)
        applier.events.append(.pushCursor(cursor))
    }

    func setSubscription(
        _ user: UserID, _ device: DeviceID, _ subscription: PushSubscription?
    ) throws {
        var row = try SubscriptionsRow.read(rows, user)
        if row.byDevice[device] == subscription { return }
        row.byDevice[device] = subscription
        if row.byDevice.isEmpty {
            rows.delete(.accounts, KeySchema.subscriptions(user))
        } else {
            rows.put(.accounts, KeySchema.subscriptions(user), row)
        }
    }
}
