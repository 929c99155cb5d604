import ChatEngine
package import ChatModel
import LSMTree
import Platform
import Secrets
package import Session
import ShardStore

/// Accounts and sessions. Passwords are hashed on lanes of their own; what they make travels to the
/// log as a command.
extension ChatNode {
    /// Makes an account and signs its first device in.
    package func register(_ request: Registration, answer: @escaping Answer<SignedIn>) {
        let name = UserName.fold(request.username)
        if let objection = UserName.objection(to: name)
            ?? Names.objection(toPassword: request.password)
            ?? objection(toName: request.displayName ?? "", field: "displayName")
        {
            return refuse(answer, ServiceError(.invalidArgument, objection))
        }
        let user = names.newUser(name)
        let known = names.users(name)
        let nowMs = seams.clock.wallMilliseconds()
        if let waitMs = quotas.signIns.countAccount(from: request.network, nowMs: nowMs) {
            return refuse(
                answer,
                ServiceError(
                    .rateLimited, "too many new accounts from this network; wait a little",
                    retryAfterMs: waitMs))
        }
        let stranger = Asker.network(request.network)
        read(fresh(known), for: stranger, answer) { queries in
            if try known.contains(where: { try queries.user($0) != nil }) {
                throw ServiceError(.conflict, "username: \(name) is taken")
            }
            return nil
        } then: { [self] in
            hash(for: stranger, answer) { [self] in
                let credential = PasswordHash.credential(
                    password: request.password,
                    salt: seams.random.bytes(PasswordHash.saltBytes),
                    cost: configuration.passwordCost)
                let displayName = request.displayName ?? ""
                let account = NewAccount(
                    user: user, name: name,
                    displayName: displayName.isEmpty ? name : displayName,
                    credential: credential, device: DeviceID(hash: seams.random.bytes(16)),
                    deviceName: deviceName(request.deviceName))
                propose(.createAccount(account), orRefuse: answer) { [self] _ in
                    signedIn(user, account.device, answer: answer)
                }
            }
        }
    }

    /// Whether there is any account, by one look into the rows: the first account of a cluster may
    /// be made in a simpler way than others.
    package func hasAccounts(answer: @escaping Answer<Bool>) {
        read(.all, for: .node, answer) { [store] _ in
            // Users have no other rows here than those of their accounts, and every node has all.
            let accounts = try store.tree.snapshot().makeIterator(.accounts)
            try accounts.seekToFirst()
            return accounts.isValid
        }
    }

    private static let tooManyTries = ServiceError(
        .rateLimited, "too many failed tries; wait a minute", retryAfterMs: 60_000)

    /// Checks a password and signs a new device in.
    package func signIn(_ request: SignInRequest, answer: @escaping Answer<SignedIn>) {
        let known = names.users(request.username)
        let name = names.newUser(request.username)
        let (network, clock) = (request.network, seams.clock)
        guard quotas.signIns.mayTry(name, from: network, nowMs: clock.wallMilliseconds()) else {
            return refuse(answer, Self.tooManyTries)
        }
        read(fresh(known), for: .network(network), answer) { [self] queries in
            let user = try known.first { try queries.user($0) != nil } ?? name
            let credential = try queries.credential(user)
            hash(for: .network(network), answer) { [self] in
                // It counts before the password is looked at: tries that wait here together
                // count one by one.
                guard quotas.signIns.countTry(name, from: network, nowMs: clock.wallMilliseconds())
                else { return refuse(answer, Self.tooManyTries) }
                // A stranger costs as much time as a wrong password, so names cannot be probed.
                let isGood = PasswordHash.verify(
                    password: request.password, credential: credential ?? dummyCredential)
                guard isGood, credential != nil else {
                    return refuse(
                        answer,
                        ServiceError(.unauthenticated, "user name and password do not match"))
                }
                quotas.signIns.forgive(name, from: network)
                let device = DeviceID(hash: seams.random.bytes(16))
                let command = Command.openDevice(
                    user: user, device: device, name: deviceName(request.deviceName))
                propose(command, orRefuse: answer) { [self] _ in
                    signedIn(user, device, answer: answer)
                }
            }
            return nil
        } then: {
        }
    }

    /// A new token for the same device.
    package func refresh(_ identity: Identity, answer: @escaping Answer<SignedIn>) {
        signedIn(identity.user, identity.device, answer: answer)
    }

    /// Signs a device of the asker out for good; answers once its token is refused.
    package func signOut(
        _ identity: Identity, device: DeviceID, answer: @escaping Answer<Void>
    ) {
        let command = Command.revokeDevice(user: identity.user, device: device)
        propose(command, orRefuse: answer) { _ in answer(.success(())) }
    }

    /// A ticket for one socket within a minute.
    package func issueTicket(_ identity: Identity, answer: @escaping Answer<Ticket>) {
        let ticket = tickets.issue(
            identity, random: seams.random.bytes(18), nowMs: monotonicMs,
            wallMs: seams.clock.wallMilliseconds(), lifeMs: configuration.limits.ticketMs)
        guard let ticket else { return refuse(answer, .overloaded) }
        later { answer(.success(ticket)) }
    }

    /// Whose token or ticket it is, when it is good and its device was not signed out.
    package func authenticate(
        _ proof: AuthProof, reading scope: ReadScope? = nil, answer: @escaping Answer<Identity>
    ) {
        let nowMs = seams.clock.wallMilliseconds()
        let identity =
            switch proof {
            case .token(let token): tokens.identity(of: token, nowMs: nowMs)
            case .ticket(let ticket): tickets.use(ticket, nowMs: monotonicMs)
            }
        guard let identity, identity.key == signingKey.number else {
            return refuse(
                answer,
                ServiceError(.unauthenticated, "the token or ticket is not or no longer good"))
        }
        // A device that was signed out on any node is out on all of them at once.
        let freshness: Freshness =
            switch scope {
            case nil: fresh(identity.user)
            case .slots(let slots): fresh(.slots(slots + [identity.user.slot]))
            case .all: .all
            }
        read(freshness, for: .device(identity.device), answer) { [self] queries in
            let isNews = try queries.isUseNews(identity.user, identity.device, nowMs: nowMs)
            guard let isNews else {
                throw ServiceError(.unauthenticated, "this device was signed out")
            }
            if isNews { noteUse(of: identity) }
            var identity = identity
            identity.confirmed = scope
            return identity
        }
    }

    /// The rows know which of too many devices was not used for longest. If it can't be noted now,
    /// the next time will do.
    private func noteUse(of identity: Identity) {
        guard cluster.level >= .discreet else { return }
        propose(.useDevice(user: identity.user, device: identity.device)) { _ in }
    }

    /// Changes the asker's profile; a new password needs the current one.
    package func updateProfile(
        _ identity: Identity, _ request: ProfileRequest, answer: @escaping Answer<UserView>
    ) {
        if let objection = objection(toName: request.displayName ?? "", field: "displayName")
            ?? request.password.flatMap(Names.objection(toPassword:))
        {
            return refuse(answer, ServiceError(.invalidArgument, objection))
        }
        if let avatar = request.avatar, !avatar.isEmpty, BlobID(avatar) == nil {
            return refuse(answer, ServiceError(.invalidArgument, "avatar: no blob id"))
        }
        // Everybody who knows them hears of it.
        let isShown = request.displayName != nil || request.avatar != nil
        if isShown, let refusal = messageRefusal(identity.user) { return refuse(answer, refusal) }
        guard let password = request.password else {
            return change(identity, request, credential: nil, answer: answer)
        }
        let device = Asker.device(identity.device)
        read(fresh(identity.user, for: identity), for: device, answer) { [self] queries in
            let current = try queries.credential(identity.user)
            // A device is a place of its own: strangers' tries don't keep its user from this.
            let place = "\(identity.device)"
            hash(for: device, answer) { [self] in
                let nowMs = seams.clock.wallMilliseconds()
                guard quotas.signIns.countTry(identity.user, from: place, nowMs: nowMs) else {
                    return refuse(answer, Self.tooManyTries)
                }
                guard let current, let given = request.currentPassword,
                    PasswordHash.verify(password: given, credential: current)
                else {
                    let error = ServiceError(
                        .permissionDenied, "currentPassword: does not match")
                    return refuse(answer, error)
                }
                quotas.signIns.forgive(identity.user, from: place)
                let credential = PasswordHash.credential(
                    password: password, salt: seams.random.bytes(PasswordHash.saltBytes),
                    cost: configuration.passwordCost)
                change(identity, request, credential: credential, answer: answer)
            }
            return nil
        } then: {
        }
    }

    private func change(
        _ identity: Identity, _ request: ProfileRequest, credential: [UInt8]?,
        answer: @escaping Answer<UserView>
    ) {
        let change = ProfileChange(
            displayName: request.displayName, avatar: request.avatar, credential: credential,
            isLastSeenVisible: request.isLastSeenVisible)
        let command = Command.updateProfile(user: identity.user, change: change)
        propose(command, orRefuse: answer) { [self] _ in
            read(.any, for: .device(identity.device), answer) { queries in
                guard let user = try queries.user(identity.user) else {
                    throw ServiceError(.notFound, "no such user")
                }
                return user
            }
        }
    }

    private var monotonicMs: Milliseconds { seams.clock.monotonicNanoseconds() / 1_000_000 }

    private func signedIn(_ user: UserID, _ device: DeviceID, answer: @escaping Answer<SignedIn>) {
        let expiresAtMs = seams.clock.wallMilliseconds() + configuration.limits.tokenMs
        let identity = Identity(user: user, device: device, expiresAtMs: expiresAtMs)
        // The device was just opened or checked here, so these rows have its user.
        read(.any, for: .device(device), answer) { [tokens] queries in
            guard let view = try queries.user(user) else {
                throw ServiceError(.notFound, "no such user")
            }
            return SignedIn(
                user: view, device: device, token: tokens.token(for: identity),
                expiresAtMs: expiresAtMs)
        }
    }

    private func objection(toName name: String, field: String) -> String? {
        let most = configuration.limits.nameBytes
        guard name.utf8.count <= most else { return "\(field): at most \(most) bytes" }
        return ShownName.objection(to: name, field: field)
    }

    private func deviceName(_ name: String) -> String {
        var short = ShownName.cleaned(name)
        while short.utf8.count > configuration.limits.nameBytes { short.removeLast() }
        return short
    }
}
