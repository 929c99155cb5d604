import ChatModel
import Testing

@testable import MagpieClient

/// What a client with encryption needs of the connection and of the outbox's records.
@Suite struct SingleTryTests {
    private var core = ClientCore(token: "t", addressCount: 1, options: ClientOptions(), seed: 7)

    private mutating func connect() -> [ClientCore.Action] {
        _ =
            core.phase == .idle
            ? core.start() : core.timerFired(.reconnect(epoch: core.socketEpoch))
        _ = core.received(ClientCoreTests.hello, id: nil)
        return core.received(ClientCoreTests.ready(), id: nil)
    }

    @Test("a single try is never sent on a later socket")
    mutating func lostSocket() {
        let offline = core.submit(ClientCoreTests.send(1), isRepeated: false)
        #expect(offline.actions == [.resolve(offline.number, .failure(.notConnected))])
        #expect(ClientCoreTests.frames(connect()).isEmpty)
        let sent = core.submit(ClientCoreTests.send(1), isRepeated: false)
        #expect(ClientCoreTests.frames(sent.actions).count == 1)
        let lost = core.socketLost(reason: "cut", closeCode: nil)
        #expect(lost.contains(.resolve(sent.number, .failure(.connectionLost))))
        #expect(ClientCoreTests.frames(connect()).isEmpty)
    }

    @Test("a single try ends with a refusal that another change would outwait")
    mutating func refusal() {
        _ = connect()
        let number = core.submit(ClientCoreTests.send(1), isRepeated: false).number
        let error = ServiceError(.rateLimited, "later")
        #expect(
            core.received(.error(error), id: "\(number)") == [.resolve(number, .failure(error))])
    }

    @Test("a record keeps its draft, with the keys of its files, under version 2")
    func draft() throws {
        let (room, look) = (ClientCoreTests.room, Look(thumbnail: BlobID(high: 6, low: 6)))
        let plain = MediaReference(blob: BlobID(high: 4, low: 4), name: "a", type: "b/c", size: 5)
        let other = MediaReference(blob: BlobID(high: 5, low: 5), name: "d", size: 6, look: look)
        let key = FileKey(secret: [1], digest: [2], thumbnailDigest: [3])
        let files = [ChatFile(reference: plain), ChatFile(reference: other, key: key, in: room)]
        let record = OutboxRecord(
            user: ClientCoreTests.user,
            request: .send(
                .conversation(room), cid: ClientCoreTests.cid(1),
                content: MessageContent(text: "", media: [plain, other])),
            draft: Draft(writtenMs: 9, files: files))
        let bytes = try OutboxRecordFormat.encode(record)
        #expect(bytes[0] == 2)
        #expect(
            bytes.dropLast(8).suffix(16) == [9, 3, 98, 47, 99, 5, 0, 0, 6, 1, 1, 1, 1, 2, 1, 3])
        #expect(try OutboxRecordFormat.decode(bytes).draft == record.draft)
    }
}
