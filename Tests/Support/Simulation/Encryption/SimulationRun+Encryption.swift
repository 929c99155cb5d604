import ChatModel
import Session

extension SimulationRun {
    /// All encrypted messages get through, and every node has them with their key epochs.
    func checkHuddle() {
        let huddle = world.huddle
        pass(ms: 600_000) { huddle.currentStep == nil }
        if let step = huddle.currentStep { _ = fail("this never succeeds: \(step)") }
        for member in world.members where world.verdict.violation == nil {
            let (reader, group) = (huddle.people[0], huddle.group)
            let log = read("a log", as: reader, on: member) { $0.entries(of: group, done: $1) }
            let keyEpochs = read("key epochs", as: reader, on: member) {
                $0.keyEpochs(of: group, done: $1)
            }
            guard let log, let keyEpochs else { return }
            let checker = HuddleChecker(reader: reader.user, keyEpochs: keyEpochs)
            if let problem = checker.problem(in: log, acknowledged: huddle.acknowledged) {
                world.verdict.fail(.encryption, "on node \(member.number), \(problem)")
            }
        }
    }
}
