import ChatMedia
import ChatModel
import ChatNode

// Files in the end.
extension SimulationRun {
    /// Every node comes to hold exactly the files that messages show: those of the album, and
    /// `others`.
    func checkFiles(beside others: Set<BlobID>) {
        let album = world.album
        pass(ms: 300_000) { album.currentStep == nil }
        if let step = album.currentStep {
            _ = fail("this never succeeds: \(step)")
            return
        }
        guard let member = world.members.first, let person = album.people.first else { return }
        // Rot in a file that nobody reads is found by nothing else within a run.
        member.node?.media.verifyEverywhere()
        // Sends that were held up have arrived by then, or their holds have ended.
        let quietMs = world.nowMs + 10_000
        pass(ms: 11_000) { world.nowMs >= quietMs }
        var shown = others
        for id in album.rooms {
            let entries = read("an album", as: person, on: member) {
                $0.entries(of: id, done: $1)
            }
            for entry in entries ?? [] {
                if case .message(let message) = entry.body {
                    shown.formUnion(message.content.blobs)
                }
            }
        }
        var problem = world.files.problem(shown: shown)
        for _ in 0..<30 where problem != nil && world.verdict.violation == nil {
            let nextMs = world.nowMs + 10_000
            pass(ms: 11_000) { world.nowMs >= nextMs }
            problem = world.files.problem(shown: shown)
        }
        if let problem { world.verdict.fail(problem.invariant, problem.text) }
        world.files.noteFates()
    }
}
