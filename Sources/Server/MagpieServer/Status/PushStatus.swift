import NodeFeatures

/// The figures of Web Push in `/metrics`.
enum PushStatus {
    static func metrics(_ report: PushReport) -> String {
        var lines = MetricLines()
        lines.start("push_requests_total", "Requests to push services, by outcome.", "counter")
        let outcomes = [
            ("taken", report.taken), ("gone", report.gone), ("refused", report.refused),
            ("unavailable", report.unavailable),
        ]
        for (outcome, count) in outcomes { lines.add(UInt64(count), #"outcome="\#(outcome)""#) }
        lines.add("push_waiting", "Pushes that wait or are under way.", report.waiting)
        lines.count(
            "push_dropped_total", "Pushes given up after the last try, or for want of room.",
            report.dropped)
        return lines.text
    }
}
