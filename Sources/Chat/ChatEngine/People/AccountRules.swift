import ChatModel
import LSMTree

/// The life of an account: admitted, changed, disabled, deleted.
struct AccountRules: Rules {
    let applier: Applier

    /// The call that changes an account does its chores at once. The leader does them again after
    /// this time: the caller may have died, and commands that were under way have landed by then.
    private static var choreDelayMs: Milliseconds { 30_000 }

    func admit(_ new: NewAccount, _ wanted: Account) throws {
        let isRepeat = try rows.get(.accounts, KeySchema.profile(new.user)) != nil
        // Accounts without a password all have the same empty credential.
        if isRepeat, try rows.account(new.user).kind != wanted.kind {
            throw ServiceError(.conflict, field: "username", "is taken")
        }
        try UserRules(applier).createAccount(new)
        if isRepeat { return }
        var account = wanted
        schedule(new.user, &account, at: stampMs &+ Self.choreDelayMs)
        rows.put(.accounts, KeySchema.account(new.user), account)
        move(new.user, in: .guests, from: nil, to: account.guestUntilMs)
        // The provider's people get a device only with a grant, imported authors with a password.
        if new.credential.isEmpty, !account.isGuest {
            rows.delete(.accounts, KeySchema.device(new.user, new.device))
        }
    }

    func change(
        _ user: UserID, _ change: AccountChange, sparesPrograms: Bool = false
    ) throws {
        let profile = try applier.profile(user)
        let before = try rows.account(user)
        var account = before
        switch change {
        case .sparingPrograms(let dismissal):
            return try self.change(user, dismissal.change(), sparesPrograms: true)
        case .finishChores(let dueMs):
            guard account.choreDueMs == dueMs else { return }
            account.admissions = []
            schedule(user, &account, at: nil)
        case .delete(let erasesMessages):
            try delete(user, &account, profile, shownAs: "Deleted account")
            if erasesMessages || before.status == .erased { account.status = .erased }
        case _ where account.isDeleted: throw ServiceError(.notFound, "no such user")
        case .endGuest:
            guard let untilMs = account.guestUntilMs, untilMs <= stampMs else {
                throw ServiceError(.conflict, "this is no guest whose time is over")
            }
            try delete(user, &account, profile, shownAs: profile.displayName)
        case .setPassword(let credential, let device):
            try setPassword(user, account, credential, keeping: device)
        case .takeOver(let credential):
            guard try rows.isUnclaimed(user) else { throw ServiceError.invitationOver }
            rows.put(.accounts, KeySchema.credential(user), credential)
        case .signOut: try signOut(user)
        case .setDisabled(let isDisabled):
            account.status = isDisabled ? .disabled : .active
            if isDisabled { try close(user) }
        case .setOperator(let isOperator):
            if account.isGuest { throw ServiceError(.conflict, "a guest cannot be an operator") }
            if account.program != nil {
                throw ServiceError(.conflict, "a bot or webhook cannot be an operator")
            }
            if isOperator, account.isRestricted {
                throw ServiceError(.conflict, "this account is restricted: lift that first")
            }
            account.isOperator = isOperator
        case .setRestricted(let isRestricted): try restrict(&account, isRestricted)
        case .setWriters(let circle):
            account.writers = circle
            schedule(user, &account, at: stampMs &+ Self.choreDelayMs)
        case .setAdders(let circle): account.adders = circle
        case .setEncryptionOffered(let wasOffered):
            account.wasOfferedEncryption = wasOffered
        case .list: applier.relist(user, from: nil, to: profile)
        case .signIn(let device, let name, let grant):
            try UserRules(applier).openDevice(user, device, name: name)
            try setGrant(user, grant)
        case .renewGrant(let grant, let dueMs):
            guard try rows.grant(user)?.dueMs == dueMs else { return }
            if let grant { try setGrant(user, grant) } else { try signOut(user) }
        }
        if level.tracesSecrets, change.dismissal != nil {
            account.wasOperator = before.wasOperator || before.isOperator && !account.isOperator
            account.sparesPrograms = sparesPrograms
            schedule(user, &account, at: stampMs &+ Self.choreDelayMs)
        }
        if account != before { rows.put(.accounts, KeySchema.account(user), account) }
    }

    private func restrict(_ account: inout Account, _ isRestricted: Bool) throws {
        if isRestricted, account.isOperator || account.isGuest || account.program != nil {
            throw ServiceError(.conflict, "an operator, a guest or a program cannot be restricted")
        }
        account.restriction = isRestricted ? .imposed : .lifted
    }

    private func setPassword(
        _ user: UserID, _ account: Account, _ credential: [UInt8], keeping device: DeviceID?
    ) throws {
        try requirePassword(account, of: user, at: device)
        rows.put(.accounts, KeySchema.credential(user), credential)
        try signOut(user, keeping: device)
        try SecondFactorRules(applier).forgiveWrongCodes(of: user, isReset: device == nil)
    }

    /// Throws unless the account signs in with a password, and the device is still signed in.
    func requirePassword(_ account: Account, of user: UserID, at device: DeviceID?) throws {
        guard account.kind == .password else {
            let whose = account.program == nil ? "guests and the provider's accounts" : "programs"
            throw ServiceError(.conflict, "\(whose) have no password")
        }
        // A thief's change must not overtake the reset that threw them out.
        if let device, try rows.get(.accounts, KeySchema.device(user, device)) == nil {
            throw ServiceError.signedOut
        }
    }

    func signOut(_ user: UserID, keeping kept: DeviceID? = nil) throws {
        for (device, _) in try DeviceRow.all(rows, user) where device != kept {
            try UserRules(applier).revoke(user, device)
        }
        try setGrant(user, nil)
    }

    private func close(_ user: UserID) throws {
        // First, so that sockets close with the code of the account and not that of the device.
        applier.events.append(.accountClosed(user: user))
        applier.events.append(.hidden(user: user))
        try signOut(user)
    }

    /// The profile's row stays, without the name: its id keeps the name from being given away.
    private func delete(
        _ user: UserID, _ account: inout Account, _ profile: ProfileRow, shownAs name: String
    ) throws {
        try close(user)
        applier.relist(user, from: profile, to: nil)
        if account.program == .bot { ProgramRules(applier).forgetBot(user, name: profile.name) }
        var empty = ProfileRow(
            name: "", displayName: name, isLastSeenVisible: false, changedMs: profile.changedMs)
        UserRules(applier).noteProfile(user, &empty)
        rows.put(.accounts, KeySchema.profile(user), empty)
        rows.delete(.accounts, KeySchema.credential(user))
        if !old.lacksIdentities { rows.delete(.accounts, KeySchema.identities(user)) }
        if !old.lacksSecondFactors { rows.delete(.accounts, SecondFactorRow.key(user)) }
        try AvailabilityRules(applier).forget(user)
        rows.delete(.presence, KeySchema.lastSeen(user))
        move(user, in: .guests, from: account.guestUntilMs, to: nil)
        account.status = .deleted
        account.isOperator = false
        account.admissions = []
        schedule(user, &account, at: stampMs &+ Self.choreDelayMs)
    }

    private func schedule(_ user: UserID, _ account: inout Account, at dueMs: Milliseconds?) {
        move(user, in: .chores, from: account.choreDueMs, to: dueMs)
        account.choreDueMs = dueMs
    }

    private func setGrant(_ user: UserID, _ grant: Grant?) throws {
        let before = try rows.grant(user)
        move(user, in: .grants, from: before?.dueMs, to: grant?.dueMs)
        if let grant {
            rows.put(.accounts, KeySchema.grant(user), grant)
        } else if before != nil {
            rows.delete(.accounts, KeySchema.grant(user))
        }
    }

    private func move(
        _ user: UserID, in table: ShardTable, from old: Milliseconds?, to new: Milliseconds?
    ) {
        if let old { rows.delete(.meta, table.key(at: old, user.bytes, in: shard)) }
        if let new { rows.put(.meta, table.key(at: new, user.bytes, in: shard), []) }
    }
}

extension RowView {
    func account(_ user: UserID) throws -> Account {
        try row(.accounts, KeySchema.account(user)) ?? Account()
    }

    /// Whether an account was imported and waits for its owner.
    func isUnclaimed(_ user: UserID) throws -> Bool {
        try account(user).status == .active && lacksOwner(user)
    }

    /// The same, also while it is disabled.
    func lacksOwner(_ user: UserID) throws -> Bool {
        try account(user).kind == .password
            && get(.accounts, KeySchema.credential(user))?.isEmpty == true
    }

    func grant(_ user: UserID) throws -> Grant? { try row(.accounts, KeySchema.grant(user)) }
}
