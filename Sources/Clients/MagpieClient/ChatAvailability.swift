internal import ChatModel
internal import WireProtocol

/// A user's status and quiet hours, as far as this client may see them. Times are in milliseconds
/// since 1970.
public struct ChatAvailability: Equatable, Sendable {
    /// Quiet hours that begin on each of some days.
    public struct Period: Equatable, Sendable {
        /// 1 is Monday, and 7 is Sunday.
        public let days: [UInt32]
        /// Minutes since midnight.
        public let startMinute: UInt32
        /// Minutes since midnight, on the next day unless it is after the start.
        public let endMinute: UInt32

        public init(days: [UInt32], startMinute: UInt32, endMinute: UInt32) {
            (self.days, self.startMinute, self.endMinute) = (days, startMinute, endMinute)
        }
    }

    /// The emoji of the status, or empty.
    public let emoji: String
    /// The text of the status, or empty.
    public let text: String
    /// When the status ends, if ever.
    public let statusUntilMs: UInt64?
    /// Only of others: a direct message does not notify them until then.
    public let quietUntilMs: UInt64?
    /// The end of one's own pause. Nobody else sees it, or the properties below.
    public let pausedUntilMs: UInt64?
    /// The time zone of the periods.
    public let zone: String?
    /// The weekly plan.
    public let periods: [Period]
    /// Who always gets through, as UUID text.
    public let people: [String]
    /// The conversations that always get through, as UUID text.
    public let conversations: [String]

    init(_ shown: Availability) {
        (emoji, text) = (shown.status?.emoji ?? "", shown.status?.text ?? "")
        (statusUntilMs, quietUntilMs) = (shown.status?.untilMs, shown.quietUntilMs)
        (pausedUntilMs, zone) = (shown.pausedUntilMs, shown.plan?.zone)
        periods = (shown.plan?.periods ?? []).map {
            Period(days: $0.days, startMinute: $0.startMinute, endMinute: $0.endMinute)
        }
        people = shown.exceptions?.people.map(\.description) ?? []
        conversations = shown.exceptions?.conversations.map(\.description) ?? []
    }
}

extension ChatClient {
    /// A user's availability. It is empty unless this user may see their presence.
    public func availability(of user: String) async throws(ChatError) -> ChatAvailability {
        ChatAvailability(try await ask(ProfileCalls.getUser(try id(user, "user"))).availability)
    }

    /// Sets the user's status. Without an emoji and a text, it removes the status.
    public func setStatus(
        emoji: String = "", text: String = "", untilMs: UInt64? = nil
    ) async throws(ChatError) {
        try await update { $0.status = UserStatus(emoji: emoji, text: text, untilMs: untilMs) }
    }

    /// Stops the notifications of all the user's devices until a time. Nil ends the pause.
    public func pauseNotifications(untilMs: UInt64?) async throws(ChatError) {
        try await update { $0.pausedUntilMs = untilMs ?? 0 }
    }

    /// Replaces the weekly plan. `zone` is a name such as `Europe/Berlin`.
    public func setQuietHours(
        _ periods: [ChatAvailability.Period], zone: String
    ) async throws(ChatError) {
        let periods = periods.map {
            QuietPlan.Period(days: $0.days, startMinute: $0.startMinute, endMinute: $0.endMinute)
        }
        try await update { $0.plan = QuietPlan(zone: zone, periods: periods) }
    }

    /// Replaces the people and conversations that notify the user during a pause or quiet hours.
    public func setQuietExceptions(
        people: [String] = [], conversations: [String] = []
    ) async throws(ChatError) {
        var named = QuietExceptions.blank
        for person in people { named.people.append(try id(person, "people")) }
        for one in conversations { named.conversations.append(try id(one, "conversations")) }
        try await update { $0.exceptions = named }
    }

    private func update(_ fill: (inout Availability) -> Void) async throws(ChatError) {
        var change = Availability()
        fill(&change)
        _ = try await ask(AvailabilityCalls.updateAvailability(change))
    }
}
