internal import ChatModel

// The call in a message, and its end.

extension WireVoiceCall {
    init(_ call: VoiceCall) {
        self.init()
        (rings, video) = (call.rings, call.hasVideo)
        if let end = call.end { self.end = WireVoiceCallEnd(end) }
    }
}

extension WireVoiceCallEnd {
    init(_ end: VoiceCallEnd) {
        self.init()
        (lengthMs, participants) = (end.lengthMs, end.participants.map(\.description))
    }
}

extension VoiceCall {
    /// `field` begins the names of fields in errors.
    init?(_ wire: WireVoiceCall?, _ field: String) throws(ServiceError) {
        guard let wire else { return nil }
        let end = wire.hasEnd ? try VoiceCallEnd(wire.end, "\(field)end.") : nil
        self.init(rings: wire.rings, hasVideo: wire.video, end: end)
    }
}

extension VoiceCallEnd {
    /// `field` begins the names of fields in errors.
    init(_ wire: WireVoiceCallEnd, _ field: String) throws(ServiceError) {
        guard wire.lengthMs <= Self.lengthMsMax else {
            throw ServiceError.invalid("\(field)lengthMs", "is more than a year")
        }
        self.init(
            lengthMs: wire.lengthMs,
            participants: try FieldReader.identifiers(
                wire.participants, "\(field)participants", max: Self.participantsMax))
    }
}
