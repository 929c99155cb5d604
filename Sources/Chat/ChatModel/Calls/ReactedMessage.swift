/// One of a user's own messages to which others have lately reacted.
package struct ReactedMessage: Equatable, Sendable {
    /// An inbox has at most so many.
    package static let countMax: Int = 20

    package var message: Entry
    /// The last few who have reacted, the newest first.
    package var reactors: [ReactorView]
    /// The reactions of further people.
    package var moreCount: UInt64
    /// When the first of `reactors` last added one.
    package var atMs: Milliseconds

    package init(message: Entry, reactors: [ReactorView], moreCount: UInt64, atMs: Milliseconds) {
        (self.message, self.reactors) = (message, reactors)
        (self.moreCount, self.atMs) = (moreCount, atMs)
    }
}

/// A part of a user's inbox.
package struct InboxView: Equatable, Sendable {
    package var list: ListView<InboxItem>
    /// Only the first part has them. The one with the newest reaction comes first.
    package var reacted: [ReactedMessage]

    package init(list: ListView<InboxItem>, reacted: [ReactedMessage] = []) {
        (self.list, self.reacted) = (list, reacted)
    }
}
