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
            script.add("register \(name)") { [self] in register(name, on: $0, done: $1) }
        }
        for number in 0..<3 {
            let cid = world.messageID(ofRequest: world.nextRequestNumber())
            script.add("found album \(number)") { [self] in found(cid, on: $0, done: $1) }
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

    private func register(_ name: String, on member: SimulatedMember, done: @escaping Script.Done) {
        let request = Registration(
            username: name, password: Town.password, displayName: nil, deviceName: "first")
        let signIn = SignInRequest(
            username: name, password: Town.password, deviceName: "camera", network: "")
        // Only a sign-in tells whether a try without an answer made the account.
        world.call(member) {
            $0.register(request, answer: $1)
        } done: { [self] _ in
            world.call(member) {
                $0.signIn(signIn, answer: $1)
            } done: { [self] outcome in
                guard let signedIn = outcome.value else { return done(false) }
                people.append(Town.Device(signedIn).identity)
                done(true)
            }
        }
    }

    private func found(
        _ cid: ClientMessageID, on member: SimulatedMember, done: @escaping Script.Done
    ) {
        let request = ChangeRequest.createGroup(members: [people[1].user], title: "album", cid: cid)
        world.call(member) { [self] in
            $0.submit(request, by: people[0], answer: $1)
        } done: {
            [self] outcome in
            guard case .conversation(let room, _)? = outcome.value else { return done(false) }
            rooms.append(room)
            done(true)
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
