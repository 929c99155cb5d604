import ChatModel
import LSMTree

/// A row whose newest version may be lost, and what is denied for lack of it.
struct Loss {
    let key: [UInt8]
    let isAbsent: Bool
    /// The damaged table has had this very key, as far as its filter can tell.
    let isLikely: Bool
    /// The accounts that a provider or an import knows a person by.
    let bound: Set<UserID>
    let rows: OfflineRows
    /// The level that the rows may have had.
    let old: OldRules
    /// Random bytes that nobody knows.
    let secret: [UInt8]

    var user: UserID { KeyPart.owner(of: key) }

    func requireInvitation() throws -> String? {
        guard isAbsent, !old.lacksInvitationRule else { return nil }
        try rows.change(ShardMap.meta) { $0.set(key, true) }
        return "whether newcomers need an invitation: they do, until 'magpie admin settings' says "
            + "otherwise"
    }

    func delayRetention() throws -> String? {
        guard isAbsent, !old.lacksRetentionDelay,
            try RetentionRules.policy(rows.queries.view) != RetentionPolicy()
        else { return nil }
        try rows.change(ShardMap.meta) {
            let untilMs = $0.innerMs &+ RetentionRow.sparingMs
            $0.rows.put(.meta, key, RetentionDelay(meanwhile: RetentionPolicy(), untilMs: untilMs))
        }
        return "perhaps the delay of the server's retention: it erases nothing for a day"
    }

    /// Without its row, a disabled account or a guest would pass for an ordinary one. Only an
    /// ordinary one has both devices and a password, and one with neither needs a provider.
    func closeAccount() throws -> String? {
        let hasDevices = try !DeviceRow.all(rows.queries.view, user).isEmpty
        let hasPassword = try rows.queries.credential(user) != nil
        // The accounts of providers and imports always have this row.
        let isLost = isLikely || isAbsent && bound.contains(user)
        guard isLost || isAbsent && !(hasDevices && hasPassword) else { return nil }
        for change in [AccountChange.setWriters(.nobody), .setAdders(.nobody)] {
            try rows.apply(.people(.account(user, change)))
        }
        let limits =
            "Nobody may write to these accounts unasked or add them to groups, until "
            + "their owners allow it"
        guard isLost || hasDevices || hasPassword else {
            return "settings of accounts. " + limits
        }
        // Enabling the account could not bring its webhooks back.
        let change = Dismissal.disable.change(sparingPrograms: try rows.level().tracesSecrets)
        try rows.apply(.people(.account(user, change)))
        return
            "the state of accounts. \(limits). They are disabled until 'magpie admin user enable'"
    }
}
