package import ChatModel
internal import FoundationEssentials

/// Web Push: the server's key, and the subscription of the asker's device.
package enum PushCalls {
    /// The VAPID key: an uncompressed P-256 point in Base64URL.
    package static let getPushKey = Endpoint<Void, String>(
        .get, "/v1/push-key", .anybody, id: "getPushKey", takes: .nothing,
        gives: .ok(
            WirePushKey.self, write: { key, wire, _ in wire.publicKey = key },
            read: { $0.publicKey }), or: [.notFound])

    package static let subscribeToPush = Endpoint<PushSubscription, Void>(
        .post, "/v1/push-subscriptions", .user, id: "subscribeToPush",
        takes: subscription, gives: .noContent)

    package static let unsubscribeFromPush = Endpoint<Void, Void>(
        .delete, "/v1/push-subscriptions", .user, id: "unsubscribeFromPush",
        takes: .nothing, gives: .noContent)

    package static let testPush = Endpoint<Void, Void>(
        .post, "/v1/push-subscriptions/test", .user, id: "testPush",
        takes: .nothing, gives: .noContent, or: [.gone])

    /// An entry in JSON, as a push carries it.
    package static func json(of entry: Entry, links: any MediaLinks) -> [UInt8] {
        WireCodec.encode(WireWriter(links: links).entry(entry), .json)
    }

    private static let subscription = InBody.message(WirePushSubscription.self) { wire, request in
        var subscription = PushSubscription(
            endpoint: try FieldReader.text(
                wire.endpoint, "endpoint", max: PushSubscription.endpointBytesMax),
            publicKey: [UInt8](wire.keys.p256Dh), secret: [UInt8](wire.keys.auth),
            page: wire.page.isEmpty ? request.baseURL + "/" : wire.page)
        subscription.wantsOnlyMentions = wire.onlyMentions
        subscription.wantsNoReactions = wire.noReactions
        if wire.hasExpirationTime {
            guard let ms = Milliseconds(exactly: wire.expirationTime.rounded()) else {
                throw ServiceError.invalid("expirationTime", "is not a time")
            }
            subscription.expiresAtMs = ms
        }
        return subscription
    } write: { (subscription: PushSubscription, wire) in
        (wire.endpoint, wire.page) = (subscription.endpoint, subscription.page)
        wire.keys.p256Dh = Data(subscription.publicKey)
        wire.keys.auth = Data(subscription.secret)
        wire.onlyMentions = subscription.wantsOnlyMentions
        wire.noReactions = subscription.wantsNoReactions
    }
}
