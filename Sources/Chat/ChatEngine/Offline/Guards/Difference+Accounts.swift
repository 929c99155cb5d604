import ChatModel
import LSMTree

// What stays of the newer rows of an account.

extension Difference<[UInt8]?> {
    func keepSignedOut() throws {
        guard newer == nil else { return try decoded(DeviceRow.self)?.keepSecrets() ?? () }
        try keep("devices signed out") { try UserRules($0).revoke(user, KeyPart.last(of: key)) }
    }

    func keepPassword() throws {
        guard let newer else { return }
        try keep("new passwords") { $0.rows.put(.accounts, key, newer) }
    }
}

extension Difference<DeviceRow> {
    /// A device that has exchanged its token since has only the new one.
    fileprivate func keepSecrets() throws {
        for hash in newer.secretHashes where !older.secretHashes.contains(hash) {
            try rows.apply(
                .user(.addDeviceSecret(user: user, device: KeyPart.last(of: key), hash: hash)))
        }
    }
}

extension Difference<Account> {
    func follow() throws {
        try follow(
            Account.memberwise, .guarded(\.status, by: keepDisabled), .older(\.kind),
            .guarded(\.isOperator, by: keepDismissed), .older(\.wasOfferedEncryption),
            .guarded(\.restriction, by: keepRestricted), .older(\.wasOperator),
            .guarded(\.sparesPrograms, by: keepProgramsSpared),
            .guarded(\.writers, by: keepWriters), .guarded(\.adders, by: keepAdders),
            .older(\.admissions), .older(\.choreDueMs))
    }

    private func keep(_ kind: String, as change: AccountChange) throws {
        try keep(kind, by: .people(.account(user, change)))
    }

    /// A dismissal that spared bots and webhooks must not end them when it is repeated.
    private func change(for dismissal: Dismissal) throws -> AccountChange {
        dismissal.change(sparingPrograms: try rows.level().tracesSecrets && newer.sparesPrograms)
    }

    /// Deletions are among the ``Erasures``.
    private func keepDisabled() throws {
        guard newer.status == .disabled, older.status == .active else { return }
        try keep("disabled accounts", as: change(for: .disable))
        guard case .provider(let person) = newer.kind, try rows.queries.user(user) == nil,
            let profile: ProfileRow = try enforcement.newerRow(.profile, KeySchema.profile(user))
        else { return }
        // The provider would otherwise give this person a new account at their next sign-in.
        var account = Account()
        (account.kind, account.status) = (newer.kind, .disabled)
        let new = NewAccount(
            user: user, name: profile.name, displayName: profile.displayName, credential: [],
            device: DeviceID(high: 0, low: 0), deviceName: "")
        try about(profile.name).keep("disabled accounts", by: .people(.admit(new, account)))
        guard try rows.queries.user(user) != nil else { return }
        try rows.apply(.people(.server(.bind(person, to: user))))
    }

    private func keepDismissed() throws {
        if !newer.isOperator { try keep("former operators", as: change(for: .demote)) }
    }

    /// A list of erasures does not say whether a deletion has spared them.
    private func keepProgramsSpared() throws {
        guard newer.sparesPrograms, older.isDeleted, try rows.level().tracesSecrets else { return }
        var account = older
        account.sparesPrograms = true
        try rows.change(shard) { $0.rows.put(.accounts, key, account) }
    }

    private func keepRestricted() throws {
        guard newer.isRestricted else { return }
        if try rows.level().restrictsAccounts {
            return try keep("restricted accounts", as: .setRestricted(true))
        }
        try keep("disabled, since data of 0.5.0 cannot restrict them", as: .setDisabled(true))
    }

    private func keepWriters() throws {
        guard newer.writers.rawValue > older.writers.rawValue else { return }
        try keep("limits on who may write", as: .setWriters(newer.writers))
    }

    private func keepAdders() throws {
        guard newer.adders.rawValue > older.adders.rawValue else { return }
        try keep("limits on who may add to groups", as: .setAdders(newer.adders))
    }
}

extension Difference<ProfileRow> {
    func follow() throws {
        try follow(
            ProfileRow.init, .older(\.name), .guarded(\.displayName, by: keepNameOfGuest),
            .guarded(\.avatar, by: keepPictureRemoved),
            .guarded(\.isLastSeenVisible, by: keepLastSeenHidden), .older(\.changedMs))
    }

    private func change(_ applier: Applier, _ body: (inout ProfileRow) -> Void) throws {
        var profile = try applier.profile(user)
        body(&profile)
        applier.rows.put(.accounts, key, profile)
    }

    /// A list of erasures does not say whether a guest was deleted or their time ran out. In the
    /// second case their messages keep their name.
    private func keepNameOfGuest() throws {
        let account = try rows.queries.account(user)
        guard account.isGuest, account.isDeleted, newer.name.isEmpty else { return }
        try rows.change(shard) { try change($0) { $0.displayName = newer.displayName } }
    }

    private func keepPictureRemoved() throws {
        guard newer.avatar.isEmpty else { return }
        try keep("removed pictures", .erasure) { try change($0) { $0.avatar = "" } }
    }

    private func keepLastSeenHidden() throws {
        if newer.isLastSeenVisible { return }
        try keep("hidden times of last visits") { try change($0) { $0.isLastSeenVisible = false } }
    }
}

extension Difference<SubscriptionsRow> {
    func follow() throws {
        try follow(SubscriptionsRow.init(byDevice:), .guarded(\.byDevice, by: keepUnsubscribed))
    }

    private func keepUnsubscribed() throws {
        for (device, before) in older.ascending where newer.byDevice[device] != before {
            try keep("notifications that were turned off or moved") {
                try PushRules($0).setSubscription(user, device, newer.byDevice[device])
            }
        }
    }
}

extension Difference<IdentitiesRow> {
    /// The newer row holds as a whole.
    func follow() throws {
        guard let newest = newer.items.first?.identity.identity,
            !older.items.contains(where: { $0.identity.identity == newest })
        else { return }
        try keep("new encryption keys") { $0.rows.put(.accounts, key, newer) }
    }
}

extension Difference<BotSettings> {
    func follow() throws {
        try follow(
            BotSettings.memberwise, .guarded(\.eventsURL, by: keepEventsURL), .older(\.commands),
            .older(\.socket), .older(\.knowsThreads), .older(\.tokenSeenBy),
            .older(\.urlChosenBy))
    }

    private func keepEventsURL() throws {
        guard older.eventsURL != nil else { return }
        var change = ProgramCommand.changeBot(user, BotChange(eventsURL: newer.eventsURL ?? ""))
        if let asker = newer.urlChosenBy, try rows.level().tracesSecrets {
            change = .asked(by: asker, change)
        }
        try keep("bots with another events URL", by: .program(change))
    }
}
