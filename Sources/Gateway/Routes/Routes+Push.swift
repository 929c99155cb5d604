import ChatModel
import HTTPTypes
import Hummingbird
import HummingbirdCore
import Session
import WireProtocol

/// Web Push: the server's key, and the subscription of the asker's device.
extension Routes {
    var pushCalls: [Call] {
        [
            Call(.get, "/v1/push-key", pushKey),
            Call(.post, "/v1/push-subscriptions", subscribe),
            Call(.delete, "/v1/push-subscriptions", unsubscribe),
            Call(.post, "/v1/push-subscriptions/test", testPush),
        ]
    }

    private func push() throws(ServiceError) -> any PushPort {
        guard let push = configuration.push() else {
            throw ServiceError(.notFound, "this server sends no pushes")
        }
        return push
    }

    @Sendable private func pushKey(
        _ request: Request, _ context: GatewayContext
    ) async throws -> Response {
        let key = try push().publicKey
        return reply(request) { $0.pushKey(key) }
    }

    @Sendable private func subscribe(
        _ request: Request, _ context: GatewayContext
    ) async throws -> Response {
        let (identity, push) = (try await identity(request), try push())
        var subscription = try HTTPBodyDecoder.subscription(
            try await body(request), try bodyEncoding(request))
        if subscription.page.isEmpty { subscription.page = baseURL(context) + "/" }
        try push.check(subscription)
        try await answer { [subscription] in push.set(subscription, of: identity, answer: $0) }
        return Self.noContent
    }

    @Sendable private func unsubscribe(
        _ request: Request, _ context: GatewayContext
    ) async throws -> Response {
        let (identity, push) = (try await identity(request), try push())
        try await answer { push.set(nil, of: identity, answer: $0) }
        return Self.noContent
    }

    @Sendable private func testPush(
        _ request: Request, _ context: GatewayContext
    ) async throws -> Response {
        let (identity, push) = (try await identity(request), try push())
        try await answer { push.test(identity, answer: $0) }
        return Self.noContent
    }
}
