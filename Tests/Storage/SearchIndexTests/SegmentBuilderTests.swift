import Bytes
import TestSupport
import Testing

@testable import SearchIndex

@Suite struct SegmentBuilderTests {
    private static func bytes(_ builder: SegmentBuilder) throws -> [UInt8] {
        let file = MemoryFile()
        _ = try builder.write(to: file, fileID: 7, tokens: Segments.tokens)
        return file.bytes
    }

    @Test(
        "positions of any size are kept, in whatever order they come",
        arguments: [254, 255, 256, 1 << 29, 1 << 30, UInt32.max])
    func positions(highest: UInt32) throws {
        var maker = MessageMaker(seed: 1)
        var builder = SegmentBuilder(memoryMax: .max)
        for message in maker.messages(3) {
            builder.putWords(of: message.document) { words in
                [UInt8(ascii: "a")].withUnsafeBytes { word in
                    for position in [highest, 0, highest - 1] {
                        words.add(word: word, at: position)
                    }
                }
                [UInt8(ascii: "b")].withUnsafeBytes { words.add(word: $0, at: highest) }
            }
        }
        let reader = try Segments.open(Self.bytes(builder))
        for (word, positions) in [("a", [0, highest - 1, highest]), ("b", [highest])] {
            let postings = try #require(try reader.find(term: Array(word.utf8)))
            var cursor = PostingsCursor(postings, in: reader)
            for document in 0..<UInt32(reader.documentCount) {
                #expect(cursor.document == document)
                #expect(Array(cursor.positions()) == positions)
                cursor.next()
            }
        }
    }

    @Test(
        "order, lost versions and earlier uses of a builder leave no trace in its segment",
        arguments: Long.seeds(0, 6))
    func history(seed: UInt64) throws {
        var maker = MessageMaker(seed: seed)
        let (earlier, messages) = (maker.messages(300), maker.messages(400))
        var builder = SegmentBuilder(earlier)
        builder.removeAll()
        #expect(builder.isEmpty && builder.eventCount == 0)
        for message in earlier { builder.put(message) }
        for message in earlier { builder.remove(message.key) }
        for message in messages.shuffled(using: &maker.generator) { builder.put(message) }
        let expected = try Self.bytes(SegmentBuilder(messages))
        for first in [0, 1, earlier.count] {
            #expect(try Self.bytes(builder.suffix(from: first)) == expected, "seed \(seed)")
        }
    }

    @Test("eight bytes at once are told apart and folded as the table does it", arguments: 1...10)
    func eightBytes(count: Int) {
        for place in 0..<count {
            for byte in UInt8.min...UInt8.max {
                var text = [UInt8](repeating: UInt8(ascii: "Z"), count: count)
                text[place] = byte
                let folded = text.map { ScalarTables.ascii[Int($0)] }
                let isRight = (0...count).allSatisfy { offset in
                    let eight = text.withUnsafeBytes { EightBytes($0, at: offset) }
                    let word = folded[offset...].prefix(8).prefix(
                        while: Tokenizer.wordBytes.contains)
                    return withUnsafeBytes(of: eight.folded) {
                        $0.prefix(eight.wordBytes).elementsEqual(word)
                    }
                }
                #expect(isRight, "\(text)")
            }
        }
    }
}
