package import Bytes
import ChatModel
import LSMTree

/// Keys that a reader wants from another node. It gets them from one end on, up to some bytes.
package struct WantedRows: Hashable, PortableRecord {
    /// No reply has much more than this.
    package static let replyBytesMax = 1 << 20

    var keyspace: Keyspace
    var lower: [UInt8]
    var upper: [UInt8]
    var isReversed = false
    /// The rows end with the first that reaches this size.
    package private(set) var bytesMax: Int
}

extension WantedRows {
    package static var blank: Self { Self(keyspace: .meta, lower: [], upper: [], bytesMax: 0) }

    package mutating func code(_ coder: inout FieldCoder) throws(DecodeError) {
        try coder.fields(&keyspace, &lower, &upper)
        try coder.field(&isReversed)
        try coder.field(&bytesMax, as: .number(max: Self.replyBytesMax))
        try coder.require(
            KeySchema.all.contains { $0.keyspace == keyspace } && lower.precedes(upper)
                && max(lower.count, upper.count) <= TreeOptions.keyBytesMax,
            "range of rows")
    }
}

/// All rows that a snapshot has from `lower` up to `upper`. So any other key there is absent.
package struct RowSpan: Equatable, Portable {
    /// Where a key and a value lie in the span's bytes.
    private struct Row: Equatable {
        let key: Range<Int>
        let value: Range<Int>
    }

    let keyspace: Keyspace
    var lower: [UInt8]
    var upper: [UInt8]
    private let bytes: [UInt8]
    private var rows: [Row] = []

    var byteCount: Int { bytes.count + lower.count + upper.count }

    /// Reads what is wanted, or its first part.
    init(_ wanted: WantedRows, in view: some RowView) throws {
        var (lower, upper, writer) = (wanted.lower, wanted.upper, ByteWriter())
        if upper == lower + [0] {
            if let value = try view.get(wanted.keyspace, lower) {
                writer.write(prefixed: lower)
                writer.write(prefixed: value)
            }
        } else {
            try view.scan(wanted.keyspace, from: lower, to: upper, isReversed: wanted.isReversed) {
                key, value in
                guard writer.count < max(1, wanted.bytesMax) else {
                    if wanted.isReversed {
                        lower = [UInt8](key) + [0]
                    } else {
                        upper = [UInt8](key)
                    }
                    return false
                }
                writer.write(prefixed: key)
                writer.write(prefixed: value)
                return true
            }
        }
        try self.init(wanted.keyspace, lower, upper, writer.bytes)
    }

    /// - Parameter bytes: keys and values, each behind its length, ascending or descending.
    private init(_ keyspace: Keyspace, _ lower: [UInt8], _ upper: [UInt8], _ bytes: [UInt8]) throws
    {
        (self.keyspace, self.lower, self.upper, self.bytes) = (keyspace, lower, upper, bytes)
        rows = try ByteReader.readAll(bytes) { reader in
            func next() throws -> Range<Int> {
                let count = try reader.readPrefixed().count
                return (reader.offset - count)..<reader.offset
            }
            var rows: [Row] = []
            while reader.remaining > 0 { rows.append(Row(key: try next(), value: try next())) }
            return rows
        }
        if rows.count > 1, bytes[rows[1].key].lexicographicallyPrecedes(bytes[rows[0].key]) {
            rows.reverse()
        }
    }

    package init(from reader: inout ByteReader) throws(DecodeError) {
        let start = reader.offset
        guard let span = try? Self(reader.read(), reader.read(), reader.read(), reader.read())
        else {
            throw .invalid(offset: start, what: "span of rows")
        }
        self = span
    }

    package func write(to writer: inout ByteWriter) {
        writer.write(kind: keyspace.rawValue, lower, upper, bytes)
    }

    /// Visits the rows of a part of the span. Returns false as soon as `body` does.
    func scan(from lower: [UInt8], to upper: [UInt8], isReversed: Bool, _ body: RowVisitor) throws
        -> Bool
    {
        let first = rows.partitionPoint { bytes[$0.key].lexicographicallyPrecedes(lower) }
        let end = rows.partitionPoint { bytes[$0.key].lexicographicallyPrecedes(upper) }
        return try bytes.withUnsafeBytes { raw in
            try (0..<max(0, end - first)).allSatisfy { step in
                let row = rows[isReversed ? end - 1 - step : first + step]
                return try body(.init(rebasing: raw[row.key]), .init(rebasing: raw[row.value]))
            }
        }
    }
}

extension RowView {
    /// The spans for as many of the wanted rows as fit into a reply. The reader asks again for the
    /// rest.
    package func spans(for wanted: [WantedRows]) throws -> [RowSpan] {
        var (spans, room) = ([RowSpan](), WantedRows.replyBytesMax)
        var sent: [Keyspace: FetchedRows] = [:]
        for next in wanted where room > 0 {
            // Neighbouring keys come with the first of them.
            if !next.isReversed, let rows = sent[next.keyspace],
                rows.gap(from: next.lower, to: next.upper)?.lower != next.lower
            {
                continue
            }
            let span = try RowSpan(next, in: self)
            spans.append(span)
            sent[next.keyspace, default: FetchedRows()].add(span)
            room -= span.byteCount
        }
        return spans
    }
}

extension [UInt8] {
    func precedes(_ other: [UInt8]) -> Bool { lexicographicallyPrecedes(other) }
}

extension Array {
    /// The number of leading elements that are `isBefore`, by binary search.
    func partitionPoint(_ isBefore: (Element) -> Bool) -> Int {
        var (low, high) = (0, count)
        while low < high {
            let middle = (low + high) / 2
            if isBefore(self[middle]) { low = middle + 1 } else { high = middle }
        }
        return low
    }
}
