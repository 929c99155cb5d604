import Bytes
import ChatEngine
import ChatModel
import LSMTree
import NodeFeatures
import Platform
import Session
import ShardStore
import Simulation
import Testing

@testable import ChatNode
@testable import ClusterControl
@testable import NodeCore

/// A whole node on a disk that fills up, and one whose tables become corrupt.
@Suite("A node and its disk")
struct DiskTests {
    /// A node with two users whose conversation is compared with what was acknowledged.
    private final class Stage {
        let world: SimulatedNode
        let ann: Identity
        let bob: Identity
        var conversation: ConversationID?
        /// Texts by seq; nil: erased.
        var model: [EntrySequence: String?] = [:]
        private var cid: UInt64 = 0
        var generator: SplitMix64

        init(seed: UInt64, _ configure: @escaping SimulatedNode.Configure = { _ in }) throws {
            (world, ann, bob) = try SimulatedNode.withAnnAndBob(seed: seed, configure)
            generator = SplitMix64(seed: seed)
        }

        var disk: DiskReport { world.node?.reports.storage().disk ?? DiskReport() }

        func send() -> ServiceError? {
            cid += 1
            let text = (0..<120).map { _ in String(generator.next(), radix: 36) }.joined()
            return submit(.send(.init(text: text), to: .user(bob.user), cid: cid)) { sent in
                conversation = sent.conversation
                model[sent.seq] = .some(text)
            }
        }

        func erase(_ seq: EntrySequence) -> ServiceError? {
            guard let conversation else { return ServiceError(.internal, "nothing was sent") }
            cid += 1
            return submit(.erase(seq, in: conversation, cid: cid)) { sent in
                model[seq] = .some(nil)
                model[sent.seq] = .some(nil)
            }
        }

        private func submit(_ request: ChangeRequest, kept: (Sent) -> Void) -> ServiceError? {
            let answer = world.change(request, by: ann)
            guard let sent = answer?.sent else {
                return answer?.refusal ?? ServiceError(.internal, "no answer")
            }
            kept(sent)
            return nil
        }

        /// Every acknowledged message is there, and nothing else.
        func check(_ comment: Comment) throws {
            let conversation = try #require(conversation)
            var found: [EntrySequence: String?] = [:]
            for entry in world.entries(conversation, for: ann) {
                if case .message(let message) = entry.body {
                    found[entry.seq] = .some(message.isErased ? nil : message.content.text)
                }
            }
            for (seq, text) in model where text != nil || found[seq] != nil {
                #expect(found[seq] == .some(text), "entry \(seq), \(comment)")
            }
            #expect(world.failure == nil, comment)
        }

        /// Sends ten messages a second until one is refused.
        func fill(max: Int = 1_000) -> ServiceError? {
            for _ in 0..<max {
                if let error = send() { return error }
                world.pass(.milliseconds(100))
            }
            return nil
        }
    }

    @Test("The ballast is written in the first seconds, and the report says so")
    func ballast() throws {
        let stage = try Stage(seed: 1)
        stage.world.pass(.seconds(5))
        let bytes = UInt64(stage.world.files.contents("/magpie/ballast")?.count ?? 0)
        #expect(bytes == 2 * (64 << 10), "two segments of the log")
        #expect(stage.disk.ballastBytes == bytes && stage.disk.room == .ample)
        #expect(stage.disk.usedBytes > bytes && stage.disk.usedBytes <= stage.world.files.usedBytes)
        stage.world.stop()
    }

    @Test("A ballast of the largest size, as 0.5.0 wrote it, shrinks to what the rows need")
    func oldBallast() throws {
        let stage = try Stage(seed: 1) { $0.memoryBudget = 1 << 20 }
        stage.world.stop()
        stage.world.files.setContents("/magpie/ballast", [UInt8](repeating: 0, count: 1 << 20))
        #expect(stage.world.boot())
        stage.world.pass(.seconds(2))
        #expect(stage.world.files.contents("/magpie/ballast")?.count == 128 << 10)
        stage.world.stop()
    }

    @Test("An idle node gets a burst, then its disk fills: the ballast has room for all rows")
    func burst() throws {
        let stage = try Stage(seed: 4) { $0.memoryBudget = 8 << 20 }
        let (world, files) = (stage.world, stage.world.files)
        world.pass(.seconds(65))
        #expect(stage.disk.ballastBytes == 128 << 10)
        for _ in 0..<30 {
            for _ in 0..<10 { #expect(stage.send() == nil) }
            world.pass(.milliseconds(100))
        }
        let tree = try #require(world.node).store.tree
        #expect(tree.statistics.tableBytes == 0 && tree.memtableBytes > 400 << 10)
        #expect(stage.disk.ballastBytes >= 2 * UInt64(tree.memtableBytes))
        files.setCapacity(files.usedBytes)
        #expect(stage.erase(3) == nil)
        world.pass(.seconds(2))
        #expect(stage.disk.ballastGivenUp == 1 && stage.send()?.code == .readOnly)
        try #require(world.call { $0.store.flush(answer: $1) }).get()
        world.pass(.seconds(30))
        #expect(tree.statistics.tableBytes > 0 && tree.isQuiet && !stage.disk.isWaiting)
        world.cutPower(seed: 4)
        #expect(world.boot(), "\(world.startFailure ?? "")")
        try stage.check("after a power cut on the full disk")
        world.stop()
    }

    @Test("A disk that fills up: messages are refused, erasures are not; with room it goes on")
    func fills() throws {
        let stage = try Stage(seed: 2)
        stage.world.pass(.seconds(5))
        let files = stage.world.files
        files.setCapacity(files.usedBytes - stage.disk.ballastBytes + ((256 + 600) << 10))
        #expect(stage.send() == nil)
        let refusal = try #require(stage.fill())
        #expect(refusal.code == .readOnly && refusal.detail.contains("disk is full"))
        #expect(stage.model.count > 50, "the room was used")
        #expect(stage.disk.room == .short)
        for seq in stage.model.keys.sorted().prefix(20) { #expect(stage.erase(seq) == nil) }
        #expect(stage.world.incidents.value.contains { $0.contains("new messages are refused") })
        files.setCapacity(1 << 40)
        stage.world.pass(.seconds(10))
        #expect(stage.send() == nil)
        #expect(stage.disk.room == .ample)
        #expect(stage.disk.ballastBytes == 256 << 10)
        try stage.check("before the restart")
        stage.world.stop()
        #expect(stage.world.boot())
        try stage.check("after it")
        stage.world.stop()
    }

    @Test("A disk without a byte left: the ballast goes, nothing is lost, and all comes back")
    func exhausted() throws {
        let stage = try Stage(seed: 3)
        stage.world.pass(.seconds(5))
        #expect(stage.fill(max: 100) == nil)
        let files = stage.world.files
        files.setCapacity(files.usedBytes)
        stage.world.pass(.seconds(3))
        #expect(files.contents("/magpie/ballast") == nil)
        #expect(stage.disk.ballastGivenUp == 1 && stage.disk.room == .short)
        #expect(stage.send()?.code == .readOnly)
        // Somebody else takes what the ballast gave.
        files.setCapacity(files.usedBytes)
        stage.world.pass(.seconds(3))
        #expect(stage.disk.room == .exhausted)
        #expect(stage.erase(3) == nil)
        files.setCapacity(1 << 40)
        stage.world.pass(.seconds(10))
        #expect(stage.disk.room == .ample && stage.disk.ballastBytes == 256 << 10)
        #expect(stage.send() == nil)
        try stage.check("with room")
        stage.world.cutPower(seed: 3)
        #expect(stage.world.boot())
        try stage.check("after a power cut")
        stage.world.stop()
    }

    @Test("Room that comes and goes at random: no restart, and nothing is lost", arguments: 0..<6)
    func random(seed: UInt64) throws {
        let stage = try Stage(seed: seed &+ 40)
        let files = stage.world.files
        var (refused, taken) = (0, 0)
        for step in 0..<160 {
            switch stage.generator.next() % 8 {
            case 0: files.setCapacity(files.usedBytes + stage.generator.next() % (900 << 10))
            case 1: files.setCapacity(files.usedBytes + stage.generator.next() % 4_000)
            case 2: files.setCapacity(1 << 40)
            case 3: stage.world.pass(.seconds(Int(stage.generator.next() % 5)))
            case 4:
                let known = stage.model.keys.sorted()
                if let seq = known.randomElement(using: &stage.generator),
                    stage.model[seq] != .some(nil)
                {
                    _ = stage.erase(seq)
                }
            case 5 where step % 3 == 0: stage.world.pass(.seconds(700))
            default:
                for _ in 0..<12 {
                    if stage.send() == nil { taken += 1 } else { refused += 1 }
                }
            }
            #expect(stage.world.failure == nil, "seed \(seed), step \(step)")
        }
        #expect(taken > 20 && refused > 5, "seed \(seed): \(taken) taken, \(refused) refused")
        files.setCapacity(1 << 40)
        stage.world.pass(.seconds(20))
        #expect(stage.send() == nil, "seed \(seed)")
        #expect(stage.disk.room == .ample && stage.disk.ballastBytes == 256 << 10, "seed \(seed)")
        try stage.check("seed \(seed)")
        stage.world.cutPower(seed: seed)
        #expect(stage.world.boot(), "seed \(seed)")
        try stage.check("seed \(seed), after a power cut")
        stage.world.stop()
    }

    @Test("Too many open files: the node waits, says so, and goes on by itself")
    func tooManyFiles() throws {
        let stage = try Stage(seed: 8)
        stage.world.pass(.seconds(5))
        let node = try #require(stage.world.node)
        #expect(node.reports.takesWrites)
        stage.world.files.inject(
            DiskFault([.create, .open, .list], .tooManyFiles, on: "/magpie", .always))
        let refusal = try #require(stage.fill())
        #expect(refusal.code == .unavailable && refusal.detail.contains("too many files open"))
        #expect(!node.reports.takesWrites && stage.disk.room == .ample)
        #expect(stage.disk.ballastBytes >= 128 << 10, "room is not what is missing")
        #expect(stage.world.incidents.value.contains { $0.contains("too many open files") })
        try stage.check("while nothing can be opened")
        stage.world.pass(.seconds(60))
        stage.world.files.clearFaults()
        stage.world.pass(.seconds(10))
        #expect(node.reports.takesWrites && stage.send() == nil)
        try stage.check("afterwards")
        stage.world.cutPower(seed: 8)
        #expect(stage.world.boot())
        try stage.check("after a power cut")
        stage.world.stop()
    }

    @Test("A start with too many open files is refused with the remedy, not taken for damage")
    func tooManyFilesAtStart() throws {
        let stage = try Stage(seed: 10)
        stage.world.stop()
        for place in ["/magpie/tree", "/magpie/log", "/magpie/blobs"] {
            stage.world.files.inject(DiskFault([.open, .list], .tooManyFiles, on: place, .always))
            #expect(!stage.world.boot(), "\(place)")
            let said = stage.world.startFailure ?? ""
            #expect(said.contains("too many open files") && said.contains("ulimit"), "\(said)")
            stage.world.files.clearFaults()
        }
        #expect(stage.world.boot())
        stage.world.stop()
    }

    @Test("With few files to open the tree keeps fewer tables", arguments: [100, 150, 600, 5_000])
    func shares(total: Int) {
        let shares = OpenFileShares(of: total)
        let sum = shares.log + shares.volumes + shares.uploads + shares.tables
        #expect(sum <= min(total, OpenFileShares.most))
        #expect(shares.tables >= min(total, OpenFileShares.most) / 3)
        #expect(NodeConfiguration.openFiles(ofAllowed: 300) == 150)
        #expect(OpenFileShares(of: .max).tables == 2_000)
    }

    @Test("Files that cannot be closed to others are told, and the node starts")
    func rights() {
        let world = SimulatedNode(seed: 12)
        world.files.inject(DiskFault([.takeRights], .denied, .always))
        #expect(world.boot())
        #expect(world.incidents.value.contains { $0.contains("other users of this machine") })
        world.stop()
    }

    @Test("A budget is kept to, whatever the volume has")
    func budget() throws {
        let stage = try Stage(seed: 5) { $0.diskBudget = 1_400 << 10 }
        let refusal = try #require(stage.fill())
        #expect(refusal.code == .readOnly)
        stage.world.pass(.seconds(5))
        #expect(stage.world.files.usedBytes < 1_400 << 10)
        #expect(stage.model.count > 50)
        try stage.check("at the budget")
        stage.world.stop()
        // More is allowed after a restart with another one.
        stage.world.configure = { $0.diskBudget = 20 << 20 }
        #expect(stage.world.boot())
        stage.world.pass(.seconds(5))
        #expect(stage.send() == nil)
        stage.world.stop()
    }

    @Test("A budget in which no message would ever be taken is refused at the start")
    func smallBudget() {
        let world = SimulatedNode(seed: 9)
        world.configure = { $0.diskBudget = 700 << 10 }
        #expect(!world.boot())
        #expect(world.startFailure?.contains("too small") == true, "\(world.startFailure ?? "")")
    }

    @Test("A full disk at the start: the ballast makes room for it")
    func start() throws {
        let stage = try Stage(seed: 6)
        stage.world.pass(.seconds(5))
        #expect(stage.fill(max: 50) == nil)
        stage.world.stop()
        let files = stage.world.files
        files.setCapacity(files.usedBytes)
        #expect(stage.world.boot(), "\(stage.world.startFailure ?? "")")
        try stage.check("on a full disk")
        stage.world.stop()
    }

    // MARK: Corruption

    @Test("Alone, a node whose scrub finds corruption says so, refuses what needs it, and goes on")
    func scrubAlone() throws {
        let stage = try Stage(seed: 7)
        #expect(stage.fill(max: 60) == nil)
        stage.world.stop()
        #expect(stage.world.boot())
        stage.world.pass(.seconds(5))
        let sound = try #require(stage.world.node?.reports.storage())
        #expect(sound.scrub.lastRound?.tables ?? 0 > 0 && sound.quarantined.isEmpty)
        stage.world.stop()
        try stage.world.files.damageLargestTable()
        // A start reads the ends of tables alone. Without its bookmark, the scrub begins a round.
        stage.world.files.lose("/magpie/tree/SCRUB")
        #expect(stage.world.boot(), "\(stage.world.startFailure ?? "")")
        stage.world.pass(.seconds(5))
        let report = try #require(stage.world.node?.reports.storage())
        #expect(report.scrub.lastRound?.findings == 1 && report.quarantined.count == 1)
        #expect(report.quarantined.first?.keyspace == "entries")
        #expect(stage.world.incidents.value.contains { $0.contains("quarantine") })
        #expect(stage.world.failure == nil)
        let page = stage.world.call { (node, answer: @escaping Answer<PageView>) in
            guard let conversation = stage.conversation else { return }
            node.conversations.page(
                conversation, .after(0), limit: 10, for: stage.ann, answer: answer)
        }
        #expect(page?.error?.code == .internal)
        #expect(stage.send()?.code == .readOnly)
        #expect(stage.world.register("carol") != nil, "what is elsewhere goes on")
        #expect(stage.world.failure == nil)
        stage.world.stop()
    }
}
