package import ChatModel

/// Sorts the marks of a log entry into runs, each of which becomes one ``EventBody/marks(_:_:)``.
///
/// All members answer a message with a mark, and all hear each mark. Told one by one, the marks of
/// a hundred members would be ten thousand steps of their sessions. As a run they are a hundred.
package struct MarkRuns {
    /// The newest marks of some members of one conversation, and who is to hear them.
    package struct Run {
        package let conversation: ConversationID
        package let audience: [UserID]
        /// One for each member at most. Only small groups share marks, so a search is short.
        package fileprivate(set) var marks: [MarkView]
    }

    private var runs: [Run] = []
    /// The place of each conversation's last run.
    private var places: [ConversationID: Int] = [:]

    package init() {}

    /// True while there is nothing to take.
    package var isEmpty: Bool { runs.isEmpty }

    /// Adds a mark, which replaces an earlier one of its member. Another audience begins another
    /// run, so that everybody hears exactly the marks that moved while they were a member.
    package mutating func add(
        _ mark: MarkView, in conversation: ConversationID, for audience: [UserID]
    ) {
        guard let place = places[conversation], runs[place].audience == audience else {
            places[conversation] = runs.count
            return runs.append(Run(conversation: conversation, audience: audience, marks: [mark]))
        }
        if let earlier = runs[place].marks.firstIndex(where: { $0.user == mark.user }) {
            runs[place].marks[earlier] = mark
        } else {
            runs[place].marks.append(mark)
        }
    }

    /// Returns the runs in the order in which they began, and starts again from nothing.
    package mutating func take() -> [Run] {
        places = [:]
        return exchange(&runs, with: [])
    }
}
