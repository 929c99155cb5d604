import ChatEngine
package import ChatMedia
import ChatModel
package import NodeCore
import Session

/// Begins exports, after checking that their reader may see what they ask for.
package final class Exports: ExportPort {
    private let shards: Shards
    private let media: MediaKeeper

    package init(shards: Shards, media: MediaKeeper) {
        self.shards = shards
        self.media = media
    }

    /// One conversation or all, as a user may read them, or (nil) whole.
    func export(
        _ conversation: ConversationID?, for reader: UserID?, by user: UserID?,
        answer: @escaping Answer<any ExportStream>
    ) {
        let asker = user.map(Asker.user) ?? .node
        shards.read(.all, for: .node, answer) { [self] queries in
            guard let conversation else {
                guard let reader else { return Export(shards, media, "all", nil, nil, by: asker) }
                guard let user = try queries.user(reader) else { throw ServiceError.noUser }
                return Export(
                    shards, media, user.username, reader,
                    try queries.exports.conversations(ever: reader),
                    by: asker)
            }
            guard let head = try queries.exports.exportHead(of: conversation, for: reader) else {
                throw ServiceError.noConversation
            }
            return Export(
                shards, media, head.name, reader, [conversation], by: asker, hasPeople: false)
        }
    }
}
