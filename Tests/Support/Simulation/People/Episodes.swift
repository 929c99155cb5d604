/// Plays one ``Episode`` after another for as long as faults strike.
// Confined to the thread that steps the scheduler.
final class Episodes: @unchecked Sendable {
    private let world: SimulatedWorld
    private var played: [Episode] = []
    let script: Script

    init(world: SimulatedWorld) {
        self.world = world
        script = Script(world: world)
    }

    func start() {
        world.later(ms: UInt64(world.draw(60_000))) { [self] in
            guard world.isStormy, let restriction = world.pick(Restriction.allCases) else { return }
            let episode = Episode(number: played.count, restriction, world: world, script: script)
            played.append(episode)
            episode.plan()
            episode.step("end") { [self] _, done in
                start()
                done(true)
            }
        }
    }

    /// No crash, snapshot or rebuilt index may have brought back anything of a deleted account.
    func revisitDeletions() {
        for episode in played where episode.restriction.isDeletion {
            episode.planForbiddenAttempts()
        }
    }
}
