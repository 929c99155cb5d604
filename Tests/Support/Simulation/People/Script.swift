/// Steps that run in turn. Each is repeated, on one node or another, until it succeeds.
// Confined to the thread that steps the scheduler.
final class Script: @unchecked Sendable {
    typealias Done = @Sendable (_ hasSucceeded: Bool) -> Void
    typealias Step = @Sendable (SimulatedMember, @escaping Done) -> Void

    unowned let world: SimulatedWorld
    private var steps: [(name: String, run: Step)] = []

    init(world: SimulatedWorld) { self.world = world }

    /// Nil when all steps are done.
    var currentStep: String? { steps.first?.name }

    func add(_ name: String, _ step: @escaping Step) {
        steps.append((name, step))
        if steps.count == 1 { world.later(ms: 1) { [self] in run() } }
    }

    /// Drops the remaining steps, which hold on to their owner.
    func abandon() { steps = [] }

    /// The pause grows because a cluster with an older program refuses for minutes.
    private func run(pauseMs: UInt64 = 250) {
        guard let step = steps.first else { return }
        let done: Done = { [self] hasSucceeded in
            guard hasSucceeded else {
                return world.later(ms: pauseMs) { [self] in run(pauseMs: min(2 * pauseMs, 16_000)) }
            }
            world.trace.note("done: \(step.name)")
            steps.removeFirst()
            run()
        }
        guard let member = world.pick(world.serving) else { return done(false) }
        step.run(member, done)
    }
}
