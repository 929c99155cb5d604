import ChatEngine
package import LSMTree

/// What is left of damaged rows, for the questions that a backup asks. A lost row counts as absent.
package struct SalvagedRows: RowView {
    private let salvage: Salvage

    package init(_ salvage: Salvage) { self.salvage = salvage }

    func get(_ keyspace: Keyspace, _ key: [UInt8]) throws -> [UInt8]? {
        var found: [UInt8]?
        try scan(keyspace, from: key, to: key + [0], isReversed: false) { _, value in
            found = Array(value)
            return false
        }
        return found
    }

    func scan(
        _ keyspace: Keyspace, from lower: [UInt8], to upper: [UInt8], isReversed: Bool,
        _ body: (_ key: UnsafeRawBufferPointer, _ value: UnsafeRawBufferPointer) throws -> Bool
    ) throws {
        precondition(!isReversed, "a backup reads forward only")
        var next: [UInt8]? = lower
        while let key = next {
            let rows = try salvage.rows(keyspace, from: key, to: upper, bytesMax: 1 << 20)
            next = try rows.visit(body) ? rows.next : nil
        }
    }
}
