import ArgumentParser
import ChatModel

extension TreeCommands {
    struct Slots: ParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Prints which shard owns which slots, and a split that is under way.",
            discussion: Manual.page(examples: "db slots ./data"))
        @Argument(help: "A data directory.") var path: String
        @Flag(help: "One JSON object a line.") var json = false

        func run() throws {
            let map = try TableRows(around: path, places: Places()).readShards()
            for shard in map.dataShards {
                guard let slots = map.slots(of: shard) else { continue }
                show("slots", "owns", shard, slots)
                for split in map.splits(of: shard) where !split.isFinished {
                    show("split", "is about to take", split.child, split.slot...slots.upperBound)
                }
            }
        }

        private func show(
            _ kind: String, _ verb: String, _ shard: UInt32, _ slots: ClosedRange<Slot>
        ) {
            let (first, last) = (slots.lowerBound.rawValue, slots.upperBound.rawValue)
            print(
                json
                    ? #"{"kind":"\#(kind)","shard":\#(shard),"first":\#(first),"last":\#(last)}"#
                    : "shard \(shard) \(verb) the slots \(first) to \(last)")
        }
    }
}
