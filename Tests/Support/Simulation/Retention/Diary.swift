import ChatModel
import ChatNode
import NodeFeatures
import Replication
import Routing
import Session
import WireProtocol

/// One person writes notes for as long as faults strike, and another reads some. Each of their
/// conversations has another retention, and an operator exempts one of them now and then.
// Confined to the thread that steps the scheduler.
final class Diary: @unchecked Sendable {
    /// Stands in every text.
    static let word = "diary"
    /// Lifetimes are this short, or outlast the run.
    static let shortMsMax: Milliseconds = 40_000
    /// One page of hits has them all.
    private static let notesMax = 100
    private static let scriptsMax = 4

    unowned let world: SimulatedWorld
    var checker: RetentionChecker
    /// The writer and the reader.
    private(set) var people: [Identity] = []
    /// The first is exempt at times.
    private(set) var rooms: [ConversationID] = []
    /// The reader's acknowledged marks.
    private(set) var readSeqs: [ConversationID: EntrySequence] = [:]
    /// Each shard's inner time when it was first seen under rules that limit leaps.
    var firstInnerMs: [GroupID: Milliseconds] = [:]
    /// Waits while older programs run. Notes do not, so some are older than their shard's rules.
    private let choices: Script
    private var scripts: [Script] = []
    private var noteCount = 0

    init(world: SimulatedWorld) {
        self.world = world
        checker = RetentionChecker(verdict: world.verdict, marks: world.marks)
        choices = Script(world: world)
    }

    /// Nil when all that was begun has ended.
    var currentStep: String? { (scripts + [choices]).lazy.compactMap(\.currentStep).first }

    /// One in which nothing expires during a run.
    var lastingRoom: ConversationID? {
        rooms.first { checker.rules[$0]?.text?.ms ?? 0 > Self.shortMsMax }
    }

    func start() {
        let script = Script(world: world)
        scripts.append(script)
        for name in ["diarist", "confidant"] {
            script.register(name) { [self] in people.append($0) }
        }
        func short() -> Lifetime { Lifetime(ms: Self.shortMsMax - UInt64(world.draw(35_000))) }
        let year = Lifetime(ms: 365 * 86_400_000)
        let rules = [
            Retention(text: short()), Retention(text: short()), Retention(files: short()),
            Retention(text: year, files: year), Retention(text: Lifetime(endsWhenReceived: true)),
        ]
        for rule in rules {
            script.foundGroup("diary") { [self] in
                people
            } keep: { [self] room in
                rooms.append(room)
                checker.rules[room] = rule
                choices.add("choose a retention") { [self] member, done in
                    submit(.setRetention(room, rule), by: people[0], on: member, done: done)
                }
            }
        }
        script.add("begin a diary") { [self] _, done in
            next()
            done(true)
        }
    }

    func abandon() { for script in scripts + [choices] { script.abandon() } }

    func setExempt(_ isExempt: Bool) {
        choices.add("set an exemption") { [self] member, done in
            world.call(member) { [self] in
                $0.routes.call(
                    isExempt ? RetentionCalls.addExemption : RetentionCalls.removeExemption,
                    rooms[0], by: nil, answer: $1)
            } done: {
                done($0.value != nil)
            }
        }
    }

    private func next() {
        world.later(ms: world.around(ms: 7_000)) { [self] in
            guard world.isStormy, noteCount < Self.notesMax else { return }
            if choices.currentStep == nil, world.isDrawn(4) { setExempt(world.isDrawn(2)) }
            scripts.removeAll { $0.currentStep == nil }
            if scripts.count < Self.scriptsMax, let room = world.pick(rooms) { write(in: room) }
            next()
        }
    }

    // MARK: Notes

    private func write(in room: ConversationID) {
        let script = Script(world: world)
        scripts.append(script)
        noteCount += 1
        let number = world.nextRequestNumber()
        let cid = world.messageID(ofRequest: number)
        let hasFile = world.isDrawn(checker.rules[room]?.files == nil ? 5 : 2)
        let text = hasFile && world.isDrawn(3) ? "" : "\(PlatterLedger.mark(number)) \(Self.word)"
        let upload = FileUpload(world: world, by: people[0])
        if hasFile { script.add("upload a note's file", upload.run) }
        script.add("send a note") { [self] member, done in
            let note =
                checker.notes[cid]
                ?? Note(in: room, text: text, blob: upload.blob, askedInnerMs: innerMs(of: room))
            checker.notes[cid] = note
            send(note, cid, on: member, done: done)
        }
        switch world.draw(6) {
        case 0:
            script.wait(ms: world.around(ms: 30_000))
            erase(cid, in: script)
        case 1, 2:
            script.wait(ms: world.around(ms: 10_000))
            read(cid, in: script)
        default: break
        }
    }

    private func send(
        _ note: Note, _ cid: ClientMessageID, on member: SimulatedMember,
        done: @escaping Script.Done
    ) {
        let media = note.blob.map { [MediaReference(blob: $0, name: "f")] } ?? []
        let request = MessageRequest.send(
            .conversation(note.room), cid: cid,
            content: MessageContent(text: note.text, media: media))
        world.call(member) { [self] in
            $0.changes.submit(.message(request), by: people[0], answer: $1)
        } done: { [self] outcome in
            switch outcome {
            case .answer(.success(.sent(let sent))):
                checker.notes[cid]?.seq = sent.seq
                done(true)
            // The file was condemned before it was sent.
            case .answer(.failure(let error)): done(error.code == .notFound && note.blob != nil)
            default: done(false)
            }
        }
    }

    private func erase(_ target: ClientMessageID, in script: Script) {
        let cid = world.messageID(ofRequest: world.nextRequestNumber())
        script.add("erase a note") { [self] member, done in
            guard let note = checker.notes[target], let seq = note.seq, !note.isGone else {
                return done(true)
            }
            checker.notes[target]?.mayBeErased = true
            let request = ChangeRequest.message(.erase(note.room, target: seq, cid: cid))
            submit(request, by: people[0], on: member) { [self] isErased in
                if isErased { checker.notes[target]?.isGone = true }
                done(isErased)
            }
        }
    }

    private func read(_ cid: ClientMessageID, in script: Script) {
        script.add("mark a note as read") { [self] member, done in
            guard let note = checker.notes[cid], let seq = note.seq else { return done(true) }
            checker.readSeqs[note.room] = max(checker.readSeqs[note.room] ?? 0, seq)
            let mark = MarkRequest(conversation: note.room, delivered: seq, read: seq)
            submit(.mark(mark), by: people[1], on: member) { [self] isMarked in
                if isMarked { readSeqs[note.room] = max(readSeqs[note.room] ?? 0, seq) }
                done(isMarked)
            }
        }
    }

    private func submit(
        _ request: ChangeRequest, by person: Identity, on member: SimulatedMember,
        done: @escaping Script.Done
    ) {
        world.call(member) {
            $0.changes.submit(request, by: person, answer: $1)
        } done: {
            // A node may know a new level before its shard does.
            if case .refused(.olderNodes) = $0.value { return done(false) }
            done($0.value != nil)
        }
    }
}
