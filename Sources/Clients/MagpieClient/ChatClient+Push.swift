internal import ChatModel
internal import WireProtocol

extension ChatClient {
    /// The key to subscribe with at a push service: a P-256 point in Base64URL.
    public func pushKey() async throws(ChatError) -> String {
        try await call { try await api.send(PushCalls.getPushKey()) }
    }

    /// Has messages pushed to this device, in place of an earlier subscription. `p256dh` and `auth`
    /// are the keys of RFC 8291; `page` is what notifications open, by default the server's page.
    /// With `onlyMentions`, a group's messages are pushed only if they mention the user. With
    /// `noReactions`, reactions to their messages in direct conversations are not pushed.
    public func subscribeToPush(
        endpoint: String, p256dh: [UInt8], auth: [UInt8], page: String? = nil,
        onlyMentions: Bool = false, noReactions: Bool = false
    ) async throws(ChatError) {
        var subscription = PushSubscription(
            endpoint: endpoint, publicKey: p256dh, secret: auth, page: page ?? "")
        subscription.wantsOnlyMentions = onlyMentions
        subscription.wantsNoReactions = noReactions
        try await ask(PushCalls.subscribeToPush(subscription))
    }

    /// Ends this device's subscription, if it has one.
    public func unsubscribeFromPush() async throws(ChatError) {
        try await ask(PushCalls.unsubscribeFromPush())
    }

    /// Returns once the push service has taken a test push for this device.
    public func testPush() async throws(ChatError) {
        try await ask(PushCalls.testPush())
    }
}
