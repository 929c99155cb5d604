import ChatEngine
package import ChatModel
import Platform
import Secrets
package import Session
import ShardStore

/// Signing in and out. Passwords are hashed on lanes of their own.
extension ChatNode {
    private static let noMatch = ServiceError(
        .unauthenticated, "user name and password do not match")
    static let tooManyTries = ServiceError(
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
                guard isGood, credential != nil else { return refuse(answer, Self.noMatch) }
                quotas.signIns.forgive(name, from: network)
                let device = DeviceID(hash: seams.random.bytes(16))
                let command = Command.openDevice(
                    user: user, device: device, name: shownName(request.deviceName))
                propose(command, orRefuse: answer) { [self] _ in
                    confirm(credential, of: user, device, answer: answer)
                }
            }
            return nil
        } then: {
        }
    }

    /// A password that was replaced while it was being checked lets nobody in.
    private func confirm(
        _ credential: [UInt8]?, of user: UserID, _ device: DeviceID,
        answer: @escaping Answer<SignedIn>
    ) {
        read(.any, for: .device(device), orRefuse: answer) {
            try $0.credential(user) == credential
        } then: { [self] isSame in
            if isSame { return signedIn(user, device, answer: answer) }
            propose(.revokeDevice(user: user, device: device)) { _ in answer(.failure(Self.noMatch))
            }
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
                // A socket has a close code for it.
                if scope == nil, try !queries.isActive(identity.user) {
                    throw ServiceError.accountClosed
                }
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

    func signedIn(_ user: UserID, _ device: DeviceID, answer: @escaping Answer<SignedIn>) {
        let latestMs = seams.clock.wallMilliseconds() + configuration.limits.tokenMs
        // The device was just opened or checked here, so these rows have its user.
        read(.any, for: .device(device), answer) { [tokens] queries in
            guard let view = try queries.user(user) else { throw Self.noUser }
            let expiresAtMs = min(latestMs, try queries.account(user).guestUntilMs ?? .max)
            let identity = Identity(user: user, device: device, expiresAtMs: expiresAtMs)
            return SignedIn(
                user: view, device: device, token: tokens.token(for: identity),
                expiresAtMs: expiresAtMs)
        }
    }

    /// A name that a program chose, made fit instead of refused.
    func shownName(_ name: String) -> String {
        var short = ShownName.cleaned(name)
        while short.utf8.count > configuration.limits.nameBytes { short.removeLast() }
        return short
    }
}
