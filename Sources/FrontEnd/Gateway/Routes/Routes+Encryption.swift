import ChatModel
import HTTPTypes
import Hummingbird
import HummingbirdCore
import Logging
import Session
import WireProtocol

/// End-to-end encryption: identities, key epochs and shared keys.
extension Routes {
    var encryptionCalls: [Call] {
        [
            Route(.get, "/v1/me/identities", ownIdentities)
                .named("listOwnIdentities", .user, takes: [], gives: [.ok(.ownIdentities)]),
            Route(.post, "/v1/me/identities", addIdentity)
                .named("addIdentity", .user, takes: [.body(.ownIdentity)], gives: [.noContent]),
            Route(.get, "/v1/identities", identities)
                .named(
                    "listIdentities", .user, takes: [.ids("users").required],
                    gives: [.ok(.userIdentities)]),
            Route(.get, "/v1/conversations/:conversation/key-epochs", keyEpochs)
                .named("listKeyEpochs", .user, takes: [.number("after")], gives: [.ok(.keyEpochs)]),
            Route(.post, "/v1/conversations/:conversation/key-epochs", beginKeyEpoch)
                .named("beginKeyEpoch", .user, takes: [.body(.keyEpoch)], gives: [.noContent]),
            Route(.post, "/v1/conversations/:conversation/shared-keys", shareKeys)
                .named("shareKeys", .user, takes: [.body(.sharedKeys)], gives: [.noContent]),
        ]
    }

    @Sendable private func ownIdentities(
        _ request: Request, _ context: GatewayContext
    ) async throws -> Response {
        let identity = try await identity(request)
        let own = try await answer { node.identities.ownIdentities(of: identity, answer: $0) }
        return reply(request) { $0.ownIdentities(own) }
    }

    @Sendable private func addIdentity(
        _ request: Request, _ context: GatewayContext
    ) async throws -> Response {
        let identity = try await identity(request)
        let (bytes, encoding) = try await wireBody(request)
        let new = try HTTPBodyDecoder.identity(bytes, encoding)
        func note(refusal: ServiceError? = nil) {
            audit.note(
                "identity added", by: "\(identity.user)", from: context.caller.address,
                ["version": "\(new.version)"], refusal: refusal)
        }
        do {
            let isNew = try await answer { node.identities.add(new, by: identity, answer: $0) }
            if isNew { note() }
        } catch let error as ServiceError {
            note(refusal: error)
            throw error
        }
        return Self.noContent
    }

    @Sendable private func identities(
        _ request: Request, _ context: GatewayContext
    ) async throws -> Response {
        // A bad token is refused before a bad query.
        let named: [UserID]? = try? identifiers(request, "users", max: limits.pageMax)
        let identity = try await identity(request, reading: .slots(named?.map(\.slot) ?? []))
        guard let users = try named ?? identifiers(request, "users", max: limits.pageMax) else {
            throw ServiceError(.invalidArgument, "users: is missing")
        }
        let found = try await answer {
            node.identities.identities(of: users, for: identity, answer: $0)
        }
        return reply(request, by: identity) { $0.identities(found) }
    }

    @Sendable private func keyEpochs(
        _ request: Request, _ context: GatewayContext
    ) async throws -> Response {
        let (identity, id): (_, ConversationID) = try await identity(
            request, context, reading: "conversation")
        let after = UInt32(clamping: try number(request, "after") ?? 0)
        let page = try await answer {
            node.keyEpochs.keyEpochs(of: id, after: after, for: identity, answer: $0)
        }
        return reply(request, by: identity) { $0.keyEpochs(page) }
    }

    @Sendable private func beginKeyEpoch(
        _ request: Request, _ context: GatewayContext
    ) async throws -> Response {
        // The node confirms the members' identities once the body is here, however slow it is.
        let identity = try await identity(request)
        let id: ConversationID = try context.identifier("conversation")
        let (bytes, encoding) = try await wireBody(request)
        let new = try HTTPBodyDecoder.keyEpoch(bytes, encoding)
        let number = try await answer {
            node.keyEpochs.begin(new, in: id, by: identity, answer: $0)
        }
        if number == 1 {
            audit.note(
                "encryption turned on", by: "\(identity.user)", from: context.caller.address,
                ["conversation": "\(id)"])
        }
        return Self.noContent
    }

    @Sendable private func shareKeys(
        _ request: Request, _ context: GatewayContext
    ) async throws -> Response {
        let (identity, id): (_, ConversationID) = try await identity(
            request, context, reading: "conversation")
        let (bytes, encoding) = try await wireBody(request)
        let shared = try HTTPBodyDecoder.sharedKeys(bytes, encoding)
        try await answer { node.keyEpochs.share(shared, in: id, by: identity, answer: $0) }
        audit.note(
            "keys shared", by: "\(identity.user)", from: context.caller.address,
            ["conversation": "\(id)", "member": "\(shared.user)"])
        return Self.noContent
    }
}
