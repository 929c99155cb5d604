import Platform
import Testing

struct BackoffTests {
    @Test("waits stay under a ceiling that doubles up to the cap", arguments: 1...10)
    func ceilings(seed: UInt64) {
        var backoff = Backoff(base: .milliseconds(100), cap: .seconds(2), seed: seed)
        for ceiling in [100, 200, 400, 800, 1_600, 2_000, 2_000] {
            #expect(backoff.next() <= .milliseconds(ceiling), "seed \(seed)")
        }
        backoff.reset()
        #expect(backoff.next() <= .milliseconds(100), "seed \(seed)")
    }

    @Test("a server's wish is a floor")
    func floor() {
        var backoff = Backoff(base: .milliseconds(100), cap: .seconds(2), seed: 1)
        for _ in 0..<20 { #expect(backoff.next(floor: .seconds(5)) >= .seconds(5)) }
    }

    @Test("different seeds wait differently")
    func jitter() {
        let waits = (0..<50 as Range<UInt64>).map { seed in
            var backoff = Backoff(seed: seed)
            return backoff.next()
        }
        #expect(Set(waits).count > 40)
    }

    @Test("Waits double up to the limit, lie in the bound's upper half, and begin anew")
    func bounds() {
        var backoff = Backoff(base: .milliseconds(50), cap: .seconds(1), jitter: 0.5, seed: 7)
        for _ in 0..<2 {
            for bound in [50, 100, 200, 400, 800, 1_000, 1_000] as [Int64] {
                let wait = backoff.next()
                #expect(wait >= .milliseconds(bound / 2) && wait <= .milliseconds(bound))
            }
            backoff.reset()
        }
    }

    @Test("Two nodes with different seeds don't wait alike")
    func seeds() {
        func waits(_ seed: UInt64) -> [Duration] {
            var backoff = Backoff(
                base: .milliseconds(50), cap: .seconds(1), jitter: 0.5, seed: seed)
            return (0..<5).map { _ in backoff.next() }
        }
        #expect(waits(1) == waits(1) && waits(1) != waits(2))
    }
}
