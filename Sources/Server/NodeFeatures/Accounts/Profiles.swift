package import ChatEngine
package import ChatModel
package import NodeCore
import Session

/// Shows users' profiles, and lets people change or delete their own accounts.
package final class Profiles: ProfilePort {
    private let shards: Shards
    private let names: Names
    private let passwords: Passwords
    private let accounts: AccountChanges
    private let attachments: Attachments
    private let quotas: Quotas
    private let limits: Limits

    package init(
        shards: Shards, names: Names, passwords: Passwords, accounts: AccountChanges,
        attachments: Attachments, quotas: Quotas, limits: Limits
    ) {
        self.shards = shards
        self.names = names
        self.passwords = passwords
        self.accounts = accounts
        self.attachments = attachments
        self.quotas = quotas
        self.limits = limits
    }

    /// The users of these ids that exist, in the order asked.
    func users(
        _ ids: [UserID], for identity: Identity, answer: @escaping Answer<[UserView]>
    ) {
        shards.read(.slots(ids.map(\.slot)), by: identity, answer) { queries in
            try queries.prefetch(ids) { try queries.user($0, asker: identity.user) }
            return try ids.compactMap { try queries.user($0, asker: identity.user) }
        }
    }

    /// The user of a name, or none.
    func user(
        named name: String, for identity: Identity, answer: @escaping Answer<[UserView]>
    ) {
        let ids = names.users(name)
        shards.read(.slots(ids.map(\.slot)), by: identity, answer) { queries in
            try ids.compactMap { try queries.user($0, asker: identity.user, isSought: true) }
                .filter { !$0.isDeleted }
        }
    }

    /// What the asker's files take. Clients ask `/v1/me` to find a node that works, so that call
    /// passes no read barrier here, and leaves out the shards that are down.
    func usage(of identity: Identity, answer: @escaping Answer<Usage>) {
        shards.readAdmitted(.any, for: .user(identity.user), answer) { [quotas] in
            try $0.usage(of: identity.user, under: quotas.media)
        }
    }

    /// Changes the asker's profile. A new password needs the current one, and signs the other
    /// devices out.
    func updateProfile(
        _ identity: Identity, _ request: ProfileRequest, answer: @escaping Answer<UserView>
    ) {
        if identity.isProgram, request.password != nil { return shards.refuse(answer, .onlyPeople) }
        if let objection = limits.objection(toDisplayName: request.displayName ?? "")
            ?? request.password.flatMap(Names.objection(toPassword:))
        {
            return shards.refuse(answer, ServiceError(.invalidArgument, objection))
        }
        if let avatar = request.avatar, !avatar.isEmpty, BlobID(avatar) == nil {
            return shards.refuse(answer, ServiceError(.invalidArgument, "avatar: no blob id"))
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
            shards.read(.any, for: .device(identity.device), afterChange(answer)) { queries in
                guard let view = try queries.user(user) else { throw ServiceError.noUser }
                return view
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
            guard try queries.fate(picture)?.isKept == false else { return }
            throw ServiceError(.notFound, "avatar: no blob \(picture); upload the picture again")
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
    func deleteAccount(
        _ identity: Identity, password: String, erasesMessages: Bool,
        answer: @escaping Answer<PeopleAnswer>
    ) {
        let user = identity.user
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
