import LSMTree
import MagpieStore
import TestSupport
import Testing

@Suite struct StoreBatchFormatTests {
    @Test("A batch has the bytes of its page, and is refused when it ends inside a row")
    func golden() throws {
        var batch = Store.Batch()
        batch.put("a".utf8, value: "hi".utf8)
        batch.delete("b".utf8)
        batch.deleteRange(from: "c".utf8, to: "d".utf8)
        let bytes = try Golden.samples("store-batch.txt").flatMap(\.bytes)
        #expect(try batch.encoded() == bytes)
        let accepted = (0...bytes.count).filter { length in
            var rows = WriteBatch()
            let read: Void? = try? bytes[..<length].withUnsafeBytes {
                try StoreBatchFormat.decode($0, into: &rows)
            }
            #expect(read == nil || StoreBatchFormat.encode(rows) == Array(bytes[..<length]))
            return read != nil
        }
        #expect(accepted == [1, 8, 12, 18])
    }
}
