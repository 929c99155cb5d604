package import ChatModel
package import Session

/// What the calls about Web Push need. Each answers as those of ``NodePorts`` do.
package protocol PushPort: Sendable {
    /// The VAPID key: an uncompressed P-256 point in Base64URL.
    var publicKey: String { get }
    /// Refuses a subscription that no push could reach.
    func check(_ subscription: PushSubscription) throws(ServiceError)
    /// Gives the asker's device its subscription, or ends it.
    func set(
        _ subscription: PushSubscription?, of identity: Identity, answer: @escaping Answer<Void>)
    /// Sends the asker's device a test push.
    func test(_ identity: Identity, answer: @escaping Answer<Void>)
}
