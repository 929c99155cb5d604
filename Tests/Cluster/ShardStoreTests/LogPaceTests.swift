import Testing

@testable import ShardStore

@Suite struct LogPaceTests {
    private static let turnNs: UInt64 = 400_000

    /// Runs the log for ten seconds. `commands` says how many have gathered in so many nanoseconds.
    private func run(isShort: Bool = true, commands: (UInt64) -> Int) -> (turns: Int, commands: Int)
    {
        var pace = LogPace()
        var (nowNs, gatheredNs, turns, total) = (UInt64(0), Self.turnNs, 0, 0)
        while nowNs < 10_000_000_000 {
            let count = commands(gatheredNs)
            let rest = pace.rest(afterTurnOf: count, from: nowNs, to: nowNs + Self.turnNs) {
                isShort
            }
            gatheredNs = Self.turnNs + UInt64((rest ?? .zero).attoseconds / 1_000_000_000)
            (nowNs, turns, total) = (nowNs + gatheredNs, turns + 1, total + count)
        }
        return (turns, total)
    }

    @Test("Commands that come at their own rate get about one turn a millisecond")
    func steady() {
        #expect((10_000..<11_000).contains(run { Int($0 / 200_000) }.turns))
    }

    @Test("The log never rests while processors are free")
    func free() { #expect(run(isShort: false) { Int($0 / 200_000) }.turns == 25_000) }

    @Test("A lone writer never waits")
    func lone() { #expect(run { _ in 1 }.turns == 25_000) }

    @Test("Writers that wait for their answers keep their rate", arguments: [2, 4, 16])
    func waiting(writers: Int) {
        #expect(run { _ in writers }.commands >= 25_000 * writers * 94 / 100)
    }
}
