import Bytes
import ChatText
import Foundation
import Testing

@testable import ChatImport

@Suite struct StreamTests {
    private func reader(_ bytes: some Collection<UInt8>, pieceSize: Int) -> ChunkReader {
        var rest = ArraySlice(bytes)
        return ChunkReader {
            defer { rest = rest.dropFirst(pieceSize) }
            return rest.isEmpty ? nil : Array(rest.prefix(pieceSize))
        }
    }

    private func text(_ random: inout SplitMix64) -> String {
        let signs = ["\"", "\\", "[", "]", "{", "}", ",", ":", "é", "🐦", "\n", " "]
        return (0...random.next() % 8).map { _ in signs[Int(random.next() % 12)] }.joined()
    }

    private func value(_ random: inout SplitMix64, depth: Int) -> Any {
        switch random.next() % (depth == 0 ? 3 : 5) {
        case 0: text(&random)
        case 1: Int(random.next() % 1000)
        case 2: NSNull()
        case 3: (0..<random.next() % 3).map { _ in value(&random, depth: depth - 1) }
        default: [text(&random): value(&random, depth: depth - 1)]
        }
    }

    @Test("arrays are split at their elements, wherever pieces end", arguments: 0..<UInt64(40))
    func splitting(seed: UInt64) throws {
        var random = SplitMix64(seed: seed)
        let texts = (0..<random.next() % 6).map { _ in text(&random) }
        let document: [String: Any] = [
            "a": value(&random, depth: 3), "z": value(&random, depth: 3),
            "list": texts.map { ["text": $0, "more": value(&random, depth: 3)] },
        ]
        let bytes = try JSONSerialization.data(
            withJSONObject: document,
            options: seed % 2 == 0 ? [.sortedKeys, .prettyPrinted] : .sortedKeys)
        func split(_ bytes: Data) throws -> [String?] {
            let scanner = ByteScanner(reader(bytes, pieceSize: Int(1 + seed % 7)))
            var found: [String?] = []
            try scanner.members { key in
                guard key == "list" else { return try scanner.skipValue() }
                try scanner.elements { found.append(try scanner.value()["text"].text) }
            }
            return found
        }
        #expect(try split(bytes) == texts)
        let cut = Int(random.next() % UInt64(bytes.count))
        #expect(throws: ByteScanner.Malformed.self) { try split(bytes.prefix(cut)) }
    }

    @Test("A byte order mark is skipped, and other encodings are refused", arguments: 1...7)
    func encodings(pieceSize: Int) throws {
        func lines(_ text: String, _ encoding: String.Encoding) throws -> [[UInt8]?] {
            let bytes = try #require(text.data(using: encoding))
            let scanner = ByteScanner(reader(bytes, pieceSize: pieceSize))
            return try (0..<3).map { _ in try scanner.line() }
        }
        #expect(try lines("\u{FEFF}a🐦🐦\né🐦", .utf8) == [Array("a🐦🐦".utf8), Array("é🐦".utf8), nil])
        for encoding in [String.Encoding.utf16, .utf16LittleEndian, .utf16BigEndian, .isoLatin1] {
            #expect(throws: ImportError.self) { try lines("Hi\nGrüße", encoding) }
        }
    }

    @Test("messages come back from the spool, from memory and from its file")
    func spool() throws {
        let spool = Spool(memoryLimit: 300)
        let file = ChatImport.Attachment(
            name: "n", type: "t", size: 9, path: "p", width: 2, height: 1)
        let messages = (1...20).map {
            Message(
                key: "\($0)", author: "a", atMs: $0, editedAtMs: $0 % 2 == 0 ? nil : 30, text: "é",
                replyTo: $0 % 3 == 0 ? nil : "1", files: [file],
                reactions: [Reaction(emoji: "🎉", by: ["b", "c"])], isPinned: $0 == 7,
                isBroadcast: $0 == 8)
        }
        let places = try messages.map(spool.append)
        #expect(try places.reversed().map(spool.message) == messages.reversed())
    }
}
