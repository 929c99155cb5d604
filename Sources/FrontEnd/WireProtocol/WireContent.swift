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
}

extension WireSend: WireContent {}
extension WireEdit: WireContent {}
extension WireMessage: WireContent {}
extension WireEditEntry: WireContent {}

extension WireContent {
    /// Takes content. A client names its files; the server `describe`s them further.
    mutating func set(
        _ content: MessageContent, describe: (MediaReference, inout WireMedia) -> Void = { _, _ in }
    ) {
        text = content.text
        if let encrypted = content.encrypted { self.encrypted = Data(encrypted) }
        if let replyTo = content.replyTo { self.replyTo = replyTo }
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
