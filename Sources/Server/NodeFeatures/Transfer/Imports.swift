package import ChatEngine
package import ChatModel
package import NodeCore
package import Platform
import Routing
import Session
import WireProtocol

/// The node's side of `magpie import`. Every request can be repeated.
package final class Imports: Feature {
    private let shards: Shards
    private let names: Names
    private let attachments: Attachments
    private let plans: PlanRunner
    private let invitations: Invitations
    private let limits: Limits
    private let random: any RandomSource

    package init(
        shards: Shards, names: Names, attachments: Attachments, plans: PlanRunner,
        invitations: Invitations, limits: Limits, random: any RandomSource
    ) {
        self.shards = shards
        self.names = names
        self.attachments = attachments
        self.plans = plans
        self.invitations = invitations
        self.limits = limits
        self.random = random
    }

    /// Handles the batches of an import.
    package func addRoutes(to routes: inout FeatureRoutes) {
        routes.table.on(TransferCalls.importBatch) { [self] in importBatch($0.input, answer: $1) }
    }

    private func importBatch(_ request: ImportRequest, answer: @escaping Answer<ImportAnswer>) {
        switch request {
        case .person(let key, let name, let wish, let account, let isGuest):
            findPerson(names.imported("person", key), name, wish, account, isGuest: isGuest, answer)
        case .conversation(let key, let conversation): open(key, conversation, answer)
        case .lacking(let conversation, let cids):
            shards.read(shards.fresh(conversation), for: .node, answer) { queries in
                try queries.prefetch(in: conversation, cids) {
                    try queries.imports.imported($0, into: conversation)
                }
                return .lacking(
                    try cids.filter { try queries.imports.imported($0, into: conversation) == nil })
            }
        case .messages(let conversation, let messages): append(messages, to: conversation, answer)
        case .markRead(let conversation, let members, let first, let last):
            let done: Answer<Void> = { answer($0.map { .done }) }
            shards.read(shards.fresh(conversation), for: .node, orRefuse: answer) {
                try $0.imports.marks(of: members, pastImported: (first, last), in: conversation)
            } then: { [self] marks in
                shards.propose(together: marks, orRefuse: done) { _ in done(.success(())) }
            }
        case .usernames(let keys):
            shards.read(.all, for: .node, answer) { [self] queries in
                .usernames(try keys.map { try account(of: $0, queries)?.username })
            }
        case .traces(let question):
            shards.read(.all, for: .node, answer) { [self] queries in
                let id = try conversation(of: question, queries)
                return .traces(try id.flatMap { try queries.imports.traces(of: question, in: $0) })
            }
        case .dismiss(let group, let users, let heirs, let sparesAdded):
            shards.read(shards.fresh(group), for: .node, orRefuse: answer) {
                try $0.imports.present(users, in: group, beforeLastImport: sparesAdded)
            } then: { [self] leaving in
                let commands = leaving.map { Command.people(.leave(group, $0, heirs: heirs)) }
                shards.propose(inTurn: commands, orRefuse: answer) {
                    answer(.success(.dismissed(leaving)))
                }
            }
        case .readmit(let group, let users, let owner):
            let command = Command.conversation(
                .changeMembers(
                    conversation: group, by: owner, users: users, role: .member))
            shards.propose(command, orRefuse: answer) { _ in answer(.success(.done)) }
        }
    }

    private func account(of key: String, _ queries: Queries) throws -> UserView? {
        try queries.admission.user(of: names.imported("person", key)).flatMap {
            try queries.user($0)
        }
    }

    private func conversation(
        of question: ImportTraces.Question, _ queries: Queries
    ) throws -> ConversationID? {
        guard let peer = question.peer else {
            return names.imported("conversation", question.key) as ConversationID
        }
        let pair = try [question.key, peer].compactMap { try account(of: $0, queries)?.id }
        return pair.count == 2 ? try queries.relations.pair(pair[0], pair[1], names) : nil
    }

    /// The account is made before the key is bound to it: the other way round, a stranger who took
    /// the name in between would get the author's history.
    private func findPerson(
        _ subject: SubjectID, _ name: String, _ wish: String, _ account: String?, isGuest: Bool,
        _ answer: @escaping Answer<ImportAnswer>
    ) {
        shards.read(.all, for: .node, orRefuse: answer) {
            [self] queries -> (UserView?, String, [Command]) in
            let bound = try queries.admission.user(of: subject).flatMap { try queries.user($0) }
            guard let account else {
                guard let bound else { return (nil, try freeName(like: wish, queries), []) }
                return (bound, "", isGuest ? try restrict(bound.id, isNamed: false, queries) : [])
            }
            let named = try queries.user(named: account, names)
            guard !named.isBot else {
                throw ServiceError(.conflict, "\(account) is a bot: name a person's account")
            }
            guard bound == nil || bound?.id == named.id else {
                throw ServiceError(
                    .conflict, "\(limits.shownName(name)) was imported as another account")
            }
            return (named, "", isGuest ? try restrict(named.id, isNamed: true, queries) : [])
        } then: { [self] known, username, changes in
            let user = known?.id ?? names.newUser(username)
            let bind = Command.people(.server(.bind(subject, to: user)))
            if let known {
                let commands = changes + (account == nil ? [] : [bind])
                return shards.propose(inTurn: commands, orRefuse: answer) {
                    answer(.success(.person(user, username: known.username, nil)))
                }
            }
            let new = NewAccount(
                user: user, name: username,
                displayName: limits.shownName(name.isEmpty ? username : name),
                credential: [], device: DeviceID(high: 0, low: 0), deviceName: "")
            let invited: Answer<InvitationView> = unlessRefused(afterChange(answer)) { view in
                answer(.success(.person(user, username: username, view.invitation.id)))
            }
            var rights = Account()
            if isGuest { rights.restriction = .imposed }
            shards.propose(inTurn: [.people(.admit(new, rights)), bind], orRefuse: answer) {
                [self] in
                plans.carryOut(for: nil, invited) { [self] in
                    try invitations.handOver(user, by: nil, $0)
                }
            }
        }
    }

    /// What becomes of a guest's account that exists. Releases before 0.6.0 made ordinary ones, so
    /// it is restricted, unless it is somebody's own that the operator has named.
    private func restrict(_ user: UserID, isNamed: Bool, _ queries: Queries) throws -> [Command] {
        let account = try queries.account(user)
        guard account.restriction == .undecided, account.kind == .password, !account.isDeleted
        else { return [] }
        let isOwn = try account.isOperator || isNamed && queries.credential(user) != nil
        if isOwn, !shards.level.restrictsAccounts { return [] }
        return [.people(.account(user, .setRestricted(!isOwn)))]
    }

    private func freeName(like wish: String, _ queries: Queries) throws -> String {
        let stem = UserName.suggestion(from: wish)
        for number in 1... {
            // Thousands of names in other scripts all have the stem "user".
            let suffix = number < 20 ? UInt64(number) : random.word() % 10_000_000
            let name = number == 1 ? stem : "\(stem)\(suffix)"
            if try names.users(name).allSatisfy({ try queries.user($0) == nil }) { return name }
        }
        preconditionFailure("the numbers do not end")
    }

    private func open(
        _ key: String, _ wanted: ImportedConversation, _ answer: @escaping Answer<ImportAnswer>
    ) {
        shards.read(.all, for: .node, orRefuse: answer) {
            [self] queries -> (ConversationID, ImportedConversation) in
            var imported = wanted
            imported.title = limits.shownName(wanted.title)
            guard wanted.kind == .group else {
                return (
                    try queries.relations.pair(
                        wanted.owner, wanted.members.first ?? wanted.owner, names),
                    imported
                )
            }
            let all = try ([wanted.owner] + wanted.members).filter {
                try !queries.account($0).isDeleted
            }
            (imported.owner, imported.members) = (all.first ?? wanted.owner, Array(all.dropFirst()))
            return (names.imported("conversation", key), imported)
        } then: { [self] id, imported in
            shards.propose(.imported(id, .open(imported)), orRefuse: answer) { _ in
                answer(.success(.conversation(id)))
            }
        }
    }

    private func append(
        _ messages: [ImportedMessage], to conversation: ConversationID,
        _ answer: @escaping Answer<ImportAnswer>
    ) {
        let start = attachments.beginLookUp()
        shards.read(.all, for: .node, orRefuse: answer) { [self] queries -> [ImportedMessage] in
            if try queries.encryption.isEncrypted(conversation) { throw ServiceError.onlyEncrypted }
            try queries.prefetch(messages) {
                try attachments.lookUp($0.content.media, for: $0.author.user, queries)
            }
            // A later export brings nothing more of a deleted account.
            return try messages.filter { try !queries.account($0.author.user).isDeleted }.map {
                var message = $0
                let media = try attachments.lookUp($0.content.media, for: $0.author.user, queries)
                message.content.media = media.map { file in
                    var file = file
                    file.name = limits.shownName(file.name)
                    return file
                }
                // What this release does not know as an emoji stays as the export has it.
                message.reactions = message.reactions.map {
                    .init(emoji: Reaction.emoji($0.emoji) ?? $0.emoji, user: $0.user)
                }
                return message
            }
        } then: { [self] messages in
            guard !messages.isEmpty else { return answer(.success(.done)) }
            var command = Command.imported(conversation, .messages(messages))
            if messages.contains(where: { !$0.content.media.isEmpty }) {
                command = attachments.withDeadline(command, since: start)
            }
            shards.propose(command, orRefuse: answer) { _ in answer(.success(.done)) }
        }
    }
}
