import ChatModel
import Logging
import NodeFeatures
import Platform
import Routing
import WebPush
import WireProtocol

/// Joins the node, which knows whom to push, with the sender and with the calls of clients.
struct PushWiring: Sendable {
    /// Nil when push is off.
    private let options: WebPushSender.Options?

    /// Throws when the operator's file cannot be used.
    init(_ configuration: ServerConfiguration) throws(ConfigurationError) {
        let push = configuration.push
        do {
            options =
                push.isOn
                ? try WebPushSender.Options(
                    allowedHosts: push.hosts, contact: push.contact ?? configuration.outsideURL,
                    authorityFile: push.authorityFile) : nil
        } catch {
            throw ConfigurationError("pushAuthority: name a readable file of certificates in PEM")
        }
    }

    /// Begins to push, and handles ``PushCalls``.
    func start(
        _ pushes: Pushes, links: any MediaLinks, clock: any Clock, routes: inout Routes,
        logger: Logger
    ) {
        guard let options else {
            return routes.refuse(
                [
                    PushCalls.getPushKey.operation, PushCalls.subscribeToPush.operation,
                    PushCalls.unsubscribeFromPush.operation, PushCalls.testPush.operation,
                ], with: ServiceError(.notFound, "this server sends no pushes"))
        }
        let sender = WebPushSender(
            options, secret: pushes.secret, links: links, clock: clock, logger: logger)
        pushes.start(through: sender)
        routes.onAsync(PushCalls.getPushKey) { _ in sender.publicKey }
        routes.onAsync(PushCalls.subscribeToPush) { call in
            try sender.check(call.input)
            try await answer { pushes.setSubscription(call.input, of: call.identity, answer: $0) }
        }
        routes.on(PushCalls.unsubscribeFromPush) {
            pushes.setSubscription(nil, of: $0.identity, answer: $1)
        }
        routes.on(PushCalls.testPush) { pushes.testPush(to: $0.identity, answer: $1) }
    }
}
