import Platform
import SortedTable

/// Walks the rows of a table. It reports each damaged block that it meets, and reads on behind it.
struct SoundRows {
    let reader: TableReader
    let file: String
    let report: Report

    /// Visits the rows from a user key on, until `body` answers false.
    func visit(from first: [UInt8]?, _ body: (TableIterator) -> Bool) throws {
        let iterator = reader.makeIterator()
        var place = first.map { InternalKey.makeSeek(userKey: $0) }
        var isPlaceVisited = false
        var damaged: Set<UInt64>?
        while true {
            do {
                if let place {
                    try place.withUnsafeBytes { try iterator.seek(internalKey: $0) }
                    if isPlaceVisited, iterator.isValid { try iterator.next() }
                } else {
                    try iterator.seekToFirst()
                }
                while iterator.isValid, body(iterator) {
                    if iterator.nextInBlock() { continue }
                    (place, isPlaceVisited) = ([UInt8](iterator.key), true)
                    try iterator.next()
                }
                return
            } catch {
                let known = try damaged ?? TableDamage(reader).blocks
                damaged = known
                let met = Self.blocks(of: error, among: known)
                if met.isSubset(of: iterator.passedBlocks) { throw error }
                try report.guarding(file) { throw error }
                iterator.passedBlocks.formUnion(met)
            }
        }
    }

    /// An error without an offset may stand for any of the damaged blocks.
    private static func blocks(of error: any Error, among damaged: Set<UInt64>) -> Set<UInt64> {
        guard let offset = (error as? TableError)?.corruption?.offset,
            let block = damaged.filter({ $0 <= offset }).max()
        else { return damaged }
        return [block]
    }
}
