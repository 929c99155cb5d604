/// The four stores beside their peers: as a page, as one picture, and as one table.
struct Overview {
    let stores: [StoreSummary]

    var summary: String {
        let rows = stores.flatMap(\.rows)
        let ratios = rows.compactMap(\.ratio)
        var sentences = [
            "Magpie is ahead of its best peer in \(ratios.count { $0 > 1 }) of \(ratios.count) "
                + "rows and behind in \(ratios.count { $0 < 1 })."
        ]
        if ratios.count < rows.count {
            sentences.append("Rows without a comparison: \(rows.count - ratios.count).")
        }
        sentences += stores.filter(\.rows.isEmpty).map {
            "\($0.store.title): not measured; run Tools/bench \($0.store.rawValue)."
        }
        return sentences.joined(separator: "\n")
    }

    var markdown: String {
        let blanks = Comparison.head.dropFirst().map { _ in "" }
        let rows = measured.flatMap { [["**\($0.store.title)**"] + blanks] + $0.rows.map(\.cells) }
        return (ResultTable.aligned([Comparison.head] + rows) + ["", summary]).joined(
            separator: "\n")
    }

    var svg: String {
        ResultPlots.picture(
            measured.map { (title($0), bars($0)) }, axis: axis, caption: Self.caption)
    }

    var page: ResultPage {
        ResultPage(
            title: "Magpie: four stores", heading: "Four stores beside their peers",
            summary: summary + " " + Self.caption, command: ["Tools/bench", "all"],
            plots: measured.map {
                .init(
                    title: title($0), note: $0.store.note,
                    svg: ResultPlots.bars(bars($0), axis: axis))
            },
            sections: measured.map {
                .init(
                    title: "\($0.store.title) in figures",
                    rows: [Comparison.head] + $0.rows.map(\.cells))
            },
            setting: measured.flatMap { part in part.setting.map { "\(part.store.title) · \($0)" } }
        )
    }

    private static let caption =
        "A bar shows how many times better than the best peer Magpie is. Left of 1x is a loss."

    private var measured: [StoreSummary] { stores.filter { !$0.rows.isEmpty } }

    /// All plots share it, so that bars of one length mean the same.
    private var axis: ResultPlots.Axis {
        .init(stores.flatMap(\.rows).compactMap(\.ratio) + [0.5, 2])
    }

    private func title(_ part: StoreSummary) -> String {
        let peers = part.rows.flatMap(\.peers).map(\.engine).distinct.joined(separator: ", ")
        return part.store.title + (peers.isEmpty ? " without a peer" : " beside \(peers)")
    }

    private func bars(_ part: StoreSummary) -> [ResultPlots.Bar] {
        part.rows.map {
            .init(
                label: $0.name, ratio: $0.ratio, goal: nil,
                isLowerBound: $0.best?.isLowerBound == true)
        }
    }
}
