package import Bytes

/// The content of a column block, sorted by field so that zstd can shrink it.
///
/// A message's row mixes a time, a sender, a random id and text, and one Huffman code fits none of
/// them. Here each field of all rows stands together, numbers become differences, and the texts
/// come last. Joining the fields gives back the very same content, so readers of blocks know
/// nothing of this.
///
/// Layout: docs/formats/field-block.md.
package enum FieldBlockFormat {
    /// Columns before those of the fields: the lengths of the rests, and the trailers.
    private static let ownColumns: Int = 2

    /// Sorts the content of a column block. The field block is `columns` followed by `rests`.
    ///
    /// - Returns: nil when the content is no column block.
    package static func split(
        _ content: UnsafeRawBufferPointer, by fields: [ValueField]
    ) -> (columns: [UInt8], rests: [UInt8])? {
        guard let tail = ColumnTail(content) else { return nil }
        var columns = (0..<ownColumns + fields.count).map { _ in ByteWriter(capacity: 512) }
        var numbers = [UInt64](repeating: 0, count: columns.count)
        var found = [UInt64](repeating: 0, count: fields.count)
        var rests = ByteWriter(capacity: tail.valuesEnd)
        var start = 0
        for row in 0..<tail.rowCount {
            let end = Int(content.number(row, from: tail.endsStart, width: tail.endWidth))
            guard start <= end, end <= tail.valuesEnd else { return nil }
            let value = UnsafeRawBufferPointer(rebasing: content[start..<end])
            start = end
            let trailer = content.number(row, from: tail.trailersStart, width: tail.trailerWidth)
            let turned = turn(trailer &+ tail.trailerBase, by: 8)
            append(varint: zigzag(turned &- numbers[1]), to: &columns[1])
            numbers[1] = turned
            let restStart = read(fields, of: value, into: &found)
            let rest = UnsafeRawBufferPointer(rebasing: value[(restStart ?? 0)...])
            append(varint: UInt64(rest.count) << 1 | (restStart == nil ? 0 : 1), to: &columns[0])
            rests.write(atMost: rest.count) { $0.write(raw: rest) }
            guard restStart != nil else { continue }
            for place in ownColumns..<columns.count {
                let (field, number) = (fields[place - ownColumns], found[place - ownColumns])
                if case .bytes(let count) = field {
                    let range = Int(number)..<Int(number) + Int(count)
                    let bytes = UnsafeRawBufferPointer(rebasing: value[range])
                    columns[place].write(atMost: bytes.count) { $0.write(raw: bytes) }
                    continue
                }
                let near = field == .length ? UInt64(rest.count) : numbers[place]
                append(varint: zigzag(number &- near), to: &columns[place])
                numbers[place] = number
            }
        }
        guard start == tail.valuesEnd else { return nil }
        var all = ByteWriter(capacity: content.count - rests.count + 64)
        all.write(varint: UInt64(content.count))
        all.write(prefixed: fields.map(code))
        all.write(raw: UnsafeRawBufferPointer(rebasing: content.suffix(ColumnTail.bytes)))
        all.write(
            raw: UnsafeRawBufferPointer(rebasing: content[tail.runsStart..<tail.trailersStart]))
        for column in columns { all.write(prefixed: column.bytes) }
        return (all.bytes, rests.bytes)
    }

    /// The size of the content that a field block stands for.
    package static func contentBytes(of block: UnsafeRawBufferPointer) throws(DecodeError) -> Int {
        var reader = ByteReader(block)
        return try reader.readCount(max: TableFormat.zstdContentBytesMax)
    }

    /// Fills all of `content`, which has ``contentBytes(of:)`` bytes. Its rows are not checked.
    package static func join(
        _ block: UnsafeRawBufferPointer, into content: UnsafeMutableRawBufferPointer
    ) throws(DecodeError) {
        var reader = ByteReader(block)
        guard try reader.readCount() == content.count, content.count >= ColumnTail.bytes else {
            throw .invalid(offset: 0, what: "content size")
        }
        let fields = try reader.readPrefixed().map(field)
        UnsafeMutableRawBufferPointer(rebasing: content.suffix(ColumnTail.bytes))
            .copyMemory(from: try reader.readRaw(ColumnTail.bytes))
        guard fields.count <= TableFormat.fieldsMax,
            let tail = ColumnTail(UnsafeRawBufferPointer(content))
        else { throw .invalid(offset: reader.offset, what: "fields and tail") }
        var keys = Room(content, tail.runsStart..<tail.trailersStart)
        try keys.write(try reader.readRaw(keys.remaining))
        var columns: [ByteReader] = []
        for _ in 0..<ownColumns + fields.count {
            columns.append(ByteReader(try reader.readPrefixed()))
        }
        var numbers = [UInt64](repeating: 0, count: columns.count)
        var values = Room(content, 0..<tail.valuesEnd)
        var trailers = Room(content, tail.trailersStart..<tail.endsStart)
        var ends = Room(content, tail.endsStart..<content.count - ColumnTail.bytes)
        for _ in 0..<tail.rowCount {
            let length = try columns[0].readCount()
            numbers[1] &+= unzigzag(try columns[1].readVarint())
            try trailers.write(
                turn(numbers[1], by: 56) &- tail.trailerBase, width: tail.trailerWidth)
            for place in ownColumns..<(length & 1 == 0 ? ownColumns : columns.count) {
                let field = fields[place - ownColumns]
                if case .bytes(let count) = field {
                    try values.write(try columns[place].readRaw(Int(count)))
                    continue
                }
                let near = field == .length ? UInt64(length >> 1) : numbers[place]
                numbers[place] = near &+ unzigzag(try columns[place].readVarint())
                try values.write(varint: numbers[place])
            }
            try values.write(try reader.readRaw(length >> 1))
            try ends.write(UInt64(tail.valuesEnd - values.remaining), width: tail.endWidth)
        }
        guard values.remaining == 0, columns.allSatisfy({ $0.remaining == 0 }) else {
            throw .invalid(offset: reader.offset, what: "length of a column")
        }
        try reader.expectEnd()
    }

    /// Notes each field's number, or where its bytes begin. Returns where the fields end; nil when
    /// the value lacks one, or has a varint that is longer than need be and so would not come back
    /// the same.
    private static func read(
        _ fields: [ValueField], of value: UnsafeRawBufferPointer, into found: inout [UInt64]
    ) -> Int? {
        var reader = ByteReader(value)
        for place in fields.indices {
            let start = reader.offset
            if case .bytes(let count) = fields[place] {
                guard (try? reader.readRaw(Int(count))) != nil else { return nil }
                found[place] = UInt64(start)
            } else {
                guard let number = try? reader.readVarint(),
                    reader.offset - start == ByteRoom.bytes(varint: number)
                else { return nil }
                found[place] = number
            }
        }
        return reader.offset
    }

    @inline(__always)
    private static func append(varint number: UInt64, to column: inout ByteWriter) {
        column.write(atMost: ByteRoom.varintBytesMax) { $0.write(varint: number) }
    }

    private static func code(_ field: ValueField) -> UInt8 {
        switch field {
        case .number: return 0
        case .length: return 255
        case .bytes(let count):
            precondition((1...254).contains(count), "a field has 1 to 254 bytes")
            return count
        }
    }

    private static func field(_ code: UInt8) -> ValueField {
        code == 0 ? .number : code == 255 ? .length : .bytes(code)
    }

    /// Rotates to the right. A trailer's kind goes on top, so that differences count sequences.
    private static func turn(_ word: UInt64, by bits: UInt64) -> UInt64 {
        word &>> bits | word &<< (64 - bits)
    }

    private static func zigzag(_ difference: UInt64) -> UInt64 {
        difference &<< 1 ^ (0 &- difference &>> 63)
    }

    private static func unzigzag(_ number: UInt64) -> UInt64 { number &>> 1 ^ (0 &- number & 1) }
}

/// A stretch of memory that is filled from its start, and refuses what does not fit.
private struct Room {
    private let memory: UnsafeMutableRawBufferPointer
    private var offset: Int = 0

    init(_ content: UnsafeMutableRawBufferPointer, _ range: Range<Int>) {
        memory = UnsafeMutableRawBufferPointer(rebasing: content[range])
    }

    var remaining: Int { memory.count - offset }

    mutating func write(_ bytes: UnsafeRawBufferPointer) throws(DecodeError) {
        guard bytes.count <= remaining else { throw .invalid(offset: offset, what: "value") }
        UnsafeMutableRawBufferPointer(rebasing: memory[offset...]).copyMemory(from: bytes)
        offset += bytes.count
    }

    mutating func write(varint number: UInt64) throws(DecodeError) {
        var rest = number
        while rest >= 0x80 {
            try write(rest & 0x7F | 0x80, width: 1)
            rest &>>= 7
        }
        try write(rest, width: 1)
    }

    /// Writes a number little endian.
    mutating func write(_ number: UInt64, width: Int) throws(DecodeError) {
        guard width <= remaining, number >> (8 * width) == 0 else {
            throw .invalid(offset: offset, what: "number")
        }
        for place in 0..<width {
            memory[offset + place] = UInt8(truncatingIfNeeded: number >> (8 * place))
        }
        offset += width
    }
}

extension UnsafeRawBufferPointer {
    /// An item of a column of little-endian numbers that a ``ColumnTail`` has placed.
    fileprivate func number(_ row: Int, from start: Int, width: Int) -> UInt64 {
        var number: UInt64 = 0
        for place in 0..<width {
            number |= UInt64(self[start + row * width + place]) &<< (8 * place)
        }
        return number
    }
}
