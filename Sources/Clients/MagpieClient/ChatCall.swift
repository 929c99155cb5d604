import ChatModel

/// What makes a message a call. The library carries no sound or picture.
public struct ChatCall: Equatable, Sendable {
    /// The others' devices ring for 45 seconds from the time of the message, or until the end.
    public let rings: Bool
    /// The caller began with the camera on.
    public let hasVideo: Bool
    /// How long it lasted; nil until it has ended, which ``ChatEvent/changed`` tells.
    public let lengthMs: UInt64?
    /// Once it has ended, everybody who was in it, as UUID text.
    public let participants: [String]

    init(_ call: VoiceCall) {
        (rings, hasVideo, lengthMs) = (call.rings, call.hasVideo, call.end?.lengthMs)
        participants = call.end?.participants.map(\.description) ?? []
    }
}

extension ChatClient {
    /// Ends a call for everybody, unless it has ended. With the defaults, this declines it.
    public func endCall(
        _ seq: UInt64, in conversation: String, lengthMs: UInt64 = 0, participants: [String] = []
    ) async throws(ChatError) {
        let room: ConversationID = try id(conversation, "conversation")
        var end = VoiceCallEnd(lengthMs: lengthMs)
        for user in participants { end.participants.append(try id(user, "participants")) }
        let ending = MessageChange.annotate(seq, .callEnd(end))
        _ = try await change(MessageRequest(.conversation(room), cid: makeID(), ending))
    }
}
