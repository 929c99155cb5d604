import ShardStore

/// Lets a shard's commands gather while a source has yet to answer for earlier ones. The more nodes
/// there are, the fewer commands share a turn, and a frame costs more than the command in it.
struct CommandGathering {
    private struct Line {
        let shard: ShardID
        var waiting: [UInt64] = []
        var bytes = 0
        /// The last command of each batch that is under way.
        var sent: [UInt64] = []
    }

    private static let batchesMax = 2
    private static let bytesMax = 64 << 10

    private var lines: [Line] = []
    private var isAllDue = false

    /// Takes the number of a command; numbers ascend.
    mutating func add(_ number: UInt64, bytes: Int, for shard: ShardID) {
        let place = lines.firstIndex { $0.shard == shard } ?? lines.count
        if place == lines.count {
            lines.append(Line(shard: shard))
            // The child of a split must not overtake what waits for its parent.
            isAllDue = true
        }
        lines[place].waiting.append(number)
        lines[place].bytes += bytes
    }

    /// The commands that are to go now, in their order.
    mutating func takeDue(isAnswered: (UInt64) -> Bool) -> [UInt64] {
        var due: [UInt64] = []
        for place in lines.indices {
            guard let last = lines[place].waiting.last else { continue }
            lines[place].sent.removeAll(where: isAnswered)
            guard
                isAllDue || lines[place].sent.count < Self.batchesMax
                    || lines[place].bytes >= Self.bytesMax
            else { continue }
            due += exchange(&lines[place].waiting, with: [])
            lines[place].sent.append(last)
            lines[place].bytes = 0
        }
        isAllDue = false
        return due.sorted()
    }
}
