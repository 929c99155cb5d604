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
            Call(.get, "/v1/me/identities", ownIdentities),
            Call(.post, "/v1/me/identities", addIdentity),
            Call(.get, "/v1/identities", identities),
            Call(.get, "/v1/conversations/:conversation/key-epochs", keyEpochs),
            Call(.post, "/v1/conversations/:conversation/key-epochs", beginKeyEpoch),
            Call(.post, "/v1/conversations/:conversation/shared-keys", shareKeys),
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
        let new = try HTTPBodyDecoder.identity(try await body(request), try bodyEncoding(request))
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
        let new = try HTTPBodyDecoder.keyEpoch(try await body(request), try bodyEncoding(request))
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
        let shared = try HTTPBodyDecoder.sharedKeys(
            try await body(request), try bodyEncoding(request))
        try await answer { node.keyEpochs.share(shared, in: id, by: identity, answer: $0) }
        audit.note(
            "keys shared", by: "\(identity.user)", from: context.caller.address,
            ["conversation": "\(id)", "member": "\(shared.user)"])
        return Self.noContent
    }
}
