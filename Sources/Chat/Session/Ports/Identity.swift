package import ChatModel

/// Who asks: a user on a device, let in by a token or ticket.
package struct Identity: Equatable, Sendable {
    package var user: UserID
    /// The device that the token was given to.
    package var device: DeviceID
    package var expiresAtMs: Milliseconds
    /// The ``ClusterKey/generation`` that proved it.
    package var key: UInt64 = 0
    /// The rows that are known to be up to date for this one HTTP request, beside the user's own.
    /// Nil on a socket, where each question needs its own read barrier.
    package var confirmed: ReadScope?
    /// It is a bot or a webhook.
    package var isProgram = false

    /// The device of a change that the server makes in somebody's name.
    package static let noDevice: DeviceID = DeviceID(high: 0, low: 0)

    package init(user: UserID, device: DeviceID, expiresAtMs: Milliseconds) {
        self.user = user
        self.device = device
        self.expiresAtMs = expiresAtMs
    }
}

/// The rows that a request reads.
package enum ReadScope: Equatable, Sendable {
    case slots([Slot])
    case all

    /// What a search reads. Any shard may know the name behind `from:`.
    package static func search(_ text: String, in conversation: ConversationID?) -> ReadScope {
        guard let conversation, !text.lowercased().contains("from") else { return .all }
        return .slots([conversation.slot])
    }
}
