/// One figure of Magpie beside the best of its peers.
struct Comparison {
    struct Figure {
        let engine: String
        let value: Double
        /// True when the true value is larger by an unknown amount.
        var isLowerBound = false

        var text: String { (isLowerBound ? "> " : "") + ResultTable.figure(value, digits: 1) }
    }

    static let head = ["measure", "unit", "Magpie", "best peer", "which", "ratio"]

    let name: String
    let unit: String
    let isLowerBetter: Bool
    let own: Figure
    let peers: [Figure]
    /// The ratio that Magpie aims for.
    var goal: Double?

    var best: Figure? { peers.min { isLowerBetter ? $0.value < $1.value : $0.value > $1.value } }

    /// How many times better Magpie is; nil when either side has no figure.
    var ratio: Double? {
        guard let best, best.value > 0, own.value > 0, !own.isLowerBound else { return nil }
        return isLowerBetter ? best.value / own.value : own.value / best.value
    }

    var ratioText: String {
        (ratio != nil && best?.isLowerBound == true ? "> " : "") + ResultTable.ratio(ratio)
    }

    var cells: [String] {
        let none = ResultTable.noValue
        return [name, unit, own.text, best?.text ?? none, best?.engine ?? none, ratioText]
    }
}
