import ChatModel
import ChatNode
import Gateway
import Logging
import Platform
import Session
import Synchronization
import WebPush

/// Joins the node, which knows whom to push, with the sender and with the calls of clients.
final class PushWiring: Sendable {
    private struct Port: PushPort {
        let node: ChatNode
        let sender: WebPushSender

        var publicKey: String { sender.publicKey }

        func check(_ subscription: PushSubscription) throws(ServiceError) {
            try sender.check(subscription)
        }

        func set(
            _ subscription: PushSubscription?, of identity: Identity, answer: @escaping Answer<Void>
        ) {
            node.setSubscription(subscription, of: identity, answer: answer)
        }

        func test(_ identity: Identity, answer: @escaping Answer<Void>) {
            node.testPush(to: identity, answer: answer)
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

    func start(for node: ChatNode, clock: any Clock, logger: Logger) {
        guard let options else { return }
        let sender = WebPushSender(
            options, secret: node.pushSecret, links: node.links, clock: clock, logger: logger)
        node.startPushing(through: sender)
        started.withLock { $0 = Port(node: node, sender: sender) }
    }
}
