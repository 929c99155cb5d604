import ArgumentParser
import Bytes
import ChatModel

extension TreeCommands {
    struct Slots: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "slots",
            abstract: "Prints which shard owns which slots, and a split that is under way.",
            discussion: Manual.page(examples: "db slots ./data"))
        @Argument(help: "A data directory.", completion: .file())
        var path: String
        @Flag(help: "Print one JSON object per line.") var json = false

        func run() throws {
            let report = Report(isJSON: json, notes: MagpieDump.complain) { _ in }
            try Places().reading([path], report: report) {
                try show(PresentRows(around: path, places: $0, report: report))
            }
        }

        private func show(_ rows: PresentRows) throws {
            let map = try rows.readShards()
            for shard in map.dataShards {
                guard let slots = map.slots(of: shard) else { continue }
                let sole = map.soleKind(of: shard)
                show(shard, slots, of: sole, isVacant: rows.vacant.contains(shard))
                for split in map.splits(of: shard) where !split.isFinished {
                    show(
                        split.child, split.slot...slots.upperBound,
                        of: split.isByKind ? .accounts : sole, isSplit: true)
                }
            }
        }

        private func show(
            _ shard: UInt32, _ slots: ClosedRange<Slot>, of sole: Slot.Kind?,
            isSplit: Bool = false, isVacant: Bool = false
        ) {
            let (kind, verb) = isSplit ? ("split", "is about to take") : ("slots", "owns")
            let (first, last) = (slots.lowerBound.rawValue, slots.upperBound.rawValue)
            let rows = sole.map { $0 == .accounts ? "accounts" : "conversations" } ?? "both kinds"
            let place = isVacant ? ", on other nodes" : ""
            let fields: JSONObject = [
                "kind": kind, "shard": shard, "first": Int(first), "last": Int(last), "of": rows,
                "isVacant": isVacant,
            ]
            print(
                json
                    ? fields.jsonText
                    : "shard \(shard) \(verb) the slots \(first) to \(last) of \(rows)\(place)")
        }
    }
}
