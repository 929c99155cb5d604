package import ChatModel

/// A message of the ``Diary``, and what its author knows of it.
package struct Note: Sendable {
    let room: ConversationID
    /// Empty when it has only a file.
    let text: String
    let blob: BlobID?
    /// Its shard's inner time before the first try: the message is not older.
    let askedInnerMs: Milliseconds
    /// Nil until it is acknowledged.
    package var seq: EntrySequence?
    /// Its author has asked to erase it.
    package var mayBeErased = false
    /// Its erasure was acknowledged, or some replica showed it as erased.
    package var isGone = false
    /// Some replica showed its text without its file.
    var isFileGone = false

    package init(in room: ConversationID, text: String, blob: BlobID?, askedInnerMs: Milliseconds) {
        (self.room, self.text, self.blob, self.askedInnerMs) = (room, text, blob, askedInnerMs)
    }
}

extension Entry {
    var message: Message? { if case .message(let message) = body { message } else { nil } }
}
