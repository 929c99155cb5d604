import Bytes
package import ChatEngine
package import ChatModel
package import NodeCore
package import Platform
import Routing
import Session
import WireProtocol

/// Makes new accounts and guests, and checks the invitations that let them in.
package final class Registrations: Feature {
    private static let notInvited = ServiceError.invitationOver.with(code: .permissionDenied)

    private let shards: Shards
    private let names: Names
    private let passwords: Passwords
    private let signIns: SignIns
    private let accounts: AccountChanges
    private let tries: SignInLimits
    private let rules: RulesInForce
    private let random: any RandomSource

    package init(
        shards: Shards, names: Names, passwords: Passwords, signIns: SignIns,
        accounts: AccountChanges, tries: SignInLimits, rules: RulesInForce, random: any RandomSource
    ) {
        self.shards = shards
        self.names = names
        self.passwords = passwords
        self.signIns = signIns
        self.accounts = accounts
        self.tries = tries
        self.rules = rules
        self.random = random
    }

    private var limits: Limits { rules.facts.limits }

    /// Handles the calls of ``SignInCalls`` that are about new accounts.
    package func addRoutes(to routes: inout FeatureRoutes) {
        routes.table.on(SignInCalls.createAccount) { [self] in register($0.input, answer: $1) }
        routes.table.on(SignInCalls.createGuest) { [self] in register($0.input, answer: $1) }
        routes.table.on(SignInCalls.getRegistration) { [self] in
            state(from: $0.request?.network, answer: $1)
        }
        routes.table.on(SignInCalls.checkUsername) { [self] in checkName(of: $0.input, answer: $1) }
    }

    /// Makes an account and signs its first device in.
    package func register(_ request: Registration, answer: @escaping Answer<SignedIn>) {
        let name =
            request.isGuest
            ? "guest-" + Hex.encode(random.bytes(6)) : UserName.fold(request.username)
        if let refusal = refusal(of: request, name) { return shards.refuse(answer, refusal) }
        let user = names.newUser(name)
        let stranger = Asker.network(request.network)
        shards.read(.all, for: stranger, orRefuse: answer) {
            [self] queries -> (Account, Invitation?) in
            let invitation = try vet(request, name, queries)
            return (try queries.newAccount(invitedBy: invitation), invitation)
        } then: { [self] (account, invitation) in
            passwords.onHashLane(for: stranger, orRefuse: answer) { [self] in
                if let imported = invitation?.terms.account {
                    return takeOver(imported, request, joining: account.admissions, answer: answer)
                }
                let displayName = request.displayName ?? ""
                let new = NewAccount(
                    user: user, name: name,
                    displayName: displayName.allSatisfy(\.isWhitespace) ? name : displayName,
                    credential: request.isGuest ? [] : passwords.credential(request.password),
                    device: DeviceID(hash: random.bytes(16)),
                    deviceName: limits.shownName(request.deviceName))
                let use = invitation.map {
                    Command.people(.server(.useInvitation($0.id, by: user)))
                }
                let make: Command =
                    account == Account()
                    ? .user(.createAccount(new)) : .people(.admit(new, account))
                // Somebody else may have taken the last use since it was read.
                let refused: Answer<SignedIn> = { result in
                    answer(result.mapError { $0 == .invitationOver ? Self.notInvited : $0 })
                }
                shards.propose(inTurn: [use, make].compactMap(\.self), orRefuse: refused) {
                    [self] in
                    welcome(new, account, answer: afterChange(answer))
                }
            }
        }
    }

    /// A node that is still catching up may lack the accounts, so it does not call itself empty.
    /// The answer needs no majority. An operator has no network.
    package func state(from network: String?, answer: @escaping Answer<RegistrationState>) {
        shards.read(.any, for: network.map(Asker.network) ?? .node, answer) { [shards] queries in
            var state = RegistrationState()
            state.isEmpty = try shards.isCaughtUp && !queries.hasAccounts()
            state.needsInvitation = try queries.admission.needsInvitation()
            return state
        }
    }

    /// Refuses as ``register(_:answer:)`` would for the invitation or the user name.
    private func checkName(of request: Registration, answer: @escaping Answer<Void>) {
        let name = UserName.fold(request.username)
        shards.read(.all, for: .network(request.network), answer) { [self] in
            _ = try vet(request, name, $0)
        }
    }

    private func vet(_ request: Registration, _ name: String, _ queries: Queries) throws
        -> Invitation?
    {
        // First the invitation: strangers must not learn which names are taken.
        let invitation = try invitation(of: request, names.newUser(name), queries)
        if invitation?.terms.account != nil { return invitation }
        if let objection = UserName.objection(to: name) { throw objection }
        if try names.users(name).contains(where: { try queries.user($0) != nil }) {
            throw ServiceError(.conflict, field: "username", "\(name) is taken")
        }
        return invitation
    }

    private func refusal(of request: Registration, _ name: String) -> ServiceError? {
        // With an invitation, it is not known yet whether the name counts.
        if let objection = (request.invite == nil ? UserName.objection(to: name) : nil)
            ?? (request.isGuest ? nil : Names.objection(toPassword: request.password))
            ?? limits.objection(toDisplayName: request.displayName ?? "")
        {
            return objection
        }
        let nowMs = shards.wallMs
        return tries.countAccount(from: request.network, nowMs: nowMs).map {
            ServiceError(
                .rateLimited, "too many new accounts from this network; wait a little",
                retryAfterMs: $0)
        }
    }

    /// The invitation that lets somebody in; nil if they need none. Throws if they stay out.
    private func invitation(
        of request: Registration, _ user: UserID, _ queries: Queries
    ) throws -> Invitation? {
        func denied(_ detail: String) -> ServiceError { ServiceError(.permissionDenied, detail) }
        // The read barrier may have brought a stricter mode from another node.
        let mode =
            request.isByOperator ? .open : request.mode.stricter(rules.strictest.registration)
        // People paste the whole link, too.
        let code = (request.invite ?? "").filter { !$0.isWhitespace }.suffix(36)
        let found = try InvitationID(code).flatMap {
            try queries.admission.validInvitation($0, for: user, nowMs: shards.wallMs)
        }
        guard let invitation = found?.invitation else {
            let isOpen = try request.isByOperator || !queries.admission.needsInvitation()
            if mode == .open, isOpen, !request.isGuest { return nil }
            if !code.isEmpty { throw Self.notInvited }
            throw denied("registration is closed here: ask the operator for an invitation")
        }
        guard request.isGuest == (invitation.terms.guestUntilMs != nil) else {
            throw denied("this invitation is \(request.isGuest ? "not" : "only") for guests")
        }
        if mode == .closed, let maker = invitation.maker,
            try !queries.account(maker).isOperator
        {
            throw denied("registration is closed here: only an operator's invitation lets you in")
        }
        return invitation
    }

    /// Gives an imported account its password, which ends its invitations.
    private func takeOver(
        _ user: UserID, _ request: Registration, joining admissions: [Admission],
        answer: @escaping Answer<SignedIn>
    ) {
        let device = DeviceID(hash: random.bytes(16))
        let name = request.displayName.flatMap { $0.allSatisfy(\.isWhitespace) ? nil : $0 }
        let commands: [Command] = [
            .people(.account(user, .takeOver(credential: passwords.credential(request.password)))),
            .user(
                .openDevice(
                    user: user, device: device, name: limits.shownName(request.deviceName))),
            .user(.updateProfile(user: user, change: ProfileChange(displayName: name))),
        ]
        shards.propose(inTurn: commands, orRefuse: answer) { [self] in
            let joined: Answer<Void> = { [self] _ in
                signIns.issueToken(user, device, answer: afterChange(answer))
            }
            let joins = admissions.map { Command.people(.join(user, $0, isGuest: false)) }
            shards.propose(together: joins, orRefuse: joined) { _ in joined(.success(())) }
        }
    }

    /// The account exists, so it is signed in even if joining its groups has to wait.
    private func welcome(_ new: NewAccount, _ account: Account, answer: @escaping Answer<SignedIn>)
    {
        if account.admissions.isEmpty {
            return signIns.issueToken(new.user, new.device, answer: answer)
        }
        accounts.doChores(of: new.user) { [self] _ in
            signIns.issueToken(new.user, new.device, answer: answer)
        }
    }
}
