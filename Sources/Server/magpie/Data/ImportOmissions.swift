import MagpieServer

/// What an import leaves out, counted by reason.
struct ImportOmissions {
    private static let examplesMax = 3

    /// Each omission is printed in full when it is met, since there may be millions.
    private let isListing: Bool
    private var all: [String: (count: Int, examples: [String])] = [:]

    init(isListing: Bool) { self.isListing = isListing }

    mutating func add(_ reason: String, at place: String, text: String) {
        func quote(_ text: String) -> String { text.isEmpty ? "" : ": \(text)" }
        if isListing { print("\(place): \(reason)\(quote(text))".escaped) }
        all[reason, default: (0, [])].count += 1
        guard all[reason]?.examples.count ?? 0 < Self.examplesMax else { return }
        let start = String(text.unicodeScalars.prefix(80))
        all[reason]?.examples.append(place + quote(start == text ? text : start + "…"))
    }

    func show() {
        print(all.isEmpty ? "\nNothing is left out." : "\nLeft out:")
        for (reason, found) in all.sorted(by: {
            ($1.value.count, $0.key) < ($0.value.count, $1.key)
        }) {
            print("  \(found.count) × \(reason)".escaped)
            for example in found.examples { print("      \(example)".escaped) }
            if found.count > found.examples.count { print("      …") }
        }
        if !all.isEmpty, !isListing { print("--left-out lists each with its whole text.") }
    }
}
