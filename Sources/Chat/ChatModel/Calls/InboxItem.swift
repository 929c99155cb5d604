/// What one conversation has for a member's inbox.
package struct InboxItem: Equatable, Sendable {
    /// The most mentions above the read mark, and the most below it.
    package static let mentionsMax: Int = 30

    /// The first mentions that lie above the read mark or still count, or only those that count.
    package var mentions: PageView
    /// The threads that count, with their roots and newest replies; nil if none does.
    package var threads: PageView?

    package init(mentions: PageView, threads: PageView?) {
        (self.mentions, self.threads) = (mentions, threads)
    }

    /// About the size of its entries in an answer.
    package var estimatedBytes: Int {
        (mentions.entries + (threads?.entries ?? [])).reduce(0) { $0 + $1.estimatedBytes }
    }
}
