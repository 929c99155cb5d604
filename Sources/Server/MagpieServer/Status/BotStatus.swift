import NodeFeatures

/// The figures of webhooks and bots in `/metrics`.
struct BotStatus {
    var report = BotReport()
    /// Requests by outcome.
    var requests: (webhooks: [String: Int], methods: [String: Int]) = ([:], [:])

    var metrics: String {
        var lines = MetricLines()
        func add(_ name: String, _ help: String, _ counts: [String: Int]) {
            lines.start(name, help, "counter")
            for (outcome, count) in counts.sorted(by: { $0.key < $1.key }) {
                lines.add(UInt64(count), #"outcome="\#(outcome)""#)
            }
        }
        let none = ["ok": 0]
        add(
            "webhook_requests_total", "Requests to incoming webhooks, by outcome.",
            requests.webhooks.merging(none, uniquingKeysWith: +))
        add(
            "bot_requests_total", "Bots' calls of /api, by outcome.",
            requests.methods.merging(none, uniquingKeysWith: +))
        add(
            "bot_deliveries_total", "Events sent to bots, by outcome.",
            [
                "taken": report.taken, "refused": report.refused, "unavailable": report.unavailable,
                "received": report.received,
            ])
        lines.add("bot_sockets", "Bots that are connected by Socket Mode.", report.sockets)
        return lines.text
    }
}
