import ChatModel
import HTTPTypes
import Hummingbird
import HummingbirdCore
import Session
import WireProtocol

/// Conversations, their members and their marks.
extension Routes {
    var conversationCalls: [Call] {
        [
            Route(.get, "/v1/conversations", conversations)
                .named(
                    "listConversations", .user, takes: [.flag("left"), paging],
                    gives: [.ok(.conversations)]),
            Route(.post, "/v1/conversations", createConversation)
                .named(
                    "createConversation", .user, takes: [.body(.newConversation)],
                    gives: [.created(.conversation), .ok(.conversation)],
                    note: "One that exists already gets 200."),
            Route(.get, "/v1/conversations/:conversation", conversation)
                .named("getConversation", .user, takes: [], gives: [.ok(.conversation)]),
            Route(.patch, "/v1/conversations/:conversation", patchConversation)
                .named(
                    "updateConversation", .user, takes: [.body(.conversationPatch)],
                    gives: [.ok(.conversation)]),
            Route(.get, "/v1/conversations/:conversation/members", members)
                .named(
                    "listMembers", .user, takes: [.cursor, .limit(limits.membersPerCall)],
                    gives: [.ok(.members)]),
            Route(.put, "/v1/conversations/:conversation/members/:user", putMember)
                .named(
                    "setMember", .user, takes: [.body(.memberPut).optional], gives: [.noContent]),
            Route(.delete, "/v1/conversations/:conversation/members/:user", removeMember)
                .named("removeMember", .user, takes: [], gives: [.noContent]),
            Route(.get, "/v1/conversations/:conversation/marks", marks)
                .named(
                    "listMarks", .user, takes: [.cursor, .limit(limits.membersPerCall)],
                    gives: [.ok(.marks)]),
        ] + pageCalls + entryCalls
    }

    @Sendable private func conversations(
        _ request: Request, _ context: GatewayContext
    ) async throws -> Response {
        let identity = try await identity(request, reading: .all)
        let limit = try limit(request, max: limits.pageMax, default: limits.pageDefault)
        let haveLeft = try flag(request, "left")
        let list = try await answer {
            node.conversations.conversations(
                for: identity, haveLeft: haveLeft, cursor: query(request, "cursor"),
                limit: limit, answer: $0)
        }
        return reply(request, by: identity) { $0.conversations(list) }
    }

    @Sendable private func createConversation(
        _ request: Request, _ context: GatewayContext
    ) async throws -> Response {
        let identity = try await identity(request, reading: .all)
        let (bytes, encoding) = try await wireBody(request)
        let change = try HTTPBodyDecoder.conversation(bytes, encoding, limits)
        let retention = try HTTPBodyDecoder.retention(bytes, encoding, isNew: true)
        guard
            case .conversation(let id, let isNew) = try await submit(change, by: identity, context)
        else {
            throw ServiceError(.internal, "the node answered something else")
        }
        let rest: [ChangeRequest] = retention.map { [.setRetention(id, $0)] } ?? []
        var view = try await ServiceError.step(hasChanged: isNew) {
            try await make(isNew ? rest : [], in: id, by: identity, context)
        }
        // A repeat gives a group its retention while it has no entries but its members' arrivals.
        if !isNew, !rest.isEmpty, view.kind == .group, view.state.head == view.memberCount {
            view = try await make(rest, in: id, by: identity, context)
        }
        return reply(request, isNew ? .created : .ok, by: identity) { $0.conversation(view) }
    }

    @Sendable private func conversation(
        _ request: Request, _ context: GatewayContext
    ) async throws -> Response {
        let (identity, id): (_, ConversationID) = try await identity(
            request, context, reading: "conversation")
        let view = try await answer {
            node.conversations.conversation(id, for: identity, answer: $0)
        }
        return reply(request, by: identity) { $0.conversation(view) }
    }

    @Sendable private func patchConversation(
        _ request: Request, _ context: GatewayContext
    ) async throws -> Response {
        let (identity, id): (_, ConversationID) = try await identity(
            request, context, reading: "conversation")
        let (bytes, encoding) = try await wireBody(request)
        let patch = try HTTPBodyDecoder.conversationPatch(bytes, encoding, limits)
        let retention = try HTTPBodyDecoder.retention(bytes, encoding, isNew: false)
        // A refusal leaves everything as it was: so first what owners alone may do.
        if let objection = patch.title.flatMap({ ShownName.objection(to: $0, field: "title") }) {
            throw ServiceError(.invalidArgument, objection)
        }
        if let picture = patch.profile.picture, patch.title != nil || !patch.rules.isEmpty {
            _ = try await answer {
                node.downloads.openBlob(.user(picture, identity), answer: $0)
            }
        }
        // An encrypted group refuses to open its history, and so that comes before any other rule.
        let isFirst = { (rule: GroupRule) in
            [.open(true), .openHistory(true), .openPast].contains(rule)
        }
        let rules = patch.rules.filter(isFirst) + patch.rules.filter { !isFirst($0) }
        var changes: [ChangeRequest] = rules.map { .setRule(id, $0) }
        if let title = patch.title { changes.append(.setTitle(id, title)) }
        if patch.profile != GroupProfile() { changes.append(.setGroupProfile(id, patch.profile)) }
        if let retention { changes.append(.setRetention(id, retention)) }
        let view = try await make(changes, in: id, by: identity, context)
        return reply(request, by: identity) { $0.conversation(view) }
    }

    /// Makes changes one after the other, and returns the conversation as it is then.
    private func make(
        _ changes: [ChangeRequest], in id: ConversationID, by identity: Identity,
        _ context: GatewayContext
    ) async throws -> ConversationView {
        for (place, change) in changes.enumerated() {
            _ = try await ServiceError.step(hasChanged: place > 0) {
                try await submit(change, by: identity, context)
            }
        }
        return try await ServiceError.step(hasChanged: !changes.isEmpty) {
            try await answer { node.conversations.conversation(id, for: identity, answer: $0) }
        }
    }

    @Sendable private func members(
        _ request: Request, _ context: GatewayContext
    ) async throws -> Response {
        let (identity, id): (_, ConversationID) = try await identity(
            request, context, reading: "conversation")
        let limit = try limit(request, max: limits.membersPerCall, default: 100)
        let list = try await answer {
            node.conversations.members(
                of: id, for: identity, cursor: query(request, "cursor"), limit: limit, answer: $0)
        }
        return reply(request, by: identity) { $0.members(list) }
    }

    @Sendable private func marks(
        _ request: Request, _ context: GatewayContext
    ) async throws -> Response {
        let (identity, id): (_, ConversationID) = try await identity(
            request, context, reading: "conversation")
        let limit = try limit(request, max: limits.membersPerCall, default: 100)
        let list = try await answer {
            node.conversations.marks(
                of: id, for: identity, cursor: query(request, "cursor"), limit: limit, answer: $0)
        }
        return reply(request, by: identity) { $0.marks(list) }
    }

    @Sendable private func putMember(
        _ request: Request, _ context: GatewayContext
    ) async throws -> Response {
        let identity = try await identity(request, reading: .all)
        let id: ConversationID = try context.identifier("conversation")
        let user: UserID = try context.identifier("user")
        let (bytes, encoding) = try await wireBody(request)
        let role = try HTTPBodyDecoder.role(bytes, encoding)
        _ = try await submit(.changeMember(id, user: user, role: role), by: identity, context)
        return Self.noContent
    }

    @Sendable private func removeMember(
        _ request: Request, _ context: GatewayContext
    ) async throws -> Response {
        let identity = try await identity(request)
        let id: ConversationID = try context.identifier("conversation")
        let user: UserID = try context.identifier("user")
        _ = try await submit(.changeMember(id, user: user, role: nil), by: identity, context)
        return Self.noContent
    }

    /// Has the node make a change, and throws its refusal.
    func submit(
        _ change: ChangeRequest, by identity: Identity, _ context: GatewayContext
    ) async throws -> CommandResult {
        let result = try await answer { answer in
            node.changes.submit(change, by: identity) {
                audit.note(change, by: identity, from: context.caller.address, $0)
                answer($0)
            }
        }
        if case .refused(let error) = result { throw error }
        return result
    }
}
