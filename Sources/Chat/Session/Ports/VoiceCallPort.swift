package import ChatModel

/// One device's place in one call, which is named by the message that began it.
package struct CallSeat: Hashable, Sendable {
    package var conversation: ConversationID
    package var seq: EntrySequence
    package var user: UserID
    package var device: DeviceID

    /// How long a username lets its holder begin to use the relay.
    package static let credentialLifeMs: Milliseconds = 600_000

    package init(conversation: ConversationID, seq: EntrySequence, user: UserID, device: DeviceID) {
        (self.conversation, self.seq, self.user, self.device) = (conversation, seq, user, device)
    }

    /// The seat of an operator who tests the relay.
    package init(testOf user: UserID, device: DeviceID) {
        self.init(conversation: ConversationID(high: 0, low: 0), seq: 0, user: user, device: device)
    }

    /// Whether it is an operator's test.
    package var isTest: Bool { self == Self(testOf: user, device: device) }

    /// Its TURN username.
    package func username(expiresMs: Milliseconds) -> String {
        "\(expiresMs):\(conversation):\(seq):\(user):\(device)"
    }

    /// What a TURN username claims. Only its password proves that the server made it.
    package static func parse(username: String) -> (seat: CallSeat, expiresMs: Milliseconds)? {
        let parts = username.split(separator: ":", maxSplits: 4, omittingEmptySubsequences: false)
        guard parts.count == 5, let expiresMs = Milliseconds(parts[0]),
            let conversation = ConversationID(parts[1]), let seq = EntrySequence(parts[2]),
            let user = UserID(parts[3]), let device = DeviceID(parts[4])
        else { return nil }
        return (Self(conversation: conversation, seq: seq, user: user, device: device), expiresMs)
    }
}

/// What the relay of calls needs from a node.
package protocol VoiceCallPort: Sendable {
    /// The TURN password of a username, which is the same on all nodes. It does not block.
    func password(for username: String) -> String
    /// Finds the seats that are still allowed. A seat that cannot be checked now counts as allowed.
    /// A failure is no refusal either: ask again later.
    func allowed(among seats: [CallSeat], answer: @escaping Answer<Set<CallSeat>>)
    /// The base URL of the node whose relay a call uses, or nil for this one. It does not block.
    func otherNode(of seat: CallSeat) -> String?
}
