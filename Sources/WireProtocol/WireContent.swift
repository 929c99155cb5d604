internal import ChatModel

/// The messages of the schema that carry what somebody writes.
protocol WireContent {
    var text: String { get set }
    var replyTo: UInt64 { get set }
    var hasReplyTo: Bool { get }
    var mentions: [String] { get set }
    var media: [WireMedia] { get set }
}

extension WireSend: WireContent {}
extension WireEdit: WireContent {}

extension WireContent {
    /// Takes what a client writes.
    mutating func set(_ content: MessageContent) {
        text = content.text
        if let replyTo = content.replyTo { self.replyTo = replyTo }
        mentions = content.mentions.map(\.description)
        media = content.media.map { item in
            var wire = WireMedia()
            wire.blob = item.blob.description
            wire.name = item.name
            return wire
        }
    }
}
