/// The bytes of one file, piece by piece.
package struct ChunkReader {
    let read: () throws -> [UInt8]?

    /// The next piece, never empty, or nil at the end.
    package func next() throws -> [UInt8]? { try read() }

    /// The same text in UTF-8 without a byte order mark. Editors and shells on Windows save UTF-16.
    func asUTF8() throws -> ChunkReader {
        var pending: [UInt8] = []
        while pending.count < 4, let piece = try next() { pending += piece }
        let head = pending.prefix(2)
        let isLittle = head == [0xFF, 0xFE] || (head.first != 0 && head.last == 0)
        let isBig = head == [0xFE, 0xFF] || (head.first == 0 && head.last != 0)
        guard isLittle || isBig else {
            if pending.starts(with: [0xEF, 0xBB, 0xBF]) { pending.removeFirst(3) }
            return ChunkReader {
                defer { pending = [] }
                return pending.isEmpty ? try next() : pending
            }
        }
        if !head.contains(0) { pending.removeFirst(2) }
        return ChunkReader {
            while pending.count < 4, let piece = try next() { pending += piece }
            var units = stride(from: 0, to: pending.count - 1, by: 2).map {
                UInt16(pending[isBig ? $0 : $0 + 1]) << 8 | UInt16(pending[isBig ? $0 + 1 : $0])
            }
            if units.count > 1, UTF16.isLeadSurrogate(units[units.count - 1]) { units.removeLast() }
            pending.removeFirst(2 * units.count)
            return units.isEmpty ? nil : Array(String(decoding: units, as: UTF16.self).utf8)
        }
    }
}
