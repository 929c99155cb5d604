import ChatModel

/// Who may choose how long messages are kept. ``ExpiryModelTests`` has what then expires.
extension DumbChat {
    mutating func choose(_ id: ConversationID, _ user: UserID, _ wanted: Retention) -> Answer {
        guard var room = conversations[id], let member = room.present[user] else {
            return .refused(.notFound)
        }
        if room.kind == .group, member.role == .member { return .refused(.permissionDenied) }
        var present = Retention()
        for case .retention(let choice) in room.entries.map(\.body) { present = choice }
        if let obstacle = obstacle(to: user, in: id) {
            if wanted.text?.ms ?? .max < present.text?.ms ?? .max {
                return refuse(.permissionDenied, obstacle)
            }
            if wanted != present { reached.insert(.limitLiftedWithoutWriting) }
        }
        if wanted != present { log(&room, id, user: user, nil) { _ in .retention(wanted) } }
        conversations[id] = room
        return .done
    }
}
