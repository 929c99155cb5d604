import Bytes
import ChatEngine
import ChatModel

/// The requests to a source and the rows in its replies.
enum FuzzSource {
    static let seeds: [[UInt8]] = [
        [1, 2, 0, 1, 1, 1, 1, 1, 1, 2, 0, 9, 1], [1, 2, 0, 0, 2, 1, 5],
        [0, 1, 2, 1, 1, 1, 9, 8, 1, 3, 1, 7, 1, 2, 1, 7],
    ]

    static func run(_ input: [UInt8]) -> FuzzTarget.Outcome {
        let results = [reads(SourceRequest.self, input), reads(RowsReply.self, input)]
        return results.contains(true) ? .accepted : .refused
    }

    private static func reads<Value: Portable & Equatable>(_: Value.Type, _ input: [UInt8]) -> Bool
    {
        guard let value = try? Value(unpacking: input) else { return false }
        precondition(
            (try? Value(unpacking: value.packed)) == value, "what was read reads back the same")
        return true
    }
}
