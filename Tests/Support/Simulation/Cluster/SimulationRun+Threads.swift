import ChatModel

// The rows that find the replies of a thread agree with the log, whatever faults struck.
extension SimulationRun {
    /// Reads the room's longest threads, and its newest page without the replies.
    func readThreads(
        _ room: Town.Room, _ log: [Entry], as reader: UserID, on member: SimulatedMember
    ) {
        func page(_ part: PagePart) -> PageView? {
            read("a thread", as: reader, on: member) { $0.page(part, of: room.id, done: $1) }
        }
        func compare(_ found: [Entry], with wanted: some Sequence<Entry>, _ what: String) {
            if found.map(\.seq) == wanted.map(\.seq) { return }
            world.verdict.fail(
                .recovery,
                "node \(member.number) shows \(found.map(\.seq)) as \(what) in \(room.id), "
                    + "its log has \(wanted.map(\.seq))")
        }
        let replies = log.filter { entry in
            guard case .message(let message) = entry.body else { return false }
            return message.content.isInThread && !message.isErased
        }
        let threads = Dictionary(grouping: replies) { $0.body.thread?.root ?? 0 }
            .sorted { ($0.value.count, $0.key) > ($1.value.count, $1.key) }
        for (root, wanted) in threads.prefix(5) {
            guard let page = page(.thread(root, .newest)) else { return }
            compare(page.entries, with: wanted.suffix(200), "the thread of seq \(root)")
            if page.threads.map(\.replyCount) != [UInt64(wanted.count)] {
                world.verdict.fail(
                    .recovery,
                    "node \(member.number) counts \(page.threads.map(\.replyCount)) replies to seq "
                        + "\(root) of \(room.id), its log has \(wanted.count)")
            }
            if wanted.count > 1 { world.marks.reach(.threadRead) }
        }
        let filter = EntryFilter(hasReplies: false)
        guard !threads.isEmpty, let page = page(.filtered(filter, .newest)) else { return }
        let shown = log.filter { !$0.body.isHiddenReply && $0.seq >= page.covered?.first ?? 0 }
        compare(page.entries, with: shown, "the page without replies")
    }
}
