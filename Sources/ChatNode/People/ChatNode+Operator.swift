import ChatEngine
package import ChatModel
import Platform
package import Session
import ShardStore

/// What operators do about people.
extension ChatNode {
    /// Answers the request of an operator's account, or of the operator's token (nil).
    package func operate(
        _ request: OperatorRequest, by identity: Identity?, answer: @escaping Answer<PeopleAnswer>
    ) {
        carryOut(for: identity, answer) { [self] in try plan(request, by: identity?.user, $0) }
    }

    private func plan(_ request: OperatorRequest, by asker: UserID?, _ queries: Queries) throws
        -> Plan
    {
        switch request {
        case .accounts(let listing): return .answer(.accounts(try queries.accounts(listing)))
        case .account(let name):
            return .answer(try Self.account(user(named: name, queries).id, queries))
        case .change(let name, let change):
            return try plan(change, of: try user(named: name, queries).id, by: asker)
        case .resetPassword(let name): return resetPassword(of: try user(named: name, queries))
        case .invite(let terms): return try invite(terms, by: asker, queries)
        case .invitations(let listing):
            let nowMs = seams.clock.wallMilliseconds()
            return .answer(.invitations(try queries.invitations(by: nil, listing, nowMs: nowMs)))
        case .revoke(let id): return try revoke(id, by: nil, queries)
        case .reports(let listing): return .answer(.reports(try queries.reports(listing)))
        case .closeReport(let id): return .change([.server(.closeReport(id))])
        case .handOver(let name):
            return try handOver(user(named: name, queries).id, by: asker, queries)
        case .retention(let policy):
            return .change(policy.map { [.server(.setRetention($0))] } ?? []) {
                .retention(try $0.retentionPolicy(), exempt: try $0.exemptConversations())
            }
        case .exempt(let conversation, let isExempt):
            return .run { [self] answer in
                propose(.retention(conversation, .exempt(isExempt)), orRefuse: answer) { _ in
                    answer(.success(.done))
                }
            }
        case .settings(let changes): return try plan(changes, by: asker, queries)
        }
    }

    /// The account of a name or an id, also a deleted one: its messages can still be erased.
    func user(named name: String, _ queries: Queries) throws -> UserView {
        let ids = UserID(name).map { [$0] } ?? names.users(String(name.trimmingPrefix("@")))
        guard let user = try ids.compactMap({ try queries.user($0) }).first else {
            throw ServiceError(.notFound, "no account has this user name")
        }
        return user
    }

    private func plan(_ change: AccountChange, of user: UserID, by asker: UserID?) throws -> Plan {
        switch change {
        case .delete, .setDisabled(true), .setOperator(false):
            if user == asker {
                throw ServiceError(.conflict, "you would lock yourself out: ask another operator")
            }
        default: break
        }
        return .run { [self] answer in
            let show: Answer<Void> = unlessRefused(answer) { [self] in
                if case .delete = change { return answer(.success(.done)) }
                read(.any, for: .node, answer) { try Self.account(user, $0) }
            }
            self.change(user, change, answer: show)
        }
    }

    private func resetPassword(of user: UserView) -> Plan {
        .run { [self] answer in
            hash(for: .node, answer) { [self] in
                let password = newPassword()
                change(user.id, .setPassword(credential: credential(password), keeping: nil)) {
                    answer($0.map { .password(username: user.username, password) })
                }
            }
        }
    }

    /// 80 random bits that can be read out and typed on a phone.
    package func newPassword() -> String {
        let alphabet = Array("abcdefghijkmnpqrstuvwxyz23456789")
        let groups = (0..<4).map { _ in String(seams.random.bytes(4).map { alphabet[Int($0 % 32)] })
        }
        return groups.joined(separator: "-")
    }

    private func plan(_ changes: [ServerChange], by asker: UserID?, _ queries: Queries) throws
        -> Plan
    {
        var closed: [ConversationID] = []
        for case .setDefaultGroup(let group, true) in changes {
            guard try queries.group(group, asker: nil) != nil else {
                throw ServiceError(.notFound, "addGroup: no such open group; its owner can open it")
            }
            // They are not shown, and must not use up the room.
            closed = try queries.defaultGroups().filter { try queries.group($0, asker: nil) == nil }
        }
        let all = closed.map { ServerChange.setDefaultGroup($0, false) } + changes
        return .change(all.map(PeopleCommand.server)) { queries in
            let groups = try queries.defaultGroups().compactMap {
                try queries.group($0, asker: asker)
            }
            return .settings(
                membersMayInvite: try queries.membersMayInvite(), defaultGroups: groups)
        }
    }
}
