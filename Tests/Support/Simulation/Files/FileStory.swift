import ChatModel
import ChatNode
import NodeFeatures
import Session

/// What happens to one file: it is uploaded, sent and read; then it is kept, erased, forwarded
/// while it is erased, or uploaded by the other person too.
// Confined to the thread that steps the scheduler.
final class FileStory: @unchecked Sendable {
    /// A message that shows a file.
    // Confined to the thread that steps the scheduler.
    private final class Post: @unchecked Sendable {
        let person: Identity
        let room: ConversationID
        let upload: FileUpload
        /// Nil until it is acknowledged, and when it is refused.
        var seq: EntrySequence?

        init(_ upload: FileUpload, by person: Identity, in room: ConversationID) {
            self.upload = upload
            self.person = person
            self.room = room
        }
    }

    private let album: Album
    private let script: Script
    private var world: SimulatedWorld { album.world }

    init(album: Album, script: Script) {
        self.album = album
        self.script = script
    }

    func plan() {
        let place = world.draw(2)
        let (person, other) = (album.people[place], album.people[1 - place])
        let upload = FileUpload(world: world, by: person)
        script.add("upload a file", upload.run)
        if world.isDrawn(10) { return }
        let post = send(upload, by: person)
        read(post)
        switch world.draw(5) {
        case 0: read(post, afterMs: 20_000)
        case 1: erase(post)
        case 2:
            let twin = FileUpload(world: world, by: other, copying: upload)
            script.add("upload the same bytes", twin.run)
            let second = send(twin, by: other)
            erase(post)
            read(second, afterMs: 30_000)
        default: forward(post, by: other)
        }
    }

    private func newPost(_ upload: FileUpload, by person: Identity) -> (Post, Script.Step) {
        let post = Post(upload, by: person, in: album.rooms[world.draw(album.rooms.count)])
        let cid = world.messageID(ofRequest: world.nextRequestNumber())
        if person.user != upload.person.user { album.ambush(cid) }
        let step: Script.Step = { [self] member, done in
            guard let blob = upload.blob else { return done(true) }
            let content = MessageContent(text: "", media: [MediaReference(blob: blob, name: "f")])
            let request = MessageRequest.send(.conversation(post.room), cid: cid, content: content)
            submit(request, by: person, on: member) { result in
                if case .sent(let sent)? = result { post.seq = sent.seq }
                done(result != nil)
            }
        }
        return (post, step)
    }

    private func send(_ upload: FileUpload, by person: Identity) -> Post {
        let (post, step) = newPost(upload, by: person)
        script.add("send a file", step)
        return post
    }

    /// The original is erased while the other person's send is under way.
    private func forward(_ original: Post, by person: Identity) {
        let (post, step) = newPost(original.upload, by: person)
        script.add("begin to forward a file") { [self] member, done in
            step(member) { _ in }
            world.later(ms: world.around(ms: 300)) { done(true) }
        }
        erase(original)
        script.wait(ms: 30_000)
        script.add("forward a file", step)
        script.add("note the forward") { [self] _, done in
            world.marks.reach(post.seq == nil ? .forwardedTooLate : .fileForwarded)
            done(true)
        }
        read(post)
        if world.isDrawn(2) { erase(post) }
    }

    private func erase(_ post: Post) {
        let cid = world.messageID(ofRequest: world.nextRequestNumber())
        script.add("erase a file's message") { [self] member, done in
            guard let seq = post.seq else { return done(true) }
            submit(.erase(post.room, target: seq, cid: cid), by: post.person, on: member) {
                done($0 != nil)
            }
        }
    }

    /// `done` gets nil when the request is to be repeated.
    private func submit(
        _ request: MessageRequest, by person: Identity, on member: SimulatedMember,
        done: @escaping @Sendable (CommandResult?) -> Void
    ) {
        world.call(member) {
            $0.changes.submit(.message(request), by: person, answer: $1)
        } done: { outcome in
            switch outcome {
            case .answer(.success(.sent(let sent))): done(.sent(sent))
            // The file was condemned before it was sent.
            case .answer(.failure(let error)) where error.code == .notFound: done(.refused(error))
            default: done(nil)
            }
        }
    }

    /// Nobody erases the message meanwhile, so its file must be there.
    private func read(_ post: Post, afterMs: UInt64 = 0) {
        if afterMs > 0 { script.wait(ms: afterMs) }
        script.add("read a file") { [self] member, done in
            guard let seq = post.seq, let blob = post.upload.blob else { return done(true) }
            world.files.read(blob, at: .message(post.room, seq), on: member, done: done)
        }
    }
}
