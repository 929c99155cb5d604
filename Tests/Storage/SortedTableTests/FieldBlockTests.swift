import Bytes
import Platform
import TestSupport
import Testing

@testable import SortedTable

@Suite("Field blocks")
struct FieldBlockTests {
    private static let fields: [ValueField] = [.bytes(1), .number, .length]

    /// The content of a column block whose keys are a prefix of two bytes and a number.
    private func content(_ rows: [(trailer: UInt64, value: [UInt8])]) -> [UInt8] {
        var builder = ColumnBuilder(prefixBytes: 2, capacity: 64)
        for (place, row) in rows.enumerated() {
            var key = OrderedKey()
            key.append(UInt16(5 + place / 40))
            key.append(UInt64(1 + place + place / 7))
            key.bytes.withUnsafeBytes { key in
                row.value.withUnsafeBytes { builder.add(key, row.trailer, $0) }
            }
        }
        return builder.finish(rows: rows.count) { [UInt8]($0) }
    }

    private func split(_ content: [UInt8], by fields: [ValueField]) throws -> [UInt8] {
        let parts = try #require(content.withUnsafeBytes { FieldBlockFormat.split($0, by: fields) })
        return parts.columns + parts.rests
    }

    private func join(_ block: [UInt8]) throws -> [UInt8] {
        try block.withUnsafeBytes { raw in
            var content = [UInt8](repeating: 0, count: try FieldBlockFormat.contentBytes(of: raw))
            try content.withUnsafeMutableBytes { try FieldBlockFormat.join(raw, into: $0) }
            return content
        }
    }

    private var example: [UInt8] {
        content([
            (100 << 8 | 2, [1, 0xE8, 7, 5] + Array("hello".utf8)),
            (104 << 8 | 2, [1, 0xEB, 7, 2] + Array("hi".utf8)),
            (103 << 8 | 2, [9]),
        ])
    }

    @Test("have the bytes of the worked example")
    func golden() throws {
        let block = try #require(try Golden.samples("field-block.hex").first).bytes
        #expect(try split(example, by: Self.fields) == block)
        #expect(try join(block) == example)
    }

    @Test(
        "give back the very same content, whatever the values are",
        arguments: 0..<40 as Range<UInt64>)
    func roundTrip(seed: UInt64) throws {
        var maker = TableMaker(seed: seed)
        let fields = (0..<maker.below(6)).map { _ in
            maker.pick([ValueField.number, .length, .bytes(1), .bytes(16), .bytes(254)])
        }
        // These make varints that are short, too long, unfinished or beyond 64 bits.
        let letters: [UInt8] = [0, 1, 2, 0x7F, 0x80, 0x80, 0xFF, 0xFF, 0xFF]
        let rows = (0...maker.below(100)).map { _ in
            let sequence = maker.random.next() >> maker.pick([8, 40, 62])
            let length = maker.below(maker.pick([2, 30, 30, 3000]))
            return (
                sequence << 8 | maker.pick([1, 2]), (0..<length).map { _ in maker.pick(letters) }
            )
        }
        let content = content(rows)
        #expect(try join(split(content, by: fields)) == content)
    }

    @Test("are refused when they are cut short or go on")
    func wrongLength() throws {
        let block = try split(example, by: Self.fields)
        for count in block.indices {
            #expect(throws: DecodeError.self) { try join(Array(block[..<count])) }
        }
        #expect(throws: DecodeError.self) { try join(block + [0]) }
    }

    /// Rows with a time, one of two senders and some words.
    private func chat(_ compression: TableCompression) -> ModelTable {
        var maker = TableMaker(seed: 3)
        var model = ModelTable(
            options: TableOptions(
                keyspace: 1, compression: compression, fields: [.number, .bytes(16), .length],
                filterPrefixLength: 2, isNumbered: true))
        let (senders, words) = (
            [maker.bytes(16), maker.bytes(16)], ["see ", "you ", "at ", "noon "]
        )
        for number in 0..<300 as Range<UInt64> {
            var key = OrderedKey()
            key.append(UInt16(5))
            key.append(number)
            var value = ByteWriter()
            value.write(varint: 1_700_000_000_000 + number * 9_000 + UInt64(maker.below(999)))
            value.write(raw: maker.pick(senders))
            value.write(text: (0...maker.below(8)).map { _ in maker.pick(words) }.joined())
            model.add(key.bytes, at: number * 4 + 1, .put, value.bytes)
        }
        // Another length of key makes a row block.
        model.add([0, 6], at: 2_000, .put, [UInt8](repeating: 7, count: 200))
        return model
    }

    @Test("make a table of chat much smaller than lz4 does")
    func smaller() throws {
        let sizes = try [TableCompression.lz4, .zstd].map { try chat($0).file().bytes.count }
        #expect(sizes[1] < sizes[0] * 2 / 3, "\(sizes)")
    }

    /// Another version of libzstd may write other frames, so the golden table is only read.
    @Test("are read from the golden table")
    func goldenTable() throws {
        let (model, name) = (chat(.zstd), TableName.make(0x2C))
        if Golden.isRewriting { try Golden.check(name, model.file(fileID: 0x2C).bytes) }
        let reader = try MemoryFile(name, Golden.bytes(name)).reader(fileID: 0x2C)
        var rows: [ModelRow] = []
        try reader.verify { rows.append(ModelRow(key: [UInt8]($0), value: [UInt8]($1))) }
        #expect(rows == model.rows)
        let blocks = try reader.layout().blocks.filter { $0.role == .data || $0.role == .columns }
        #expect(blocks.map(\.encoding) == [.fields, .zstd])
        var dumped = 0
        try TableDump.write(reader, reader.layout()) { if $0.contains(" value ") { dumped += 1 } }
        #expect(dumped == rows.count)
    }
}
