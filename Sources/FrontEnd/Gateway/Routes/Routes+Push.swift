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
            Route(.get, "/v1/push-key", pushKey)
                .named("getPushKey", .anybody, takes: [], gives: [.ok(.pushKey), .notFound]),
            Route(.post, "/v1/push-subscriptions", subscribe)
                .named(
                    "subscribeToPush", .user, takes: [.body(.pushSubscription)], gives: [.noContent]
                ),
            Route(.delete, "/v1/push-subscriptions", unsubscribe)
                .named("unsubscribeFromPush", .user, takes: [], gives: [.noContent]),
            Route(.post, "/v1/push-subscriptions/test", testPush)
                .named("testPush", .user, takes: [], gives: [.noContent, .gone]),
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
        let (bytes, encoding) = try await wireBody(request)
        var subscription = try HTTPBodyDecoder.subscription(bytes, encoding)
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
