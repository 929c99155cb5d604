import Bytes
import ChatModel
import ChatNode
import Session

/// A client that uploads one file, at once or in pieces that it resumes.
// Confined to the thread that steps the scheduler.
final class FileUpload: @unchecked Sendable {
    private static let timeoutMs: UInt64 = 30_000

    let person: Identity
    /// Nil until the upload is acknowledged.
    private(set) var blob: BlobID?
    private let world: SimulatedWorld
    private let original: FileUpload?
    private let isResumable: Bool
    private var content = FileChecker.Content(number: 0, bytes: [])
    /// Where a resumable upload was created, and in which life of that node.
    private var created: (blob: BlobID, member: SimulatedMember, life: UInt64)?

    init(world: SimulatedWorld, by person: Identity, copying original: FileUpload? = nil) {
        self.world = world
        self.person = person
        self.original = original
        isResumable = original == nil && world.isDrawn(3)
    }

    /// A step of a ``Script``.
    @Sendable func run(on member: SimulatedMember, done: @escaping Script.Done) {
        if let created { return resume(created.blob, on: created.member, done: done) }
        content = original?.content ?? world.files.newContent()
        let request = UploadRequest(
            type: "application/x-test", size: UInt64(content.bytes.count), contentHash: nil)
        guard isResumable else { return upload(request, on: member, done: done) }
        world.call(member) { [self] in
            $0.ports.uploads.createUpload(request, by: person, answer: $1)
        } done: {
            [self] outcome in
            guard let state = outcome.value else { return done(false) }
            created = (state.blob, member, member.lives)
            resume(state.blob, on: member, done: done)
        }
    }

    private func upload(
        _ request: UploadRequest, on member: SimulatedMember, done: @escaping Script.Done
    ) {
        let bytes = content.bytes
        world.call(member, timeoutMs: Self.timeoutMs) {
            [self] (node, answer: @escaping Answer<BlobView>) in
            node.ports.uploads.beginUpload(request, by: person) { begun in
                guard case .success(let port) = begun else { return answer(.failure(.diskIsFull)) }
                port.append(bytes) { appended in
                    guard case .failure(let error) = appended else {
                        return port.finish(with: [], answer: answer)
                    }
                    port.abandon()
                    answer(.failure(error))
                }
            }
        } done: { [self] outcome in
            if let view = outcome.value {
                acknowledged(view.blob)
            } else {
                world.files.failed(content)
            }
            done(blob != nil)
        }
    }

    /// Asks how far the upload is and sends the next piece, until it is finished.
    private func resume(_ id: BlobID, on member: SimulatedMember, done: @escaping Script.Done) {
        let (bytes, count) = (content.bytes, 16 + world.draw(2_000))
        world.call(member, timeoutMs: Self.timeoutMs) {
            [self] (node, answer: @escaping Answer<UploadState>) in
            node.ports.uploads.resumeUpload(id, by: person) { found in
                guard case .success(let port) = found, port.state.file == nil else {
                    return answer(found.map(\.state))
                }
                let piece = bytes.dropFirst(Int(port.state.offset)).prefix(count)
                port.append(Array(piece), at: port.state.offset, answer: answer)
            }
        } done: { [self] outcome in
            // It has expired, or the node has another disk or is gone for good.
            if case .answer(.failure(let error)) = outcome, error.code == .notFound {
                created = nil
            }
            if member.isGone { created = nil }
            guard let state = outcome.value else { return done(false) }
            guard state.file != nil else {
                return world.later(ms: world.around(ms: 2_000)) { [self] in
                    resume(id, on: member, done: done)
                }
            }
            if member.lives != created?.life { world.marks.reach(.uploadResumed) }
            acknowledged(id)
            done(true)
        }
    }

    private func acknowledged(_ id: BlobID) {
        blob = id
        world.files.acknowledged(id, content)
    }
}
