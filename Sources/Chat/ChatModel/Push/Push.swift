/// One notification for one device.
package struct Push: Equatable, Sendable {
    /// Older messages are not pushed, and push services keep a push this long.
    package static let lifeMs: Milliseconds = 24 * 3_600_000

    /// What it shows.
    package enum Content: Equatable, Sendable {
        /// `group` is the title; empty in a direct conversation, and for a group without one.
        case message(Entry, sender: String, group: String, isFromProgram: Bool = false)
        case test
    }

    /// Who gets it.
    package var user: UserID
    /// That of their device.
    package var subscription: PushSubscription
    /// A message, or that pushes arrive.
    package var content: Content
    /// The message names or answers the user.
    package var isMention: Bool = false
    /// The user's own message, if the entry of the content is a reaction to it.
    package var reactedTo: Entry?
    /// For a reply, the root of its thread, if the user may see it.
    package var root: Entry?
    /// If the message is a call that rings, how much longer it does.
    package var ringsForMs: Milliseconds?

    package init(user: UserID, subscription: PushSubscription, content: Content) {
        self.user = user
        self.subscription = subscription
        self.content = content
    }
}

/// What became of one try. The texts are for the subscriber.
package enum PushOutcome: Equatable, Sendable {
    /// The push service has it.
    case taken
    /// The push service knows the subscription no more.
    case gone(String)
    /// Another try would end the same way.
    case refused(String)
    /// The push service did not answer, or can't take it now.
    case unavailable(String, retryAfterMs: Milliseconds? = nil)
}

/// Brings pushes to push services.
package protocol PushSender: Sendable {
    /// Tries once. Computes on the caller's thread and waits for nothing; `done` is called once,
    /// within seconds, on any thread.
    func send(_ push: Push, done: @escaping @Sendable (PushOutcome) -> Void)
    /// Names the push service of a subscription, so that each gets its own queue.
    func service(of subscription: PushSubscription) -> String
}
