import ChatText

/// The service messages of one Telegram chat that tell who came and went.
///
/// The export has an identifier only for the person who acted. Those who were added or removed
/// have only a name, and who has that name is known once the whole chat is read.
struct TelegramNotices {
    private struct Named {
        let name: String
        let isArrival: Bool
        /// The person who acted, if they have this name.
        let actor: String?
        let position: Roster.Position
        /// The chat and the message, for the operator.
        let place: String
    }

    private var named: [Named] = []
    /// The keys of people, by their names in this chat.
    private var people: [String: Set<String>] = [:]

    mutating func meet(_ key: String, as name: String?) {
        if let name = name?.trimmed { people[name, default: []].insert(key) }
    }

    /// Takes `invite_members` or `remove_members`. Somebody who leaves removes themselves.
    mutating func add(
        _ entry: JSON, by actor: String?, at position: Roster.Position, place: String
    ) {
        for name in entry["members"].array.compactMap({ $0.text?.trimmed }) {
            named.append(
                Named(
                    name: name, isArrival: entry["action"].text == "invite_members",
                    actor: entry["actor"].text?.trimmed == name ? actor : nil,
                    position: position, place: place))
        }
    }

    /// Takes a notice that somebody joined by themselves.
    mutating func addArrival(of actor: String, _ entry: JSON, at position: Roster.Position) {
        let name = entry["actor"].text?.trimmed ?? actor
        meet(actor, as: name)
        named.append(
            Named(name: name, isArrival: true, actor: actor, position: position, place: ""))
    }

    /// Tells the roster, and returns the names whose last notice is a removal. A removal counts for
    /// all who have the name, since an admin may remove a namesake.
    func tell(_ roster: inout Roster) -> Set<String> {
        var removed: Set<String> = []
        for one in named {
            let keys = people[one.name, default: []]
            let isAmbiguous = keys.count > 1
            guard one.isArrival else {
                removed.insert(one.name)
                let doubt =
                    "\(one.place): \(keys.count) people are called \(one.name), and the export "
                    + "does not say who went. Each counts as gone until they write again."
                for key in keys {
                    roster.note(
                        .departure, of: key, at: one.position, doubt: isAmbiguous ? doubt : nil)
                }
                continue
            }
            if !isAmbiguous { removed.remove(one.name) }
            for key in keys {
                let isCertain = !isAmbiguous || key == one.actor
                roster.note(isCertain ? .arrival : .possibleArrival, of: key, at: one.position)
            }
        }
        return removed
    }
}
