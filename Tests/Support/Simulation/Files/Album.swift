import ChatModel
import Session

/// Two people who do nothing but exchange files, in three conversations, for as long as faults
/// strike. Each file has its own ``FileStory``; several run side by side.
// Confined to the thread that steps the scheduler.
final class Album: @unchecked Sendable {
    private static let names = ["painter", "collector"]
    private static let storiesMax = 6

    unowned let world: SimulatedWorld
    private(set) var people: [Identity] = []
    private(set) var rooms: [ConversationID] = []
    private var scripts: [Script] = []
    /// The ids of sends whose way to their leader is to be clogged.
    private var ambushes: [[UInt8]] = []

    init(world: SimulatedWorld) { self.world = world }

    /// Nil when every story has ended.
    var currentStep: String? { scripts.lazy.compactMap(\.currentStep).first }

    func start() {
        let script = Script(world: world)
        scripts.append(script)
        for name in Self.names {
            script.register(name) { [self] in people.append($0) }
        }
        for _ in 0..<3 {
            script.foundGroup("album") { [self] in
                people
            } keep: { [self] in
                rooms.append($0)
            }
        }
        script.add("begin to exchange files") { [self] _, done in
            next()
            done(true)
        }
    }

    func abandon() { for script in scripts { script.abandon() } }

    private func next() {
        world.later(ms: world.around(ms: 12_000)) { [self] in
            guard world.isStormy else { return }
            scripts.removeAll { $0.currentStep == nil }
            if scripts.count < Self.storiesMax {
                let script = Script(world: world)
                scripts.append(script)
                FileStory(album: self, script: script).plan()
            }
            next()
        }
    }

    // MARK: Late sends

    /// Holds a send up between its look-up and its leader. Chance alone hardly ever hits that gap.
    func ambush(_ cid: ClientMessageID) {
        if world.options.faults.contains(.clog) { ambushes = ambushes.suffix(1) + [cid.bytes] }
    }

    /// A node forwards commands. True when they are to be held up.
    func isAmbushed(_ frame: [UInt8]) -> Bool {
        guard let place = ambushes.firstIndex(where: { frame.contains($0) }) else { return false }
        ambushes.remove(at: place)
        return world.isStormy && !world.isMixed
    }
}
