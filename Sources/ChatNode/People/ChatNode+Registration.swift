import Bytes
import ChatEngine
package import ChatModel
import Platform
import ShardStore

/// New accounts and guests, and the invitations that let them in.
extension ChatNode {
    private static let notInvited = ServiceError(
        .permissionDenied, ServiceError.invitationOver.detail)

    /// Makes an account and signs its first device in.
    package func register(_ request: Registration, answer: @escaping Answer<SignedIn>) {
        let name =
            request.isGuest
            ? "guest-" + Hex.encode(seams.random.bytes(6)) : UserName.fold(request.username)
        if let refusal = refusal(of: request, name) { return refuse(answer, refusal) }
        let user = names.newUser(name)
        let stranger = Asker.network(request.network)
        read(.all, for: stranger, orRefuse: answer) { [self] queries -> (Account, Invitation?) in
            let invitation = try vet(request, name, queries)
            return (try newAccount(invitation, queries), invitation)
        } then: { [self] (account, invitation) in
            hash(for: stranger, answer) { [self] in
                if let imported = invitation?.terms.account {
                    return takeOver(imported, request, joining: account.admissions, answer: answer)
                }
                let displayName = request.displayName ?? ""
                let new = NewAccount(
                    user: user, name: name,
                    displayName: displayName.allSatisfy(\.isWhitespace) ? name : displayName,
                    credential: request.isGuest ? [] : credential(request.password),
                    device: DeviceID(hash: seams.random.bytes(16)),
                    deviceName: shownName(request.deviceName))
                let use = invitation.map {
                    Command.people(.server(.useInvitation($0.id, by: user)))
                }
                let make: Command =
                    account == Account() ? .createAccount(new) : .people(.admit(new, account))
                // Somebody else may have taken the last use since it was read.
                let refused: Answer<SignedIn> = { result in
                    answer(result.mapError { $0 == .invitationOver ? Self.notInvited : $0 })
                }
                propose(inTurn: [use, make].compactMap(\.self), orRefuse: refused) { [self] in
                    welcome(new, account, answer: answer)
                }
            }
        }
    }

    /// Refuses as ``register(_:answer:)`` would for the invitation or the user name.
    package func checkName(of request: Registration, answer: @escaping Answer<Void>) {
        let name = UserName.fold(request.username)
        read(.all, for: .network(request.network), answer) { [self] in
            _ = try vet(request, name, $0)
        }
    }

    private func vet(_ request: Registration, _ name: String, _ queries: Queries) throws
        -> Invitation?
    {
        // First the invitation: strangers must not learn which names are taken.
        let invitation = try invitation(of: request, names.newUser(name), queries)
        if invitation?.terms.account != nil { return invitation }
        if let objection = UserName.objection(to: name) {
            throw ServiceError(.invalidArgument, objection)
        }
        if try names.users(name).contains(where: { try queries.user($0) != nil }) {
            throw ServiceError(.conflict, "username: \(name) is taken")
        }
        return invitation
    }

    private func refusal(of request: Registration, _ name: String) -> ServiceError? {
        // With an invitation, it is not known yet whether the name counts.
        if let objection = (request.invite == nil ? UserName.objection(to: name) : nil)
            ?? (request.isGuest ? nil : Names.objection(toPassword: request.password))
            ?? objection(toDisplayName: request.displayName ?? "")
        {
            return ServiceError(.invalidArgument, objection)
        }
        let nowMs = seams.clock.wallMilliseconds()
        return quotas.signIns.countAccount(from: request.network, nowMs: nowMs).map {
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
        // People paste the whole link, too.
        let code = (request.invite ?? "").filter { !$0.isWhitespace }.suffix(36)
        let found = try InvitationID(code).flatMap {
            try queries.validInvitation($0, for: user, nowMs: seams.clock.wallMilliseconds())
        }
        guard let invitation = found?.invitation else {
            if request.mode == .open, !request.isGuest { return nil }
            if !code.isEmpty { throw Self.notInvited }
            throw denied("registration is closed here: ask the operator for an invitation")
        }
        guard request.isGuest == (invitation.terms.guestUntilMs != nil) else {
            throw denied("this invitation is \(request.isGuest ? "not" : "only") for guests")
        }
        if request.mode == .closed, let maker = invitation.maker,
            try !queries.account(maker).isOperator
        {
            throw denied("registration is closed here: only an operator's invitation lets you in")
        }
        return invitation
    }

    /// What a new account begins with.
    func newAccount(_ invitation: Invitation?, _ queries: Queries) throws -> Account {
        var account = Account()
        account.isOperator = invitation?.terms.isFirstAccount ?? false
        if let admission = invitation?.admission {
            account.admissions = [admission]
            if let untilMs = invitation?.terms.guestUntilMs {
                account.kind = .guest(admission.conversation, untilMs: untilMs)
                return account
            }
        }
        account.admissions += try queries.defaultGroups().map { Admission($0, .openGroup) }
        return account
    }

    /// Gives an imported account its password, which ends its invitations.
    private func takeOver(
        _ user: UserID, _ request: Registration, joining admissions: [Admission],
        answer: @escaping Answer<SignedIn>
    ) {
        let device = DeviceID(hash: seams.random.bytes(16))
        let name = request.displayName.flatMap { $0.allSatisfy(\.isWhitespace) ? nil : $0 }
        let commands: [Command] = [
            .people(.account(user, .takeOver(credential: credential(request.password)))),
            .openDevice(user: user, device: device, name: shownName(request.deviceName)),
            .updateProfile(user: user, change: ProfileChange(displayName: name)),
        ]
        propose(inTurn: commands, orRefuse: answer) { [self] in
            let joined: Answer<Void> = { [self] _ in signedIn(user, device, answer: answer) }
            let joins = admissions.map { Command.people(.join(user, $0, isGuest: false)) }
            propose(together: joins, orRefuse: joined) { _ in joined(.success(())) }
        }
    }

    /// The account exists, so it is signed in even if joining its groups has to wait.
    private func welcome(_ new: NewAccount, _ account: Account, answer: @escaping Answer<SignedIn>)
    {
        if account.admissions.isEmpty { return signedIn(new.user, new.device, answer: answer) }
        doChores(of: new.user) { [self] _ in signedIn(new.user, new.device, answer: answer) }
    }
}
