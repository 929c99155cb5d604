import ChatEngine
package import ChatModel
import Platform
import Secrets
package import Session
import ShardStore

/// What people change about their own accounts.
extension ChatNode {
    static let noUser = ServiceError(.notFound, "no such user")

    /// Changes the asker's profile. A new password needs the current one, and signs the other
    /// devices out.
    package func updateProfile(
        _ identity: Identity, _ request: ProfileRequest, answer: @escaping Answer<UserView>
    ) {
        if let objection = objection(toDisplayName: request.displayName ?? "")
            ?? request.password.flatMap(Names.objection(toPassword:))
        {
            return refuse(answer, ServiceError(.invalidArgument, objection))
        }
        if let avatar = request.avatar, !avatar.isEmpty, BlobID(avatar) == nil {
            return refuse(answer, ServiceError(.invalidArgument, "avatar: no blob id"))
        }
        let reachesOthers =
            request.displayName != nil || request.avatar != nil || request.writers != nil
        if reachesOthers, let refusal = messageRefusal(identity.user) {
            return refuse(answer, refusal)
        }
        if request.writers != nil, let refusal = quotas.work.refusal(of: .user(identity.user)) {
            return refuse(answer, refusal)
        }
        guard let password = request.password else {
            return change(identity, request, credential: nil, answer: answer)
        }
        check(request.currentPassword, "currentPassword", of: identity, orRefuse: answer) {
            [self] in
            change(identity, request, credential: credential(password), answer: answer)
        }
    }

    private func change(
        _ identity: Identity, _ request: ProfileRequest, credential: [UInt8]?,
        answer: @escaping Answer<UserView>
    ) {
        let user = identity.user
        let changes: [AccountChange?] = [
            credential.map { .setPassword(credential: $0, keeping: identity.device) },
            request.adders.map { .setAdders($0) }, request.writers.map { .setWriters($0) },
        ]
        let profile = ProfileChange(
            displayName: request.displayName, avatar: request.avatar,
            isLastSeenVisible: request.isLastSeenVisible)
        let commands = changes.compactMap(\.self).map { Command.people(.account(user, $0)) }
        let show: Answer<Void> = unlessRefused(answer) { [self] in
            read(.any, for: .device(identity.device), answer) { queries in
                guard let view = try queries.user(user) else { throw Self.noUser }
                return view
            }
        }
        let finish: Answer<Void> = unlessRefused(answer) { [self] in
            if request.writers == nil {
                show(.success(()))
            } else {
                doChores(of: user, answer: show)
            }
        }
        propose(inTurn: commands, orRefuse: answer) { [self] in
            propose(profile, of: identity, answer: finish)
        }
    }

    func deleteAccount(
        _ identity: Identity, password: String, erasesMessages: Bool, answer: @escaping Answer<Void>
    ) {
        let user = identity.user
        read(fresh(user, for: identity), for: .user(user), orRefuse: answer) { queries in
            // So that a server is not left without one by accident.
            if try queries.account(user).isOperator {
                throw ServiceError(
                    .conflict, "you are an operator: another operator must take that right first")
            }
        } then: { [self] in
            check(password, "password", of: identity, orRefuse: answer) { [self] in
                change(user, .delete(erasesMessages: erasesMessages), answer: answer)
            }
        }
    }

    /// Runs `next` on a hash lane if the password is the asker's, or if they have none.
    private func check<Value>(
        _ password: String?, _ field: String, of identity: Identity,
        orRefuse answer: @escaping Answer<Value>, _ next: @escaping @Sendable () -> Void
    ) {
        let (user, device) = (identity.user, Asker.device(identity.device))
        read(fresh(user, for: identity), for: device, orRefuse: answer) {
            try $0.credential(user) ?? []
        } then: { [self] credential in
            hash(for: device, answer) { [self] in
                // A device is a place of its own: strangers' tries don't keep its user from this.
                let (place, nowMs) = ("\(identity.device)", seams.clock.wallMilliseconds())
                guard quotas.signIns.countTry(user, from: place, nowMs: nowMs) else {
                    return refuse(answer, Self.tooManyTries)
                }
                if credential.isEmpty { return next() }
                guard PasswordHash.verify(password: password ?? "", credential: credential) else {
                    return refuse(
                        answer, ServiceError(.permissionDenied, "\(field): does not match"))
                }
                quotas.signIns.forgive(user, from: place)
                next()
            }
        }
    }

    /// Takes long: for hash lanes.
    func credential(_ password: String) -> [UInt8] {
        PasswordHash.credential(
            password: password, salt: seams.random.bytes(PasswordHash.saltBytes),
            cost: configuration.passwordCost)
    }

    func objection(toDisplayName name: String) -> String? {
        let most = configuration.limits.nameBytes
        guard name.utf8.count <= most else { return "displayName: at most \(most) bytes" }
        return ShownName.objection(to: name, field: "displayName")
    }
}
