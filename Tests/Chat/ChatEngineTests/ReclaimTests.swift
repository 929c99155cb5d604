import ChatEngine
import ChatModel
import Testing

/// A file's way from its upload to its deletion.
@Suite struct ReclaimTests {
    private var world = World()
    private let ann = Make.user(1)
    private let room: ConversationID
    private let file: BlobRecord

    init() throws {
        room = try world.group([ann])
        file = BlobRecord(
            blob: Make.blob(1), contentHash: [1], uploader: ann, type: "text/plain", size: 70)
        try world.run(.blob(.registerBlob(file)))
    }

    private var send: Command {
        let content = MessageContent(text: "", media: [MediaReference(blob: file.blob, name: "a")])
        return .message(
            in: room, peer: nil, by: Author(user: ann, cid: Make.cid(9)), .send(content))
    }

    /// Lets time pass and takes the step that is due then, with a grace of 20 s.
    @discardableResult
    private mutating func step(afterMs: Milliseconds = 0) throws -> BlobFate.State? {
        world.nowMs += afterMs
        _ = try world.run([])
        guard var fate = try world.ask.blobs.verdicts(unsentMs: 60_000).first?.fate else {
            return nil
        }
        if fate.state == .due([]) { fate.state = .due([world.nowMs + 20_000]) }
        #expect(try world.run(.blob(.setFate(file.blob, fate))) == .done)
        return fate.state
    }

    @Test("An upload that nobody sends is deleted after its time and the grace, and for good")
    mutating func unsent() throws {
        #expect(try step(afterMs: 59_999) == nil)
        #expect(try step(afterMs: 1) == .condemned)
        #expect(try !world.ask.blobs.mayAttach(ann, file.blob))
        try step()
        #expect(try step(afterMs: 19_999) == nil)
        #expect(try world.ask.blobs.usage(of: ann) == 70)
        #expect(try step(afterMs: 1) == .deleted)
        #expect(try world.ask.blobs.blob(file.blob) == nil && world.ask.blobs.usage(of: ann) == 0)
        #expect(try world.run(.blob(.registerBlob(file))).code == .conflict)
    }

    @Test("Beyond the limit of a pass, shown files are still kept and the others go in turns")
    mutating func boundedPass() throws {
        let blobs = (2...60).map(Make.blob)
        for (number, blob) in blobs.enumerated() {
            try world.run(
                .blob(
                    .registerBlob(
                        BlobRecord(
                            blob: blob, contentHash: [1], uploader: ann, type: "a/b", size: 1))))
            if number < 30 {
                try world.send(
                    "", by: ann, to: room, media: [MediaReference(blob: blob, name: "a")])
            }
        }
        try world.run(.blob(.setFate(blobs[0], BlobFate(step: 1, .condemned))))
        world.nowMs += 60_000
        _ = try world.run([])
        for round in 0..<30 {
            let verdicts = try world.ask.blobs.verdicts(unsentMs: 60_000, limit: 8, round: round)
            #expect(verdicts.count <= 8)
            for (blob, var fate) in verdicts {
                if fate.state == .due([]) { fate.state = .due([world.nowMs]) }
                try world.run(.blob(.setFate(blob, fate)))
            }
        }
        #expect(
            try blobs.filter { try world.ask.blobs.fate($0)?.isKept == true } == Array(blobs[..<30])
        )
        #expect(try blobs[30...].allSatisfy { try world.ask.blobs.blob($0) == nil })
    }

    @Test("A group's picture is kept while the group shows it, and no longer")
    mutating func groupPicture() throws {
        let picture = GroupProfile(avatar: file.blob.description)
        try world.run(.conversation(.setGroupProfile(conversation: room, by: ann, picture)))
        try world.run(
            .conversation(
                .setGroupProfile(conversation: room, by: ann, .init(description: "birds"))))
        #expect(try step(afterMs: 60_000) == nil)
        try world.run(
            .conversation(.setGroupProfile(conversation: room, by: ann, .init(avatar: ""))))
        #expect(try step() == .condemned)
    }

    @Test("A file is condemned at once when its last message is erased")
    mutating func erased() throws {
        guard case .sent(let sent) = try world.run(send) else { throw Stop() }
        try world.run(.blob(.retireBlob(file.blob)))
        #expect(try step() == nil)
        let author = Author(user: ann, cid: Make.cid(10))
        try world.run(.message(in: room, peer: nil, by: author, .erase(sent.seq)))
        #expect(try step() == .condemned)
    }

    @Test("A send that comes within its hold pardons the file, and a late deletion does nothing")
    mutating func pardoned() throws {
        try step(afterMs: 60_000)
        try step()
        #expect(try world.run(.held(untilMs: world.nowMs - 1, send)) == .refused(.lookUpExpired))
        #expect(try world.run(.held(untilMs: world.nowMs, send)).code == nil)
        #expect(try step(afterMs: 30_000) == .kept(sinceMs: world.nowMs))
        #expect(
            try world.run(.blob(.setFate(file.blob, BlobFate(step: 4, .deleted)))).code == .conflict
        )
        #expect(try step(afterMs: 600_000) == nil && world.ask.blobs.usage(of: ann) == 70)
    }

    @Test("A file of the first release is taken up, and counts from then on")
    mutating func firstRelease() throws {
        world = World()
        world.level = .first
        try world.run(.blob(.registerBlob(file)))
        #expect(
            try world.ask.blobs.usage(of: ann) == 0 && world.ask.blobs.mayAttach(ann, file.blob))
        world.level = .newest
        #expect(try step(afterMs: 600_000) == .kept(sinceMs: world.nowMs))
        #expect(try world.ask.blobs.usage(of: ann) == 70 && step() == nil)
    }
}
