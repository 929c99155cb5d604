import ChatModel
import Simulation
import Testing

/// One note, sent at inner time 1,000 as seq 2, and what can become of it.
private enum Sample {
    static let room = ConversationID(high: 1, low: 1)
    static let cid = ClientMessageID(high: 1, low: 2)
    static let blob = BlobID(high: 1, low: 3)
    static let text = "{#~000007 diary"
    static let short = Lifetime(ms: 500)
    static let whole = message(text, [MediaReference(blob: blob, name: "f")])
    static let withoutFile = message(text, [])
    static let erased = message("", [])

    static var note: Note {
        var note = Note(in: room, text: text, blob: blob, askedInnerMs: 1_000)
        note.seq = 2
        return note
    }

    static func entry(_ seq: EntrySequence, _ body: EntryBody, cid: ClientMessageID? = nil) -> Entry
    {
        Entry(conversation: room, seq: seq, m: 1, cid: cid, from: .server, atMs: 1, body: body)
    }

    /// The log after the note, or only its file, has expired.
    static func expired(under choice: Retention, isOfFiles: Bool = false) -> [Entry] {
        [
            entry(1, .retention(choice)), isOfFiles ? withoutFile : erased,
            entry(3, .expiry(Expiry(upTo: 2, isOfFiles: isOfFiles))),
        ]
    }

    private static func message(_ text: String, _ media: [MediaReference]) -> Entry {
        let content = MessageContent(text: text, media: media)
        let message = Message(content: content, isErased: text.isEmpty, revision: 2)
        return entry(2, .message(message), cid: cid)
    }
}

@Suite struct RetentionCheckerTests {
    private func broken(
        under rule: Retention = Retention(text: Sample.short),
        _ observe: (inout RetentionChecker) -> Void
    ) -> Invariant? {
        let verdict = Verdict()
        var checker = RetentionChecker(verdict: verdict, marks: ReachMarks())
        checker.rules[Sample.room] = rule
        checker.notes[Sample.cid] = Sample.note
        observe(&checker)
        return verdict.violation?.invariant
    }

    @Test("A message or a file may expire at its age, and not a millisecond earlier")
    func age() {
        for rule in [Retention(text: Sample.short), Retention(files: Sample.short)] {
            let log = Sample.expired(under: rule, isOfFiles: rule.text == nil)
            let due = broken(under: rule) { $0.saw(log, innerMs: 1_500, in: "a node") }
            let early = broken(under: rule) { $0.saw(log, innerMs: 1_499, in: "a node") }
            #expect(due == nil && early == .retention)
        }
    }

    @Test("Text may not go with a file, nor without an entry that tells of it")
    func text() {
        let rule = Retention(files: Sample.short)
        var log = Sample.expired(under: rule, isOfFiles: true)
        log[1] = Sample.erased
        let withFile = broken(under: rule) { $0.saw(log, innerMs: 9_000, in: "a node") }
        let untold = broken { $0.saw([Sample.erased], innerMs: nil, in: "a backup") }
        #expect(withFile == .retention && untold == .retention)
    }

    @Test("Nothing may expire in an exempt conversation")
    func exempt() {
        var choice = Retention(text: Sample.short)
        choice.isExempt = true
        let found = broken { $0.saw(Sample.expired(under: choice), innerMs: 9_000, in: "a node") }
        #expect(found == .retention)
    }

    @Test("What is kept until received may expire only when it was read")
    func received() {
        let rule = Retention(text: Lifetime(endsWhenReceived: true))
        let found = [1, 2].map { (readSeq: EntrySequence) in
            broken(under: rule) {
                $0.readSeqs[Sample.room] = readSeq
                $0.saw(Sample.expired(under: rule), innerMs: 9_000, in: "a node")
            }
        }
        #expect(found == [.retention, nil])
    }

    @Test("A leap may add twenty minutes to inner time, and not an hour")
    func leaps() {
        let limited = broken { $0.innerTimePassed(ms: 1_210_000, trueMs: 10_000, leaps: 1) }
        let whole = broken { $0.innerTimePassed(ms: 3_610_000, trueMs: 10_000, leaps: 1) }
        #expect(limited == nil && whole == .retention)
    }

    @Test("A message that outlives a short lifetime is due")
    func due() {
        var seqs: [EntrySequence?] = []
        _ = broken { checker in
            for (entry, ms) in [(Sample.whole, 500), (Sample.whole, 499), (Sample.erased, 500)] {
                seqs.append(checker.firstDue(in: [entry], within: UInt64(ms), readSeq: 0))
            }
        }
        #expect(seqs == [2, nil, nil])
    }

    @Test("An expired message is neither a hit nor unread")
    func traces() {
        let found = [Sample.whole, Sample.erased].flatMap { entry in
            [
                broken { $0.found([2], in: [entry], on: 1) },
                broken { $0.counted(unread: 1, readSeq: 0, in: [entry], on: 1) },
            ]
        }
        #expect(found == [nil, nil, .search, .marks])
    }
}

@Suite struct BackupCheckerTests {
    private func isBroken(
        _ entries: [Entry], marks: Set<UInt64> = [], files: [BlobID: [UInt8]] = [:],
        _ check: (BackupChecker) throws -> Void
    ) rethrows -> Bool {
        var contents = BackupContents()
        (contents.entries, contents.marks, contents.files) = (entries, marks, files)
        let verdict = Verdict()
        try check(BackupChecker(contents, named: "1", verdict: verdict))
        return verdict.violation?.invariant == .backups
    }

    @Test("A backup must have an acknowledged message exactly once")
    func once() {
        let found = (0...2).map { count in
            isBroken(Array(repeating: Sample.whole, count: count)) {
                $0.check(notesBefore: [Sample.cid: Sample.note])
            }
        }
        #expect(found == [true, false, true])
    }

    @Test("Text that was erased before a backup may be in none of its rows")
    func erased() {
        var note = Sample.note
        note.isGone = true
        let check: (BackupChecker) -> Void = { $0.check(notesBefore: [Sample.cid: note]) }
        let found = [
            isBroken([Sample.erased], check), isBroken([Sample.whole], check),
            isBroken([Sample.erased], marks: [7], check),
        ]
        #expect(found == [false, true, true])
    }

    @Test("A file that a backup shows must be in it with the uploaded bytes")
    func files() {
        let stored: [[BlobID: [UInt8]]] = [[Sample.blob: [1]], [Sample.blob: [2]], [:]]
        let found = stored.map { files in
            isBroken([Sample.whole], files: files) { $0.check(uploads: { _ in [1] }) }
        }
        #expect(found == [false, true, true])
    }

    @Test("The list of erasures must cover each erasure since the backup before")
    func erasures() throws {
        let erasures = [Sample.erased, Sample.entry(3, .expiry(Expiry(upTo: 2, isOfFiles: true)))]
        var found: [Bool] = []
        for entry in erasures {
            for listed in erasures {
                let list = try BackupChecker.adding(listed)
                found.append(try isBroken([entry]) { try $0.check(list, since: [Sample.whole]) })
            }
        }
        #expect(found == [false, true, true, false])
    }
}
