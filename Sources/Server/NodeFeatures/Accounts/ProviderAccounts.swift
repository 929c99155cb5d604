import Bytes
package import ChatEngine
package import ChatModel
package import NodeCore
package import Platform
import ShardStore

/// Accounts for which the organisation's OpenID Connect provider vouches. They are found by subject
/// alone: an equal name never opens somebody else's account.
package final class ProviderAccounts: Sendable {
    private let shards: Shards
    private let names: Names
    private let signIns: SignIns
    private let accounts: AccountChanges
    private let limits: Limits
    private let random: any RandomSource

    package init(
        shards: Shards, names: Names, signIns: SignIns, accounts: AccountChanges, limits: Limits,
        random: any RandomSource
    ) {
        self.shards = shards
        self.names = names
        self.signIns = signIns
        self.accounts = accounts
        self.limits = limits
        self.random = random
    }

    /// Signs a device in. The first time it makes the account, whatever the mode of registration.
    ///
    /// A sign-in without a refresh token leaves a stored grant alone if that `isUsable`: Google
    /// gives a token only at the first consent. `hasToken` says whether the account has one now.
    package func signIn(
        vouched request: ProviderSignIn, isUsable: @escaping @Sendable (Grant) -> Bool,
        answer: @escaping Answer<(session: SignedIn, hasToken: Bool)>
    ) {
        let subject = names.subject(request.subject)
        let device = DeviceID(hash: random.bytes(16))
        shards.read(.all, for: .node, orRefuse: answer) {
            [self] queries -> (UserID, [PeopleCommand]) in
            if let user = try queries.admission.user(of: subject),
                try !queries.account(user).isDeleted
            {
                return (user, [])
            }
            let name = try freeName(like: request.username, for: subject, queries)
            let shown = limits.shownName(request.displayName)
            let new = NewAccount(
                user: names.newUser(name), name: name, displayName: shown.isEmpty ? name : shown,
                credential: [], device: device, deviceName: "")
            var account = try queries.newAccount(invitedBy: nil)
            account.kind = .provider(subject)
            return (new.user, [.admit(new, account), .server(.bind(subject, to: new.user))])
        } then: { [self] (user, making) in
            shards.propose(inTurn: making.map(Command.people), orRefuse: answer) { [self] in
                let rest = making.isEmpty ? answer : afterChange(answer)
                open(device, of: user, for: request, isUsable, orRefuse: rest) { [self] hasToken in
                    accounts.doChores(of: user) { [self] _ in
                        signIns.issueToken(user, device) {
                            answer($0.map { ($0, hasToken) }.mapError(\.afterChange))
                        }
                    }
                }
            }
        }
    }

    /// To keep the stored grant, this opens the device first and reads the grant then, so that a
    /// sign-out in between leaves no device unchecked. Writing the grant back instead could undo
    /// the rotation of its token.
    private func open<Value>(
        _ device: DeviceID, of user: UserID, for request: ProviderSignIn,
        _ isUsable: @escaping @Sendable (Grant) -> Bool, orRefuse answer: @escaping Answer<Value>,
        then next: @escaping @Sendable (_ hasToken: Bool) -> Void
    ) {
        let name = limits.shownName(request.deviceName)
        let withGrant = Command.people(.account(user, .signIn(device, name: name, request.grant)))
        guard request.grant.token.isEmpty else {
            return shards.propose(withGrant, orRefuse: answer) { _ in next(true) }
        }
        shards.propose(.user(.openDevice(user: user, device: device, name: name)), orRefuse: answer)
        {
            [self] _ in
            shards.read(.any, for: .node, orRefuse: afterChange(answer)) {
                try $0.chores.grant(of: user).map(isUsable) == true
            } then: { [self] isKept in
                if isKept { return next(true) }
                shards.propose(withGrant, orRefuse: afterChange(answer)) { _ in next(false) }
            }
        }
    }

    /// The name, or the name with a number. One that an interrupted try has taken counts as free.
    private func freeName(like text: String, for subject: SubjectID, _ queries: Queries) throws
        -> String
    {
        let base = UserName.suggestion(from: text)
        for name in [base] + (2...20).map({ "\(base)\($0)" }) {
            guard let user = try names.users(name).first(where: { try queries.user($0) != nil })
            else { return name }
            let account = try queries.account(user)
            if account.kind == .provider(subject), !account.isDeleted { return name }
        }
        return base + "-" + Hex.encode(random.bytes(3))
    }

    /// The first grants that are due in each shard that this node leads, or `everywhere`. They may
    /// be outdated: ``claim(_:of:untilMs:answer:)`` finds out.
    package func dueGrants(
        everywhere: Bool = false, answer: @escaping Answer<[(user: UserID, grant: Grant)]>
    ) {
        let led = shards.map.owners(of: .accounts).sorted().filter {
            everywhere || shards.leads($0)
        }
        let nowMs = shards.wallMs
        shards.read(.any, for: .node, answer) { queries in
            try led.flatMap { try queries.chores.dueGrants(in: UInt16($0), nowMs: nowMs) }
        }
    }

    /// A few grants of every shard, whoever leads it: those that are due last before a time.
    package func latestGrants(
        before ms: Milliseconds, answer: @escaping Answer<[(user: UserID, grant: Grant)]>
    ) {
        let all = shards.map.owners(of: .accounts).sorted()
        shards.read(.any, for: .node, answer) { queries in
            try all.flatMap {
                try queries.chores.latestGrants(in: UInt16($0), before: ms, limit: 8)
            }
        }
    }

    /// Postpones a due grant, so that no other leader uses it meanwhile: providers take a refresh
    /// token that comes twice for a stolen one. Nil if somebody else has changed it first.
    package func claim(
        _ due: Grant, of user: UserID, untilMs: Milliseconds, answer: @escaping Answer<Grant?>
    ) {
        // The random part tells the claims of two nodes apart.
        let claimed = Grant(token: due.token, dueMs: untilMs + random.word() % 60_000)
        let change = AccountChange.renewGrant(claimed, dueMs: due.dueMs)
        shards.propose(.people(.account(user, change)), orRefuse: answer) { [self] _ in
            shards.read(.any, for: .node, answer) {
                try $0.chores.grant(of: user) == claimed ? claimed : nil
            }
        }
    }

    /// Replaces a grant, unless a sign-in has done so; nil signs the user out everywhere.
    ///
    /// - Parameter isRoutine: the sign-out says nothing against the account, which cannot be
    ///   checked at all. Its invitations then only rest until the next sign-in.
    package func renew(
        _ old: Grant, of user: UserID, by new: Grant?, isRoutine: Bool = false,
        answer: @escaping Answer<Void>
    ) {
        var commands = [Command.people(.account(user, .renewGrant(new, dueMs: old.dueMs)))]
        if new == nil, !isRoutine { commands = shards.signingOut(user, by: commands) }
        shards.propose(inTurn: commands, orRefuse: answer) { answer(.success(())) }
    }
}
