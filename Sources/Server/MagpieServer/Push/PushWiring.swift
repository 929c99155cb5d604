import ChatModel
import Gateway
import Logging
import NodeFeatures
import Platform
import Session
import Synchronization
import WebPush

/// Joins the node, which knows whom to push, with the sender and with the calls of clients.
final class PushWiring: Sendable {
    private struct Port: PushPort {
        let pushes: Pushes
        let sender: WebPushSender

        var publicKey: String { sender.publicKey }

        func check(_ subscription: PushSubscription) throws(ServiceError) {
            try sender.check(subscription)
        }

        func set(
            _ subscription: PushSubscription?, of identity: Identity, answer: @escaping Answer<Void>
        ) {
            pushes.setSubscription(subscription, of: identity, answer: answer)
        }

        func test(_ identity: Identity, answer: @escaping Answer<Void>) {
            pushes.testPush(to: identity, answer: answer)
        }
    }

    /// Nil when push is off.
    private let options: WebPushSender.Options?
    private let started = Mutex<Port?>(nil)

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

    /// Nil when push is off, and before the start.
    var port: (any PushPort)? { started.withLock { $0 } }

    func start(_ pushes: Pushes, links: any MediaLinks, clock: any Clock, logger: Logger) {
        guard let options else { return }
        let sender = WebPushSender(
            options, secret: pushes.secret, links: links, clock: clock, logger: logger)
        pushes.start(through: sender)
        started.withLock { $0 = Port(pushes: pushes, sender: sender) }
    }
}
