internal import ChatModel
internal import FoundationEssentials

/// The messages of the schema that carry what somebody writes.
protocol WireContent {
    var text: String { get set }
    var replyTo: UInt64 { get set }
    var hasReplyTo: Bool { get }
    var mentions: [String] { get set }
    var media: [WireMedia] { get set }
    var encrypted: Data { get set }
    var link: ThreadLink? { get set }
    var voiceCall: WireVoiceCall? { get set }
}

/// Those that can be in a thread or be a call. An edit changes neither.
protocol WireThreadContent: WireContent {
    var thread: UInt64 { get set }
    var hasThread: Bool { get }
    var alsoInConversation: Bool { get set }
    var call: WireVoiceCall { get set }
    var hasCall: Bool { get }
}

extension WireSend: WireThreadContent {}
extension WireEdit: WireContent {}
extension WireMessage: WireThreadContent {}
extension WireEditEntry: WireContent {}

extension WireThreadContent {
    var link: ThreadLink? {
        get { hasThread ? ThreadLink(root: thread, isAlsoInConversation: alsoInConversation) : nil }
        set {
            guard let newValue else { return }
            (thread, alsoInConversation) = (newValue.root, newValue.isAlsoInConversation)
        }
    }

    var voiceCall: WireVoiceCall? {
        get { hasCall ? call : nil }
        set { if let newValue { call = newValue } }
    }
}

extension WireContent {
    var link: ThreadLink? {
        get { nil }
        set {}
    }

    var voiceCall: WireVoiceCall? {
        get { nil }
        set {}
    }

    /// Takes content. A client names its files; the server `describe`s them further.
    mutating func set(
        _ content: MessageContent, describe: (MediaReference, inout WireMedia) -> Void = { _, _ in }
    ) {
        text = content.text
        if let encrypted = content.encrypted { self.encrypted = Data(encrypted) }
        if let replyTo = content.replyTo { self.replyTo = replyTo }
        link = content.thread
        voiceCall = content.call.map(WireVoiceCall.init)
        mentions = content.mentions.map(\.description)
        media = content.media.map { item in
            var wire = WireMedia()
            wire.blob = item.blob.description
            wire.name = item.name
            if let width = item.look.width { wire.width = width }
            if let height = item.look.height { wire.height = height }
            wire.thumbnail = item.look.thumbnail?.description ?? ""
            wire.preview = Data(item.look.preview ?? [])
            describe(item, &wire)
            return wire
        }
    }
}
