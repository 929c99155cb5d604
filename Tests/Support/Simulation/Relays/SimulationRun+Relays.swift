import ChatModel
import ChatNode
import NodeFeatures
import Platform
import RelayCache
import Session

// What random faults seldom bring about: a ping and a sign-out behind a stalled link, and the
// erasure of a cached file.
extension SimulationRun {
    func checkRelay() {
        guard let relay = world.relays.first, settle(ms: 60_000, until: { relay.upstream != nil }),
            let member = relay.upstream,
            let reader = newcomer("reader", on: member),
            let writer = newcomer("writer", on: member)?.identity
        else { return }
        let socket = PlainSocket(to: member, through: relay, token: reader.token) { _ in }
        let target = SendTarget.user(reader.identity.user)
        func write() {
            submit(.send(MessageContent(text: "over the link")), to: target, by: writer, on: member)
        }
        write()
        pass(ms: 2_000) { false }
        socket?.transmit(.ping)
        pass(ms: 2_000) { false }
        relay.stall(forMs: 4_000)
        write()
        socket?.transmit(.ping)
        pass(ms: 5_000) { false }
        relay.stall(forMs: 10_000)
        insist("sign out", on: member) {
            $0.signIns.signOut(reader.identity, device: reader.identity.device, answer: $1)
        }
        write()
        pass(ms: 11_000) { false }
        eraseCachedFile(sentTo: target, by: writer, on: member)
    }

    private func eraseCachedFile(
        sentTo target: SendTarget, by writer: Identity, on member: SimulatedMember
    ) {
        let (upload, script) = (FileUpload(world: world, by: writer), Script(world: world))
        script.add("upload a file", upload.run)
        pass(ms: 120_000) { script.currentStep == nil }
        guard let blob = upload.blob, let bytes = world.files.bytes(of: blob), !bytes.isEmpty,
            let sent = submit(
                .send(MessageContent(text: "", media: [.init(blob: blob, name: "f")])), to: target,
                by: writer, on: member),
            let cache = try? FileCache(
                at: "/cache/ring", megabytes: 1, files: SimulatedFileSystem(seed: 1),
                lane: world.lane, clock: world.clock, notice: { _ in })
        else { return }
        func download() -> [UInt8]? {
            insist("download through a cache", on: member) {
                (node, answer: @escaping Answer<[UInt8]>) in
                cache.open(
                    blob,
                    at: NodeOrigin(
                        node: node.ports, blob: blob, place: .message(sent.conversation, sent.seq))
                ) { result in
                    switch result {
                    case .success(let file): file.read(at: 0, answer: answer)
                    case .failure(let error):
                        answer(error.code == .notFound ? .success([]) : .failure(error))
                    }
                }
            }
        }
        if [download(), download()] != [bytes, bytes] {
            world.verdict.fail(.files, "a relay gives other bytes for \(blob)")
        }
        if cache.figures.hitBytes > 0 { world.marks.reach(.cacheHit) }
        submit(.erase(sent.seq), to: .conversation(sent.conversation), by: writer, on: member)
        if download() != [] {
            world.verdict.fail(.erasure, "a relay serves \(blob), whose message is erased")
        }
    }

    @discardableResult
    func submit(
        _ change: MessageChange, to target: SendTarget, by writer: Identity,
        on member: SimulatedMember
    ) -> Sent? {
        let request = MessageRequest(
            target, cid: world.messageID(ofRequest: world.nextRequestNumber()), change)
        let result = insist("write", on: member) {
            $0.changes.submit(.message(request), by: writer, answer: $1)
        }
        if case .sent(let sent) = result { return sent }
        _ = fail("node \(member.number) refuses a message: \(String(describing: result))")
        return nil
    }
}

/// A download by a signed link, without HTTP.
private struct NodeOrigin: FileOrigin {
    let node: NodePorts
    let blob: BlobID
    let place: MediaPlace

    private var access: BlobAccess {
        FileChecker.access(node.sockets.links.url(for: blob, in: place), blob, place)
    }

    func authorize(answer: @escaping Answer<UInt64>) {
        node.downloads.openBlob(access) { answer($0.map(\.view.size)) }
    }

    func fetch(_ range: Range<UInt64>, answer: @escaping Answer<[UInt8]>) {
        node.downloads.openBlob(access) { result in
            switch result {
            case .success(let port): port.read(range, answer: answer)
            case .failure(let error): answer(.failure(error))
            }
        }
    }
}
