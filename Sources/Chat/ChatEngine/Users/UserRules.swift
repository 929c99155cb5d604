import ChatModel
import LSMTree

/// Accounts and devices.
struct UserRules: Rules {
    let applier: Applier

    /// Devices of one user; opening one more revokes that which was not used for longest.
    static var devicesMax: Int { 64 }
    /// Bytes of an avatar: a blob id as text, or nothing.
    static var avatarBytesMax: Int { 64 }

    func createAccount(_ account: NewAccount) throws {
        if let profile: ProfileRow = try rows.row(.accounts, KeySchema.profile(account.user)) {
            // The credential has a salt made for the request, so equal bytes are the same request.
            let credential = try rows.get(.accounts, KeySchema.credential(account.user))
            guard profile.name == account.name, credential == account.credential else {
                throw ServiceError(.conflict, field: "username", "is taken")
            }
            return
        }
        try applier.checkName(account.displayName, "displayName")
        try applier.checkName(account.deviceName, "device")
        let profile = ProfileRow(name: account.name, displayName: account.displayName)
        rows.put(.accounts, KeySchema.profile(account.user), profile)
        applier.relist(account.user, from: nil, to: profile)
        rows.put(.accounts, KeySchema.credential(account.user), account.credential)
        rows.put(
            .accounts, KeySchema.device(account.user, account.device),
            newDevice(account.deviceName))
    }

    func openDevice(
        _ user: UserID, _ device: DeviceID, name: String
    ) throws {
        // The factor may have been turned on while the node was checking the password.
        if !old.lacksSecondFactors, try SecondFactorRow.read(rows, user).isOn {
            throw ServiceError.codeIsMissing
        }
        try addDevice(user, device, name: name)
    }

    func addDevice(
        _ user: UserID, _ device: DeviceID, name: String
    ) throws {
        _ = try activeProfile(user)
        try applier.checkName(name, "device")
        var others: [(id: DeviceID, row: DeviceRow)] = []
        var existing: DeviceRow?
        for (id, row) in try DeviceRow.all(rows, user) {
            if id == device { existing = row } else { others.append((id, row)) }
        }
        if existing == nil, others.count >= Self.devicesMax {
            others.sort { ($0.row.lastUsedMs, $0.id) < ($1.row.lastUsedMs, $1.id) }
            for (id, _) in others.prefix(others.count - Self.devicesMax + 1) {
                try revoke(user, id)
            }
        }
        var row = existing ?? newDevice(name)
        row.name = name
        if row != existing { rows.put(.accounts, KeySchema.device(user, device), row) }
    }

    private func newDevice(_ name: String) -> DeviceRow {
        DeviceRow(createdAtMs: stampMs, name: name, needsSecret: level.keepsDeviceSecrets)
    }

    func addDeviceSecret(
        _ user: UserID, _ device: DeviceID, hash: [UInt8]
    ) throws {
        let key = KeySchema.device(user, device)
        guard var row: DeviceRow = try rows.row(.accounts, key) else {
            throw ServiceError.signedOut
        }
        if row.secretHashes.contains(hash) { return }
        row.secretHashes = row.secretHashes.suffix(DeviceRow.secretsMax - 1) + [hash]
        rows.put(.accounts, key, row)
    }

    /// Once a day is enough.
    func useDevice(_ user: UserID, _ device: DeviceID) throws {
        let key = KeySchema.device(user, device)
        guard var row: DeviceRow = try rows.row(.accounts, key) else {
            throw ServiceError(.notFound, "no such device")
        }
        guard row.isUseNews(at: stampMs) else { return }
        row.usedAtMs = stampMs
        rows.put(.accounts, key, row)
    }

    func revokeDevice(_ user: UserID, _ device: DeviceID) throws {
        guard try rows.get(.accounts, KeySchema.device(user, device)) != nil else {
            throw ServiceError(.notFound, "no such device")
        }
        try revoke(user, device)
    }

    func revoke(_ user: UserID, _ device: DeviceID) throws {
        rows.delete(.accounts, KeySchema.device(user, device))
        try PushRules(applier).setSubscription(user, device, nil)
        applier.events.append(.deviceRevoked(user: user, device: device))
    }

    func updateProfile(
        _ user: UserID, _ change: ProfileChange
    ) throws {
        let before = try activeProfile(user)
        var after = before
        if let displayName = change.displayName {
            try applier.checkName(displayName, "displayName")
            after.displayName = displayName
        }
        if let avatar = change.avatar {
            guard avatar.utf8.count <= Self.avatarBytesMax else {
                throw ServiceError.invalid("avatar", "not a blob id")
            }
            after.avatar = avatar
        }
        if let isVisible = change.isLastSeenVisible { after.isLastSeenVisible = isVisible }
        let isShown = (after.displayName, after.avatar) != (before.displayName, before.avatar)
        if isShown, !old.writesFeeds { noteProfile(user, &after) }
        if after.displayName != before.displayName { applier.relist(user, from: before, to: after) }
        if after != before { rows.put(.accounts, KeySchema.profile(user), after) }
        if before.isLastSeenVisible, !after.isLastSeenVisible {
            applier.events.append(.hidden(user: user))
        }
        if let credential = change.credential {
            rows.put(.accounts, KeySchema.credential(user), credential)
        }
    }

    /// Those who share a conversation with the user hear of it, and those who are away when they
    /// come back.
    func noteProfile(_ user: UserID, _ profile: inout ProfileRow) {
        if let before = profile.changedMs {
            rows.delete(.meta, KeySchema.changedProfile(shard, at: before, user))
        }
        profile.changedMs = stampMs
        rows.put(.meta, KeySchema.changedProfile(shard, at: stampMs, user), [])
        applier.events.append(.profile(user: user))
    }

    /// Last seen goes back only from a time that is still to come, and is never in the future.
    func setLastSeen(_ user: UserID, atMs: Milliseconds) throws {
        if try despiteDamage({ try rows.account(user).isDeleted }) ?? true { return }
        let key = KeySchema.lastSeen(user)
        let before: UInt64 = try despiteDamage { try rows.row(.presence, key, UInt64.self) } ?? 0
        let after = min(atMs, stampMs)
        if after > before || (before > stampMs && !old.keepsLastSeenAhead) {
            rows.put(.presence, key, after)
        }
    }

    /// Nil if the row is in a damaged table of the only copy. A last seen time was promised to
    /// nobody, so it is not worth a node that cannot get past it in its log. A node with other
    /// copies must stop instead, since it would write other rows than they do.
    private func despiteDamage<Value>(_ read: () throws -> Value?) throws -> Value? {
        do {
            return try read()
        } catch let error as TreeError where error.isDamage && applier.isOnlyCopy {
            return nil
        }
    }

    /// A batch from before a split follows its first user, to the parent or to the child.
    func setLastSeen(_ batch: [LastSeenRow]) throws {
        guard batch.allSatisfy({ SplitRules(applier).holdsAccount(of: $0.user) }) else {
            throw ServiceError(.conflict, "the users are in two shards now")
        }
        for row in batch { try setLastSeen(row.user, atMs: row.atMs) }
    }

    private func activeProfile(_ user: UserID) throws -> ProfileRow {
        guard try rows.account(user).status == .active else { throw ServiceError.accountClosed }
        return try applier.profile(user)
    }
}

extension DeviceRow {
    /// A user's devices, ascending by id.
    static func all(_ view: some RowView, _ user: UserID) throws -> [(id: DeviceID, row: DeviceRow)]
    {
        var devices: [(id: DeviceID, row: DeviceRow)] = []
        let prefix = KeySchema.devices(user)
        try view.scan(.accounts, prefix: prefix) { rest, value in
            let key = prefix + [UInt8](rest)
            guard let id = DeviceID(bytes: rest) else {
                throw EngineError.corruptRow(
                    keyspace: Keyspace.accounts.rawValue, key: key, found: "a key's length")
            }
            let row: DeviceRow = try view.row(.accounts, key, value: value)
            devices.append((id, row))
            return true
        }
        return devices
    }
}
