import LSMTree
import MagpieStore

/// Feeds the decoder of the library's batches.
enum FuzzStoreBatch {
    static var seeds: [[UInt8]] {
        var rows = WriteBatch()
        rows.put(.store, key: [1], value: Array(0..<200))
        rows.delete(.store, key: [])
        rows.deleteRange(.store, from: [2], to: [3, 4])
        return [StoreBatchFormat.encode(rows)]
    }

    static func run(_ input: [UInt8]) -> FuzzTarget.Outcome {
        FuzzFormats.outcome {
            let bytes = try recode(input)
            precondition((try? recode(bytes)) == bytes, "a batch reads back as it was written")
        }
    }

    private static func recode(_ bytes: [UInt8]) throws -> [UInt8] {
        var rows = WriteBatch()
        try bytes.withUnsafeBytes { try StoreBatchFormat.decode($0, into: &rows) }
        return StoreBatchFormat.encode(rows)
    }
}
