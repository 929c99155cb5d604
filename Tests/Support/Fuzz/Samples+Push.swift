import ChatEngine
import ChatModel

extension Samples {
    static var pushCommands: [Command] {
        var subscription = PushSubscription(
            endpoint: "e", publicKey: [4, 5], secret: [6], page: "p", expiresAtMs: 300)
        (subscription.keyNumber, subscription.wantsOnlyMentions) = (2, true)
        return [
            .push(.subscribe(id(1), id(2), subscription)),
            .push(.unsubscribe(id(1), id(2), endpoint: "e")),
            .push(.moveCursor(Slot(rawValue: 1_024), PushCursor(index: 9, ms: 300))),
        ]
    }
}
