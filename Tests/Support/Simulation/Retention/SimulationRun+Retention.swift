import ChatModel
import Session

// Retention and backups in the end.
extension SimulationRun {
    /// What is due expires on every node, and leaves the hits and the unread counts. Returns the
    /// files that the diary still shows.
    func checkRetention() -> Set<BlobID> {
        let diary = world.diary
        guard finish({ diary.currentStep }) else { return [] }
        diary.setExempt(false)
        guard finish({ diary.currentStep }) else { return [] }
        var unchecked = world.members[...]
        var problem = retentionProblem(among: &unchecked)
        // A stamp that is slightly ahead of the clock stands still for up to a minute.
        for _ in 0..<60 where problem != nil && world.verdict.violation == nil {
            let nextMs = world.nowMs + 3_000
            // At a fixed pace, each look could meet the same job that wakes the compaction lane.
            pass(ms: 4_000) {
                world.nowMs >= nextMs && unchecked.first.flatMap(diary.obstacle) == nil
            }
            problem = retentionProblem(among: &unchecked)
        }
        if let problem { world.verdict.fail(.retention, problem) }
        // The last look may have woken the compaction lane, which must be quiet for the next.
        var logs: [[Entry]]?
        let isRead = finish {
            logs = logs ?? diary.look(at: world.members[0])
            return logs == nil ? "read the diary's rows" : nil
        }
        guard isRead, let logs else { return [] }
        for member in world.members { readDiary(logs, on: member) }
        return Set(logs.joined().flatMap { $0.message?.content.blobs ?? [] })
    }

    /// The backup under way ends, and a last one must complete.
    func checkBackups() {
        let backups = world.backups
        guard finish({ backups.currentStep }) else { return }
        let count = world.marks.count(.backupComplete)
        backups.begin()
        guard finish({ backups.currentStep }), world.marks.count(.backupComplete) == count else {
            return
        }
        _ = fail("no backup completes after the faults ended")
    }

    private func finish(_ currentStep: () -> String?) -> Bool {
        pass(ms: 600_000) { currentStep() == nil }
        if let step = currentStep() { return fail("this never succeeds: \(step)") }
        return world.verdict.violation == nil
    }

    /// Removes the nodes that pass. A look at one node also reads the trees of holders, and may
    /// wake their compaction lanes, so not all nodes can be read at one moment.
    private func retentionProblem(among members: inout ArraySlice<SimulatedMember>) -> String? {
        let diary = world.diary
        while let member = members.first {
            guard let logs = diary.look(at: member) else {
                return "the rows of node \(member.number) cannot be read: "
                    + (diary.obstacle(at: member) ?? "a read fails")
            }
            for (room, log) in zip(diary.rooms, logs) {
                let due = diary.checker.firstDue(
                    in: log, within: Diary.shortMsMax, readSeq: diary.readSeqs[room] ?? 0)
                if let due { return "seq \(due) of \(room) never expires on node \(member.number)" }
            }
            members.removeFirst()
        }
        return nil
    }

    private func readDiary(_ logs: [[Entry]], on member: SimulatedMember) {
        let (diary, reader) = (world.diary, world.diary.people[1])
        let feed = read("the list of changes", as: reader, on: member) { $0.feed(done: $1) }
        for (room, log) in zip(diary.rooms, logs) {
            let query = SearchQuery(text: Diary.word, conversation: room, limit: 100)
            let hits = read("its hits", as: reader, on: member) { $0.hits(of: query, done: $1) }
            guard let hits else { return }
            diary.checker.found(hits.map(\.seq), in: log, on: member.number)
            guard let view = feed?.last(where: { $0.conversation == room }) else {
                return world.verdict.fail(.streams, "node \(member.number) does not list \(room)")
            }
            // Older programs go on counting a message that was erased.
            let hasErasures = log.contains { $0.body.target != nil }
            if world.options.oldLevel != nil, hasErasures { continue }
            diary.checker.counted(
                unread: view.unread, readSeq: view.read, in: log, on: member.number)
        }
    }
}
