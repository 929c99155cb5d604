import Bytes
import ChatModel
import LSMTree
import Testing

@testable import ChatEngine

@Suite struct WriteBufferTests {
    @Test("A batch has each key once, in the order of first writes", arguments: 1...8)
    func model(seed: UInt64) throws {
        var random = SplitMix64(seed: seed)
        var buffer = WriteBuffer()
        for _ in 0..<12 {
            buffer.reset(expecting: Int(random.next() % 3 * (random.next() % 200)))
            var rows: [(keyspace: Keyspace, key: [UInt8], value: [UInt8]?)] = []
            for _ in 0..<random.next() % 400 {
                let keyspace: Keyspace = random.next() % 2 == 0 ? .entries : .dedup
                let key = [UInt8](
                    repeating: UInt8(random.next() % 4), count: 1 + Int(random.next() % 40))
                let value = [UInt8](repeating: 7, count: Int(random.next() % 300))
                let known = rows.firstIndex { $0.keyspace == keyspace && $0.key == key }
                let found = buffer.find(keyspace, key.span)
                try #require(found == known, "seed \(seed)")
                if let known { try #require(buffer.value(at: known) == rows[known].value) }
                if known == nil { rows.append((keyspace, key, nil)) }
                let isDeleted = random.next() % 4 == 0
                rows[known ?? rows.count - 1].value = isDeleted ? nil : value
                if isDeleted {
                    buffer.delete(keyspace, key.span)
                } else {
                    buffer.put(keyspace, key.span) { $0.write(raw: value) }
                }
            }
            var expected = WriteBatch()
            for (keyspace, key, value) in rows {
                if let value {
                    expected.put(keyspace, key: key, value: value)
                } else {
                    expected.delete(keyspace, key: key)
                }
            }
            #expect(buffer.batch().withBytes { Array($0) } == expected.withBytes { Array($0) })
            buffer.trim()
        }
    }

    @Test("The hash of a send is seeded by the long key of its row")
    func digest() {
        let conversation = ConversationID(high: 0xFEDC_BA98_7654_3210, low: 5)
        let author = Author(user: UserID(high: 1, low: 2), cid: ClientMessageID(high: 3, low: 4))
        var scratch = ByteWriter()
        let digest = SendDigest(
            conversation, author, .send(MessageContent(text: "hi")), scratch: &scratch)
        let seed = Checksum.xxh3(KeySchema.dedup(conversation, author))
        let choice: [UInt8] = [1, 0, 2, 0x68, 0x69, 0, 0]
        #expect(digest.keptHash(isShort: false) == Checksum.xxh3(choice, seed: seed))
    }
}
