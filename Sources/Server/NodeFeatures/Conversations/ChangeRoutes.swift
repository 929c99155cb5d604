import ChatEngine
import ChatModel
import NodeCore
import Routing
import Session
import WireProtocol

/// The HTTP calls that change conversations. Most are one change, as a socket would submit it.
package struct ChangeRoutes: Feature {
    private let changes: Changes
    private let conversations: Conversations
    private let downloads: Downloads

    package init(changes: Changes, conversations: Conversations, downloads: Downloads) {
        (self.changes, self.conversations, self.downloads) = (changes, conversations, downloads)
    }

    /// Handles ``MessageCalls``, and the changes among ``ConversationCalls``.
    package func addRoutes(to routes: inout FeatureRoutes) {
        routes.table.on(MessageCalls.sendMessage, send)
        routes.table.on(MessageCalls.editMessage, send)
        for endpoint in [
            MessageCalls.eraseMessage, MessageCalls.pinMessage, MessageCalls.unpinMessage,
            MessageCalls.endCall,
        ] {
            routes.table.on(endpoint) { submit(.message($0.input), by: $0.identity, $1) }
        }
        routes.table.on(MessageCalls.addReaction, react)
        routes.table.on(MessageCalls.removeReaction, react)
        routes.table.on(MessageCalls.setMarks) { submit(.mark($0.input), by: $0.identity, $1) }
        routes.table.on(MessageCalls.updateThread) { call, answer in
            let (id, seq, patch) = call.input
            let mark = MarkChange.thread(seq, read: patch.read ?? 0, isFollowing: patch.isFollowing)
            submit(.markPart(id, mark), by: call.identity, answer)
        }
        routes.table.on(MessageCalls.markMention) { call, answer in
            let (id, seq) = call.input
            submit(.markPart(id, .mention(seq)), by: call.identity, answer)
        }
        routes.table.on(ConversationCalls.setMember, reading: .all) { call, answer in
            let (id, user, role) = call.input
            submit(.changeMember(id, user: user, role: role), by: call.identity, answer)
        }
        routes.table.on(ConversationCalls.removeMember) { call, answer in
            let (id, user) = call.input
            submit(.changeMember(id, user: user, role: nil), by: call.identity, answer)
        }
        routes.table.onAsync(ConversationCalls.createConversation, reading: .all, create)
        routes.table.onAsync(ConversationCalls.updateConversation, reading: .conversation, update)
    }

    private func send(_ call: Call<MessageRequest>, answer: @escaping Answer<Sent>) {
        changes.submit(.message(call.input), by: call.identity) { result in
            switch result {
            case .success(.sent(let sent)): answer(.success(sent))
            case .success(.refused(let error)), .failure(let error): answer(.failure(error))
            case .success: answer(.failure(Self.otherResult))
            }
        }
    }

    private func react(_ call: Call<MessageRequest>, answer: @escaping Answer<Void>) {
        submit(.message(call.input), by: call.identity) { result in
            switch result {
            // PUT and DELETE ask for a state, and the message is in it already.
            case .failure(.sameReaction), .failure(.noReaction): answer(.success(()))
            default: answer(result)
            }
        }
    }

    private func submit(
        _ change: ChangeRequest, by identity: Identity, _ answer: @escaping Answer<Void>
    ) {
        changes.submit(change, by: identity) { answer($0.unrefused.map { _ in }) }
    }

    // MARK: Calls of several changes

    private static let otherResult = ServiceError(.internal, "the node answered something else")

    private func create(_ call: Call<(ChangeRequest, Retention?)>) async throws
        -> (view: ConversationView, isNew: Bool)
    {
        let (change, retention) = call.input
        guard case .conversation(let id, let isNew) = try await step(change, of: call) else {
            throw Self.otherResult
        }
        let rest: [ChangeRequest] = retention.map { [.setRetention(id, $0)] } ?? []
        var view = try await ServiceError.step(hasChanged: isNew) {
            try await make(isNew ? rest : [], in: id, for: call)
        }
        // A repeat gives a group its retention while it has no entries but its members' arrivals.
        if !isNew, !rest.isEmpty, view.kind == .group, view.state.head == view.memberCount {
            view = try await make(rest, in: id, for: call)
        }
        return (view, isNew)
    }

    private func update(_ call: Call<(ConversationID, ConversationCalls.Patch)>) async throws
        -> ConversationView
    {
        let (id, patch) = call.input
        // A refusal leaves everything as it was: so first what owners alone may do.
        if let objection = patch.title.flatMap({ ShownName.objection(to: $0, field: "title") }) {
            throw objection
        }
        if let picture = patch.profile.picture, patch.title != nil || !patch.rules.isEmpty {
            _ = try await answer { downloads.openBlob(.user(picture, call.identity), answer: $0) }
        }
        // An encrypted group refuses to open its history, and so that comes before any other rule.
        let isFirst = { (rule: GroupRule) in
            [.open(true), .openHistory(true), .openPast].contains(rule)
        }
        let rules = patch.rules.filter(isFirst) + patch.rules.filter { !isFirst($0) }
        var changes: [ChangeRequest] = rules.map { .setRule(id, $0) }
        if let title = patch.title { changes.append(.setTitle(id, title)) }
        if patch.profile != GroupProfile() { changes.append(.setGroupProfile(id, patch.profile)) }
        if let retention = patch.retention { changes.append(.setRetention(id, retention)) }
        return try await make(changes, in: id, for: call)
    }

    /// Makes changes one after the other, and returns the conversation as it is then.
    private func make<Input>(
        _ changes: [ChangeRequest], in id: ConversationID, for call: Call<Input>
    )
        async throws -> ConversationView
    {
        for (place, change) in changes.enumerated() {
            _ = try await ServiceError.step(hasChanged: place > 0) {
                try await step(change, of: call)
            }
        }
        return try await ServiceError.step(hasChanged: !changes.isEmpty) {
            try await answer { conversations.conversation(id, for: call.identity, answer: $0) }
        }
    }

    /// Makes one of a call's changes, and notes it in the audit log.
    private func step<Input>(_ change: ChangeRequest, of call: Call<Input>) async throws
        -> CommandResult
    {
        do {
            let result = try await answer { (done: @escaping Answer<CommandResult>) in
                changes.submit(change, by: call.identity) { done($0.unrefused) }
            }
            call.note(AuditLine(change, result))
            return result
        } catch let error as ServiceError {
            call.note(AuditLine(change), refusal: error)
            throw error
        }
    }
}

extension Result<CommandResult, ServiceError> {
    /// The same with a refusal by the rules as a failure.
    fileprivate var unrefused: Self {
        if case .success(.refused(let error)) = self { .failure(error) } else { self }
    }
}
