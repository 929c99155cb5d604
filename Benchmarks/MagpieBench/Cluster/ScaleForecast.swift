/// What the two largest clusters of `magpie-bench scale` suggest about 16 machines.
struct ScaleForecast {
    let small: ScaleResult
    let large: ScaleResult

    /// Fits `a + b / nodes` to the two sizes. The result lies between a perfect division of the
    /// larger size's cost and no gain at all.
    private func atSixteen(_ cost: (ScaleResult) -> Double) -> Double {
        let (fewer, more) = (Double(small.nodes.count), Double(large.nodes.count))
        let slope = (cost(small) - cost(large)) / (1 / fewer - 1 / more)
        let divided = min(max(0, slope), cost(large) * more)
        return cost(large) - divided / more + divided / 16
    }

    var sentences: [String] {
        let cpu = atSixteen { $0.mean(\.cpuMicroseconds) }
        let thread = atSixteen { $0.mean(\.busiestThreadMicroseconds) }
        let daily = 100e6 * 40
        let peak = 3 * daily / 86_400
        let stored = atSixteen { $0.mean(\.storedBytes) }
        let written = atSixteen { $0.mean(\.writtenBytes) }
        let rows: [(String, Double)] = [
            ("Processor µs for a message, each node", cpu),
            ("Busiest thread's µs", thread),
            ("Messages a second that they carry", 0.7e6 / max(cpu / 8, thread, 0.001)),
            ("Messages a second that the users send at the peak", peak),
            ("GB stored a day, each node", daily * stored / 1e9),
            ("MB written a second at the peak, each node", peak * written / 1e6),
            ("Mbit sent a second at the peak, each node", peak * atSixteen(\.networkBytes) * 8e-6),
            ("Sockets, each node", 10e6 / 16),
        ]
        let premises = """
            A calculation, not a measurement: 16 machines of 8 such cores, 70 % busy, and 100 \
            million users who send 40 messages a day. At the peak, they send three times as fast \
            as on average, and a tenth of them is online. Deliveries and reads are left out.
            """
        return [premises]
            + rows.map { "\($0): \($1 < 100 ? "\(($1 * 10).rounded() / 10)" : Int($1).grouped)." }
    }
}
