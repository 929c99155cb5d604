/// The costs as one table in Markdown. Ratios are those of the first program over each other one.
struct CostTable {
    /// The results of each program, all in the same order.
    let programs: [[CostResult]]

    /// All lines.
    var lines: [String] {
        let titles = ["One message", "Program", "Instructions", "Allocations"]
        let ratios =
            programs.count > 1 ? ["Instructions, ratio", "Allocations, ratio"] : []
        let rows = programs[0].indices.flatMap { place in
            programs.indices.map { row(of: $0, at: place) }
        }
        let names = programs.enumerated().compactMap { index, results in
            results.first.map { "\(index + 1): \($0.program), \($0.version)" }
        }
        let legend =
            programs.count > 1
            ? ["A ratio is program 1's count divided by that of the row's program."] : []
        return ResultTable.aligned([titles + ratios] + rows) + [""] + legend + names
    }

    private func row(of program: Int, at place: Int) -> [String] {
        let (result, first) = (programs[program][place], programs[0][place])
        let cells = [
            "\(result.load), \(result.encoding)", "\(program + 1)",
            ResultTable.number(result.instructions),
            ResultTable.figure(result.allocations, digits: 1),
        ]
        guard programs.count > 1 else { return cells }
        return cells
            + [\CostResult.instructions, \.allocations].map { figure in
                program > 0 && result[keyPath: figure] > 0
                    ? ResultTable.figure(
                        first[keyPath: figure] / result[keyPath: figure], digits: 2)
                    : ""
            }
    }
}
