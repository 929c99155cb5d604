import ChatEngine
import ChatModel
import ChatNode
import Session

// What those may read in the end who came and went, and what counts as unread.
extension SimulationRun {
    /// Somebody says something everywhere, until it stands by the newest rules: so every clock that
    /// was put right has been heard. False when that takes longer than a minute.
    func speakLast() -> Bool {
        let shards = Set(town.rooms.map { world.map.shard(of: $0.id.slot) })
        for _ in 0..<12 {
            for room in town.rooms {
                clients.first { room.residents.contains($0.user) }?.send(to: room)
            }
            let isNewest = settle(ms: 5_000) { [world] in
                world.noteLevels()
                return shards.allSatisfy { world.levels[$0] == .newest }
            }
            if isNewest { return true }
        }
        return fail("some shard does not go over to the newest rules, though all nodes know them")
    }

    /// A guest reads what was said while they were there, and not a word more.
    func readAsGuest(_ room: Town.Room, _ log: [Entry], on member: SimulatedMember) {
        // Older programs forget what somebody could read before they were put out.
        guard let guest = room.guest, world.options.oldLevel == nil,
            let found = entries(of: room, as: guest, on: member)
        else { return }
        let readable = ReadableEntries(of: guest, log, founders: room.founders)
        let wanted = log.filter { readable.contains($0.seq) }
        if let wrong = Set(wanted.map(\.seq)).symmetricDifference(found.map(\.seq)).min() {
            return world.verdict.fail(
                .membership,
                "in the end node \(member.number) shows \(guest) \(found.count) entries "
                    + "of \(room.id), \(wanted.count) are theirs to read; seq \(wrong) makes a "
                    + "difference")
        }
        for (entry, shown) in zip(wanted, found) {
            guard case .message(let message) = shown.body, message.isErased == readable.shows(entry)
            else { continue }
            return world.verdict.fail(
                .membership,
                "node \(member.number) shows \(guest) seq \(entry.seq) of \(room.id) as "
                    + "\(message.isErased ? "erased" : "it is"), which is wrong")
        }
        world.marks.reach(.readAsGuest)
    }

    /// Unread is what one may read, did not write, and did not mark as read.
    func checkUnread(
        _ view: ChangedView, _ log: WholeLog, of person: UserID, on member: SimulatedMember
    ) {
        if world.options.oldLevel != nil { return }
        let unread = log.entries.count { entry in
            guard case .message(let message) = entry.body, !message.isErased else { return false }
            return entry.from != person && entry.seq > view.read && entry.seq >= view.floor
        }
        if view.unread == unread { return }
        world.verdict.fail(
            .marks,
            "node \(member.number) counts \(view.unread) unread messages of \(view.conversation) "
                + "for \(person), who read up to seq \(view.read): there are \(unread)")
    }
}
