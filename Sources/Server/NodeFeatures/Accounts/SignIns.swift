package import ChatEngine
package import ChatModel
package import NodeCore
package import Platform
import Routing
package import Session
import ShardStore
import WireProtocol

/// Signs devices in and out, and checks their tokens and tickets.
package final class SignIns: Authenticator, Feature {
    private static let noMatch = ServiceError(
        .unauthenticated, "user name and password do not match")
    private static let notGood = ServiceError(
        .unauthenticated, "the token or ticket is not or no longer good")

    private let shards: Shards
    private let names: Names
    private let passwords: Passwords
    private let tries: SignInLimits
    private let rules: RulesInForce
    private let random: any RandomSource
    private let tickets = Tickets()

    package init(
        shards: Shards, names: Names, passwords: Passwords, tries: SignInLimits,
        rules: RulesInForce, random: any RandomSource
    ) {
        self.shards = shards
        self.names = names
        self.passwords = passwords
        self.tries = tries
        self.rules = rules
        self.random = random
    }

    private var limits: Limits { rules.facts.limits }

    /// Handles the calls of ``SignInCalls`` that are about sessions and devices.
    package func addRoutes(to routes: inout FeatureRoutes) {
        routes.table.on(SignInCalls.createSession) { [self] in signIn($0.input, answer: $1) }
        routes.table.on(SignInCalls.refreshSession) { [self] in
            refresh($0.identity, token: $0.request?.token ?? "", answer: $1)
        }
        routes.table.on(SignInCalls.deleteSession) { [self] in
            signOut($0.identity, device: $0.identity.device, answer: $1)
        }
        routes.table.on(SignInCalls.deleteDevice) { [self] in
            signOut($0.identity, device: $0.input, answer: $1)
        }
        routes.table.on(SignInCalls.listDevices) { [self] in devices($0.identity, answer: $1) }
        routes.table.on(SignInCalls.createTicket) { [self] in issueTicket($0.identity, answer: $1) }
    }

    /// Checks a password, and a code if the account has a second factor, and signs a new device in.
    package func signIn(_ request: SignInRequest, answer: @escaping Answer<SignedIn>) {
        let known = names.users(request.username)
        let name = names.newUser(request.username)
        let network = request.network
        guard tries.mayTry(name, from: network, nowMs: shards.wallMs) else {
            return shards.refuse(answer, .tooManyTries)
        }
        shards.read(shards.fresh(known), for: .network(network), orRefuse: answer) {
            queries -> (UserID, [UInt8]?, SecondFactorSecret?) in
            let user = try known.first { try queries.user($0) != nil } ?? name
            return (user, try queries.credential(user), try queries.secondFactor.secret(of: user))
        } then: { [self] user, credential, secret in
            passwords.onHashLane(for: .network(network), orRefuse: answer) { [self] in
                // The try counts before the check, so that tries that wait together count singly.
                guard tries.countTry(name, from: network, nowMs: shards.wallMs) else {
                    return shards.refuse(answer, .tooManyTries)
                }
                guard passwords.matches(request.password, credential) else {
                    return shards.refuse(answer, Self.noMatch)
                }
                tries.forgive(name, from: network)
                if secret?.isLost == true { return shards.refuse(answer, .secondFactorIsLost) }
                let device = DeviceID(hash: random.bytes(16))
                guard let command = command(for: request, of: user, device, secret) else {
                    return shards.refuse(answer, .codeIsMissing)
                }
                shards.propose(command, orRefuse: answer) { [self] _ in
                    confirm(credential, of: user, device, answer: answer)
                }
            }
        }
    }

    /// The command that adds the device; nil if a code is needed and missing.
    private func command(
        for request: SignInRequest, of user: UserID, _ device: DeviceID,
        _ secret: SecondFactorSecret?
    ) -> Command? {
        let name = limits.shownName(request.deviceName)
        guard let secret else { return .user(.openDevice(user: user, device: device, name: name)) }
        let code = TypedCode(request.code ?? "")
        if code.isEmpty { return nil }
        let proof = code.proof(under: secret, nowMs: shards.wallMs)
        return .people(.secondFactor(user, .signIn(proof, device, name: name)))
    }

    /// A password that was replaced while it was being checked lets nobody in.
    private func confirm(
        _ credential: [UInt8]?, of user: UserID, _ device: DeviceID,
        answer: @escaping Answer<SignedIn>
    ) {
        shards.read(.any, for: .device(device), orRefuse: afterChange(answer)) {
            try $0.credential(user) == credential
        } then: { [self] isSame in
            if isSame { return issueToken(user, device, answer: afterChange(answer)) }
            // The device is taken back, and nobody has learnt its token.
            shards.propose(.user(.revokeDevice(user: user, device: device))) { _ in
                answer(.failure(Self.noMatch))
            }
        }
    }

    /// A new token for the device of one that was just authenticated. It has the same secret, so
    /// the old token lasts until it expires. A token without a secret is exchanged for one with.
    package func refresh(_ identity: Identity, token: String, answer: @escaping Answer<SignedIn>) {
        if identity.isProgram { return shards.refuse(answer, .onlyPeople) }
        // A key that comes from now on must end the new token as it ends the old one.
        let tokens = Tokens(key: shards.key.present)
        guard let claim = tokens.claim(of: token, nowMs: shards.wallMs) else {
            return shards.refuse(answer, Self.notGood)
        }
        guard let secret = claim.secret else {
            return issueToken(identity.user, identity.device, under: tokens, answer: answer)
        }
        seal(secret, identity.user, identity.device, under: tokens, answer: answer)
    }

    /// Signs a device of the asker out for good; answers once its token is refused.
    package func signOut(
        _ identity: Identity, device: DeviceID, answer: @escaping Answer<Void>
    ) {
        if identity.isProgram { return shards.refuse(answer, .onlyPeople) }
        var commands = [Command.user(.revokeDevice(user: identity.user, device: device))]
        if device != identity.device { commands = shards.signingOut(identity.user, by: commands) }
        shards.propose(inTurn: commands, orRefuse: answer) { answer(.success(())) }
    }

    /// The asker's signed-in devices.
    package func devices(_ identity: Identity, answer: @escaping Answer<[DeviceView]>) {
        if identity.isProgram { return shards.refuse(answer, .onlyPeople) }
        shards.read(
            shards.fresh(identity.user, for: identity), for: .device(identity.device), answer
        ) {
            queries in
            try queries.devices(identity.user)
        }
    }

    /// A ticket for one socket within a minute.
    package func issueTicket(_ identity: Identity, answer: @escaping Answer<Ticket>) {
        let ticket = tickets.issue(
            identity, random: random.bytes(18), nowMs: shards.monotonicMs,
            wallMs: shards.wallMs, lifeMs: limits.ticketMs)
        guard let ticket else { return shards.refuse(answer, .overloaded) }
        shards.later { answer(.success(ticket)) }
    }

    /// Whose token or ticket it is, when it is good and its device was not signed out.
    package func authenticate(
        _ proof: AuthProof, reading scope: ReadScope?, answer: @escaping Answer<Identity>
    ) {
        authenticate(proof, reading: scope, isForSetUp: false, answer: answer)
    }

    /// The same for an account that may still lack a required second factor.
    package func authenticateForSetUp(token: String, answer: @escaping Answer<Identity>) {
        authenticate(.token(token), reading: .slots([]), isForSetUp: true, answer: answer)
    }

    /// The same for a thread that must not wait. A single node may answer inline.
    func authenticateBriefly(token: String, answer: @escaping Answer<Identity>) {
        authenticate(
            .token(token), reading: .slots([]), isForSetUp: false, isBrief: true, answer: answer)
    }

    /// Whether the asker's account has an operator's rights.
    package func isOperator(_ identity: Identity, answer: @escaping Answer<Bool>) {
        shards.read(.all, by: identity, answer) { try $0.account(identity.user).isOperator }
    }

    private func authenticate(
        _ proof: AuthProof, reading scope: ReadScope?, isForSetUp: Bool, isBrief: Bool = false,
        answer: @escaping Answer<Identity>
    ) {
        // With an outdated key, a node would take tokens that have ended and refuse new ones.
        shards.confirm(.of([])) { [self] error in
            if let error { return shards.refuse(answer, error) }
            let (key, nowMs) = (shards.key.present, shards.wallMs)
            var (identity, device): (Identity?, DeviceProof) = (nil, .none)
            switch proof {
            case .ticket(let ticket): identity = tickets.use(ticket, nowMs: shards.monotonicMs)
            case .token(let token):
                let tokens = Tokens(key: key)
                if let claim = tokens.claim(of: token, nowMs: nowMs) {
                    (identity, device) = (claim.identity, .hash(claim.secret.map(tokens.hash)))
                } else if let secret = ProgramSecret(token: token) {
                    identity = Identity(program: secret.user, device: secret.device, nowMs: nowMs)
                    identity?.key = key.generation
                }
            }
            guard let identity, identity.key == key.generation else {
                return shards.refuse(answer, Self.notGood)
            }
            check(
                identity, device, reading: scope, isForSetUp: isForSetUp, isBrief: isBrief,
                answer: answer)
        }
    }

    /// What a device's row must agree to, beyond being there.
    private enum DeviceProof {
        /// A ticket was proven when it was issued, and a bot's device is the hash of its token.
        case none
        /// That of a token's secret, or nil for a token that has none.
        case hash([UInt8]?)
    }

    /// Only the rows can tell whether a claim holds.
    private func check(
        _ identity: Identity, _ proof: DeviceProof, reading scope: ReadScope?, isForSetUp: Bool,
        isBrief: Bool, answer: @escaping Answer<Identity>
    ) {
        let nowMs = shards.wallMs
        // A device that was signed out on any node is out on all of them at once.
        let freshness: Freshness =
            switch scope {
            case nil: shards.fresh(identity.user)
            case .slots(let slots): shards.fresh(.slots(slots + [identity.user.slot]))
            case .all: .all
            }
        let asker = identity.isProgram ? Asker.unproven : .device(identity.device)
        let checked: Answer<Bool> = unlessRefused(answer) { [self] isNews in
            if isNews { noteUse(of: identity) }
            var identity = identity
            identity.confirmed = scope
            answer(.success(identity))
        }
        let query: @Sendable (Queries) throws -> Bool = { queries in
            let isNews = try queries.isUseNews(identity.user, identity.device, nowMs: nowMs)
            if identity.isProgram,
                try isNews == nil || queries.programs.botSettings(identity.user) == nil
            {
                throw ServiceError(.unauthenticated, "this is no bot's token, or it was replaced")
            }
            guard let isNews else {
                // A socket has a close code for it.
                if scope == nil, try !queries.isActive(identity.user) {
                    throw ServiceError.accountClosed
                }
                throw ServiceError.signedOut
            }
            if case .hash(let hash) = proof,
                try !queries.takes(hash, identity.user, identity.device)
            {
                throw Self.notGood
            }
            if !isForSetUp, try queries.secondFactor.isMissing(for: identity.user) {
                // On a socket, a denied permission would say that the account is closed.
                let refusal = ServiceError.secondFactorIsRequired
                throw scope == nil ? refusal.with(code: .unauthenticated) : refusal
            }
            return isNews
        }
        guard isBrief else { return shards.read(freshness, for: asker, checked, query) }
        shards.readBriefly(freshness, for: asker, checked, query)
    }

    /// Notes that a device is in use, so that a user with too many devices loses the one that was
    /// idle for longest. If the command fails, the next request tries again.
    private func noteUse(of identity: Identity) {
        shards.propose(.user(.useDevice(user: identity.user, device: identity.device))) { _ in }
    }

    /// Answers with a token for a device that was just opened on this node.
    func issueToken(_ user: UserID, _ device: DeviceID, answer: @escaping Answer<SignedIn>) {
        shards.confirm(.of([])) { [self] error in
            if let error { return shards.refuse(answer, error) }
            issueToken(user, device, under: Tokens(key: shards.key.present), answer: answer)
        }
    }

    /// The token has a secret as soon as the device's shard can store its hash.
    private func issueToken(
        _ user: UserID, _ device: DeviceID, under tokens: Tokens, answer: @escaping Answer<SignedIn>
    ) {
        guard shards.level.keepsDeviceSecrets else {
            return seal(nil, user, device, under: tokens, answer: answer)
        }
        let secret = random.bytes(Tokens.secretBytes)
        let refused: Answer<SignedIn> = { [self] result in
            // This node may see all nodes upgraded a moment before the shard's leader does.
            guard case .failure(.olderNodes) = result else { return answer(result) }
            seal(nil, user, device, under: tokens, answer: answer)
        }
        let hash = tokens.hash(of: secret)
        shards.propose(
            .user(.addDeviceSecret(user: user, device: device, hash: hash)), orRefuse: refused
        ) {
            [self] _ in seal(secret, user, device, under: tokens, answer: answer)
        }
    }

    private func seal(
        _ secret: [UInt8]?, _ user: UserID, _ device: DeviceID, under tokens: Tokens,
        answer: @escaping Answer<SignedIn>
    ) {
        let latestMs = shards.wallMs + limits.tokenMs
        shards.read(.any, for: .device(device), answer) { queries in
            guard let view = try queries.user(user) else { throw ServiceError.noUser }
            let expiresAtMs = min(latestMs, try queries.account(user).guestUntilMs ?? .max)
            let identity = Identity(user: user, device: device, expiresAtMs: expiresAtMs)
            var signedIn = SignedIn(
                user: view, device: device, token: tokens.token(for: identity, secret: secret),
                expiresAtMs: expiresAtMs)
            signedIn.needsSecondFactor = try queries.secondFactor.isMissing(for: user)
            return signedIn
        }
    }
}
