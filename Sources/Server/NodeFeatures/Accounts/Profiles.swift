package import ChatEngine
package import ChatModel
package import NodeCore
import Routing
import Session
import WireProtocol

/// Shows users' profiles, and lets people change or delete their own accounts.
package final class Profiles: Feature {
    private let shards: Shards
    private let names: Names
    private let passwords: Passwords
    private let signIns: SignIns
    private let accounts: AccountChanges
    private let attachments: Attachments
    private let quotas: Quotas
    private let limits: Limits
    private let offersEncryption: Bool
    private let offersCalls: Bool

    package init(
        shards: Shards, names: Names, passwords: Passwords, signIns: SignIns,
        accounts: AccountChanges, attachments: Attachments, quotas: Quotas, limits: Limits,
        offersEncryption: Bool, offersCalls: Bool
    ) {
        self.shards = shards
        self.names = names
        self.passwords = passwords
        self.signIns = signIns
        self.accounts = accounts
        self.attachments = attachments
        self.quotas = quotas
        self.limits = limits
        self.offersEncryption = offersEncryption
        self.offersCalls = offersCalls
    }

    /// Handles ``ProfileCalls``, but for presence, and ``AvailabilityCalls``.
    package func addRoutes(to routes: inout FeatureRoutes) {
        routes.table.on(ProfileCalls.getMe, me)
        routes.table.on(ProfileCalls.updateMe, update)
        routes.read(ProfileCalls.getAccount) { [quotas] in
            try $1.wholeAccount($0.user, quotas.media)
        }
        routes.table.on(ProfileCalls.deleteMe, reading: .all, deleteAccount)
        routes.read(ProfileCalls.findUsers, scope: scope) { [self] call, queries in
            var found = try find(call, queries)
            found.items = try whole(found.items, for: call.user, queries)
            return found
        }
        routes.read(ProfileCalls.getUser, scope: ReadScope.of) { [self] in
            try view(of: $0.input, for: $0.user, $1).or(
                ServiceError(.notFound, "there is no such user"))
        }
        routes.plan(AvailabilityCalls.updateAvailability, limit: quotas.messageRefusal) {
            [shards] call, _ in
            let (user, change) = (call.user, try call.input.checked(nowMs: shards.wallMs))
            return .change([.setAvailability(user, change)]) {
                try $0.relations.availability(of: user).shown(to: .owner, atMs: shards.wallMs)
            }
        }
    }

    private func whole(_ users: [UserView], for asker: UserID, _ queries: Queries) throws
        -> [UserView]
    {
        try queries.relations.addingAvailability(
            to: users, asker: asker, names, nowMs: shards.wallMs)
    }

    private func view(of user: UserID, for asker: UserID, _ queries: Queries) throws -> UserView? {
        try queries.user(user, asker: asker).flatMap { try whole([$0], for: asker, queries).first }
    }

    private func scope(of selector: ProfileCalls.UserSelector) -> ReadScope {
        // Any shard may have a name.
        if case .ids(let ids) = selector { .slots(ids.map(\.slot)) } else { .all }
    }

    private func find(_ call: Call<ProfileCalls.UserSelector>, _ queries: Queries) throws
        -> ListView<UserView>
    {
        let asker = call.user
        let found: [UserView]
        switch call.input {
        case .matching(let listing):
            try queries.relations.refuseConfined(asker)
            return try queries.users(listing, asker: asker, names)
        case .named(let name):
            found = try names.users(name)
                .compactMap { try queries.user($0, asker: asker, isSought: true) }.filter {
                    !$0.isDeleted
                }
        case .ids(let ids):
            try queries.prefetch(ids) { try queries.user($0, asker: asker) }
            found = try ids.compactMap { try queries.user($0, asker: asker) }
        }
        return ListView(items: found, cursor: nil)
    }

    /// Clients make this call to find a node that works. So what their files take is counted
    /// without a read barrier, and without the shards that are down.
    private func me(_ call: Call<Void>, answer: @escaping Answer<ProfileCalls.Me>) {
        let (user, device) = (call.user, call.identity.device)
        shards.read(.of(user), by: call.identity, orRefuse: answer) { [self] in
            try view(of: user, for: user, $0).or(
                ServiceError(.unauthenticated, "this account is gone"))
        } then: { [self] view in
            shards.readAdmitted(.any, for: .user(user), answer) { [self] in
                ProfileCalls.Me(
                    user: view, device: device, usage: try $0.usage(of: user, under: quotas.media),
                    offersEncryption: offersEncryption,
                    offersCalls: offersCalls && shards.level.passesCallSignals)
            }
        }
    }

    private func update(_ call: Call<ProfileRequest>, answer: @escaping Answer<(UserView, Int?)>) {
        let finish: @Sendable (Int?) -> Void = { [self] others in
            updateProfile(call.identity, call.input) { answer($0.map { ($0, others) }) }
        }
        if call.input.password == nil { return finish(nil) }
        signIns.devices(call.identity, answer: unlessRefused(answer) { finish($0.count - 1) })
    }

    /// Changes the asker's profile. A new password needs the current one, and signs the other
    /// devices out.
    private func updateProfile(
        _ identity: Identity, _ request: ProfileRequest, answer: @escaping Answer<UserView>
    ) {
        if let objection = limits.objection(toDisplayName: request.displayName ?? "")
            ?? request.password.flatMap(Names.objection(toPassword:))
        {
            return shards.refuse(answer, objection)
        }
        if let avatar = request.avatar, !avatar.isEmpty, BlobID(avatar) == nil {
            return shards.refuse(answer, ServiceError.invalid("avatar", "no blob id"))
        }
        let reachesOthers =
            request.displayName != nil || request.avatar != nil || request.writers != nil
        if reachesOthers, let refusal = quotas.messageRefusal(identity.user) {
            return shards.refuse(answer, refusal)
        }
        if request.writers != nil, let refusal = quotas.work.refusal(of: .user(identity.user)) {
            return shards.refuse(answer, refusal)
        }
        guard let password = request.password else {
            return change(identity, request, credential: nil, answer: answer)
        }
        let current = request.currentPassword
        passwords.check(current, "currentPassword", of: identity, orRefuse: answer) { [self] in
            change(identity, request, credential: passwords.credential(password), answer: answer)
        }
    }

    private func change(
        _ identity: Identity, _ request: ProfileRequest, credential: [UInt8]?,
        answer: @escaping Answer<UserView>
    ) {
        let user = identity.user
        let changes: [AccountChange?] = [
            request.wasOfferedEncryption.map { .setEncryptionOffered($0) },
            credential.map { .setPassword(credential: $0, keeping: identity.device) },
            request.adders.map { .setAdders($0) }, request.writers.map { .setWriters($0) },
        ]
        let profile = ProfileChange(
            displayName: request.displayName, avatar: request.avatar,
            isLastSeenVisible: request.isLastSeenVisible)
        let own = changes.compactMap(\.self).map { Command.people(.account(user, $0)) }
        let commands = credential == nil ? own : shards.signingOut(user, by: own)
        let show: Answer<Void> = unlessRefused(afterChange(answer)) { [self] in
            shards.read(.any, for: .device(identity.device), afterChange(answer)) { [self] in
                try view(of: user, for: user, $0).or(.noUser)
            }
        }
        let rest = commands.isEmpty ? answer : afterChange(answer)
        let finish: Answer<Void> = unlessRefused(rest) { [self] in
            if request.writers == nil {
                show(.success(()))
            } else {
                accounts.doChores(of: user, answer: show)
            }
        }
        if commands.isEmpty { return propose(profile, of: identity, answer: finish) }
        // A picture must not be refused once the password has changed.
        checkPicture(of: profile, by: user, orRefuse: answer) { [self] in
            shards.propose(inTurn: commands, orRefuse: answer) { [self] in
                if profile == ProfileChange() { return finish(.success(())) }
                propose(profile, of: identity, answer: finish)
            }
        }
    }

    /// Refuses a picture that is on its way to deletion.
    private func checkPicture<Value>(
        of profile: ProfileChange, by user: UserID, orRefuse answer: @escaping Answer<Value>,
        then next: @escaping @Sendable () -> Void
    ) {
        guard let picture = profile.avatar.flatMap({ BlobID($0) }) else { return next() }
        shards.read(shards.fresh(picture), for: .user(user), orRefuse: answer) { queries in
            guard try queries.blobs.fate(picture)?.isKept == false else { return }
            throw ServiceError(
                .notFound, field: "avatar", "no blob \(picture); upload the picture again")
        } then: {
            next()
        }
    }

    /// Proposes a change of a profile. A picture that is on its way to deletion is refused.
    private func propose(
        _ profile: ProfileChange, of identity: Identity, tries: Int = Attachments.triesMax,
        answer: @escaping Answer<Void>
    ) {
        let command = Command.user(.updateProfile(user: identity.user, change: profile))
        guard profile.avatar.flatMap({ BlobID($0) }) != nil else {
            return shards.propose(command, orRefuse: answer) { _ in answer(.success(())) }
        }
        let start = attachments.beginLookUp()
        checkPicture(of: profile, by: identity.user, orRefuse: answer) { [self] in
            let again: Answer<Void> = { [self] result in
                guard case .failure(.lookUpExpired) = result, tries > 1 else {
                    return answer(result)
                }
                propose(profile, of: identity, tries: tries - 1, answer: answer)
            }
            let limited = attachments.withDeadline(command, since: start)
            shards.propose(limited, orRefuse: again) { _ in answer(.success(())) }
        }
    }

    /// Deletes the asker's account, if the password is theirs.
    private func deleteAccount(
        _ call: Call<(password: String, erasesMessages: Bool)>, answer: @escaping Answer<Completion>
    ) {
        let (identity, user, (password, erasesMessages)) = (call.identity, call.user, call.input)
        if identity.isProgram { return shards.refuse(answer, .onlyPeople) }
        shards.read(.slots([user.slot]), by: identity, orRefuse: answer) { queries in
            // A server must not lose its last operator by accident.
            if try queries.account(user).isOperator {
                throw ServiceError(
                    .conflict, "you are an operator: another operator must take that right first")
            }
        } then: { [self] in
            passwords.check(password, "password", of: identity, orRefuse: answer) { [self] in
                accounts.dismiss(user, by: .delete(erasesMessages: erasesMessages), answer: answer)
            }
        }
    }
}
