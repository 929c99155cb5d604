import ChatEngine
import ChatModel
import NodeFeatures
import Replication
import Session
import Simulation
import Testing

@testable import ChatNode
@testable import ClusterControl
@testable import NodeCore
@testable import ShardStore

/// The right that a URL of the node claims.
private func access(_ url: String, _ blob: BlobID, _ place: MediaPlace?) -> BlobAccess {
    let values = url.split { "?&".contains($0) }.suffix(2).map { String($0.dropFirst(2)) }
    let link = MediaLink(blob: blob, place: place, expiresAtMs: UInt64(values[0]) ?? 0)
    return .signed(link, signature: values[1])
}

private func showing(_ blob: BlobID) -> MessageContent {
    .init(text: "", media: [MediaReference(blob: blob, name: "a.txt", type: "", size: 0)])
}

/// An open link is current for no longer than its URL would open.
@Suite struct OpenLinkTests {
    private let world: SimulatedNode
    private let ann: Identity
    private let bob: Identity
    private let room: ConversationID
    private let file: BlobView
    private let seq: EntrySequence

    init() throws {
        (world, ann, bob) = try SimulatedNode.withAnnAndBob(seed: 74)
        room = try world.group(of: [bob.user], by: ann)
        file = try world.upload([1, 2, 3], type: "image/png", by: ann)
        let sent = world.change(.send(showing(file.blob), to: .conversation(room), cid: 1), by: ann)
        seq = try #require(sent?.sent).seq
        world.pass(.seconds(1))
    }

    private func link(_ place: MediaPlace?) throws -> BlobAccess {
        let links = try #require(world.node).ports.sockets.links
        return access(place.map { links.url(for: file.blob, in: $0) } ?? file.url, file.blob, place)
    }

    private func open(_ link: BlobAccess) throws -> Result<any BlobPort, ServiceError> {
        try #require(world.call { $0.ports.downloads.openBlob(link, answer: $1) })
    }

    private func propose(_ command: Command) throws {
        let result = try #require(world.call { $0.shards.propose(command, answer: $1) })
        try #require(result.refusal == nil)
    }

    /// `end` must make an open link stale at once, and its URL be refused.
    private func expect(
        _ place: MediaPlace?, isRefusedAs code: ErrorCode, after end: () throws -> Void
    ) throws {
        let link = try link(place)
        let port = try open(link).get()
        #expect(port.isCurrent)
        try end()
        #expect(!port.isCurrent)
        #expect(try open(link).error?.code == code)
        world.stop()
    }

    @Test("Other messages, and a member who leaves, leave a link current")
    func stays() throws {
        let port = try open(link(.message(room, seq))).get()
        #expect(world.send("nice", to: .conversation(room), by: bob, cid: 2) != nil)
        let left = world.change(.changeMember(room, user: bob.user, role: nil), by: bob)
        #expect(left != nil && left?.refusal == nil)
        #expect(port.isCurrent)
        world.stop()
    }

    @Test("An erasure ends the message's link and the uploader's", arguments: [true, false])
    func erasure(isOfMessage: Bool) throws {
        try expect(isOfMessage ? .message(room, seq) : nil, isRefusedAs: .notFound) {
            #expect(world.change(.erase(seq, in: room, cid: 2), by: ann)?.sent != nil)
        }
    }

    @Test("A link ends with its conversation")
    func conversation() throws {
        try expect(.message(room, seq), isRefusedAs: .notFound) {
            try propose(.people(.delete(room, by: ann.user)))
        }
    }

    @Test("An uploader's link ends with their account, which lies in another slot")
    func account() throws {
        try expect(nil, isRefusedAs: .notFound) {
            try propose(.people(.account(ann.user, .delete(erasesMessages: false))))
        }
    }

    @Test("The link of a group's picture ends when the picture is taken away")
    func picture() throws {
        func show(_ avatar: String) {
            let result = world.change(.setGroupProfile(room, .init(avatar: avatar)), by: ann)
            #expect(result != nil && result?.refusal == nil)
        }
        show(file.blob.description)
        try expect(.group(room), isRefusedAs: .notFound) { show("") }
    }

    @Test("A link ends when it expires")
    func expiry() throws {
        try expect(.message(room, seq), isRefusedAs: .permissionDenied) {
            world.machineClock.jump(milliseconds: 2 * 3_600_000)
        }
    }

    @Test("A link ends with the key that has signed it")
    func key() throws {
        try expect(.message(room, seq), isRefusedAs: .permissionDenied) {
            try #require(world.call { $0.secrets.changeKey(answer: $1) }).get()
        }
    }

    @Test("A file that was opened without a link is never current")
    func withoutLink() throws {
        #expect(try !open(.user(file.blob, ann)).get().isCurrent)
        world.stop()
    }
}

/// The same for a link that is open on the third node of a cluster.
@Suite struct OpenLinkClusterTests {
    private let world = SimulatedCluster(seed: 75)
    private let ann: Identity
    private let sent: Sent
    private let port: any BlobPort

    init() throws {
        let world = world
        world.configure = {
            ($0.dataShards, $0.segmentBytes, $0.pinnedSegmentsMax) = (1, 8 << 10, 1)
        }
        for number in world.numbers { world.start(number) }
        try #require(world.runUntilReady())
        let (ann, bob) = (try world.register("ann").identity, try world.register("bob").identity)
        for shard in [0, 1] as [UInt32] {
            try world.call(1) { $0.placements.transfer(shard: shard, to: 1, answer: $1) }?.get()
        }
        let request = UploadRequest(type: "text/plain", size: 1, contentHash: nil)
        let begun = world.call(1) { $0.ports.uploads.beginUpload(request, by: ann, answer: $1) }
        let upload = try #require(begun).get()
        let blob = try #require(world.call(1) { upload.finish(with: [7], answer: $1) }).get().blob
        let send = ChangeRequest.send(showing(blob), to: .user(bob.user), cid: 1)
        sent = try #require(
            world.call(1) { $0.changes.submit(send, by: ann, answer: $1) }?.sent)
        world.pass(seconds: 15)
        let place = MediaPlace.message(sent.conversation, sent.seq)
        let opened = world.call(3) { (node, answer: @escaping Answer<any BlobPort>) in
            let url = node.ports.sockets.links.url(for: blob, in: place)
            node.ports.downloads.openBlob(access(url, blob, place), answer: answer)
        }
        (self.ann, port) = (ann, try #require(opened).get())
        try #require(port.isCurrent)
    }

    private func erase() {
        let erase = ChangeRequest.erase(sent.seq, in: sent.conversation, cid: 2)
        #expect(world.call(1) { $0.changes.submit(erase, by: ann, answer: $1) }?.sent != nil)
    }

    /// Asks as a download does. The box gets whether the link is current behind the barrier.
    private func ask() -> Box<Result<Bool, ServiceError>?> {
        let found = Box<Result<Bool, ServiceError>?>(nil)
        port.confirm { [port] error in
            found.change { $0 = error.map { .failure($0) } ?? .success(port.isCurrent) }
        }
        return found
    }

    @Test("A node that has not heard of an erasure hears of it at the barrier")
    func lagging() throws {
        var found = Box<Result<Bool, ServiceError>?>(nil)
        world.peers.delayLog(to: 3) {
            erase()
            #expect(port.isCurrent)
            found = ask()
        }
        world.run { found.value != nil }
        #expect(found.value == .success(false))
    }

    @Test("Without a quorum the barrier refuses")
    func alone() throws {
        world.kill(1)
        world.kill(2)
        let found = ask()
        world.run { found.value != nil }
        #expect(found.value?.error?.code == .noQuorum)
    }

    @Test("After a split, the barrier is that of the child")
    func split() throws {
        let slot = UInt64(sent.conversation.slot.rawValue)
        _ = try #require(world.call(1) { $0.splits.split(1, at: slot, answer: $1) }).get()
        #expect(world.run { world.node(3)?.store.replicator.leader(of: 2) != nil })
        #expect(world.run { world.node(1)?.store.cluster.map.layout?.leaders.count == 3 })
        try world.call(1) { $0.placements.transfer(shard: 2, to: 1, answer: $1) }?.get()
        #expect(world.run { world.node(1)?.store.leadership.leads(2) == true })
        var found = Box<Result<Bool, ServiceError>?>(nil)
        world.peers.delayLog(to: 3) {
            erase()
            found = ask()
        }
        world.run { found.value != nil }
        #expect(found.value == .success(false))
    }

    @Test("A link ends when its shard is read on other nodes, since the barrier passes that over")
    func remote() throws {
        try #require(world.node(3)).store.owners.set(1, isRemote: true)
        #expect(!port.isCurrent)
    }
}
