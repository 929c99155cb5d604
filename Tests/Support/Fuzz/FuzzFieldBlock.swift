import Bytes
import SortedTable

/// Feeds the reader of a field block, without the zstd frame around it.
enum FuzzFieldBlock {
    private static let fields: [ValueField] = [.bytes(2), .number, .length]

    /// Column blocks of one run, with values that have the fields and others that do not.
    private static var contents: [[UInt8]] {
        let values: [[UInt8]] = [
            [1, 1, 0xAC, 2, 2, 0x68, 0x69], [1, 1, 0xAB, 2, 0], [], [1], [1, 1, 0x85, 0, 0],
            [1, 2] + [UInt8](repeating: 0xFF, count: 9) + [1, 0x7F, 9],
        ]
        return [1, values.count].map { content(Array(values.prefix($0))) }
    }

    static var seeds: [[UInt8]] { contents.compactMap { split($0) } }

    static func run(_ input: [UInt8]) -> FuzzTarget.Outcome {
        guard let content = try? join(input) else { return .refused }
        guard let again = split(content) else { preconditionFailure("joined content splits") }
        precondition((try? join(again)) == content, "splitting loses nothing")
        return .accepted
    }

    private static func split(_ content: [UInt8]) -> [UInt8]? {
        content.withUnsafeBytes { FieldBlockFormat.split($0, by: fields) }.map { $0 + $1 }
    }

    private static func join(_ block: [UInt8]) throws -> [UInt8] {
        try block.withUnsafeBytes { raw in
            var content = [UInt8](repeating: 0, count: try FieldBlockFormat.contentBytes(of: raw))
            try content.withUnsafeMutableBytes { try FieldBlockFormat.join(raw, into: $0) }
            return content
        }
    }

    private static func content(_ values: [[UInt8]]) -> [UInt8] {
        var writer = ByteWriter()
        for value in values { writer.write(raw: value) }
        let valuesEnd = writer.count
        writer.write(raw: [0xC0, 0xFE])
        writer.write(fixed: 0 as UInt32)
        writer.write(fixed: 1 as UInt64)
        for (row, value) in values.enumerated() {
            writer.write(fixed: UInt16(row << 10 + (value.isEmpty ? 0 : 1)))
        }
        var end = 0
        for value in values {
            end += value.count
            writer.write(fixed: UInt16(end))
        }
        writer.write(fixed: 0x6401 as UInt64)
        for number in [valuesEnd, 1, values.count, 0, 0] { writer.write(fixed: UInt32(number)) }
        writer.write(raw: [2, 0, 2, 2])
        return writer.bytes
    }
}
