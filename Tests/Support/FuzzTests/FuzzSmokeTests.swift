import Bytes
import Fuzz
import SimulatedPlatform
import TestSupport
import Testing

/// Every parser of the storage engine, fed with its seeds and with what becomes of them by chance.
/// `Tools/fuzz` does the like for as long as one lets it, and looks where inputs lead.
@Suite struct FuzzSmokeTests {
    @Test(
        "hostile bytes are read or refused, and what is read agrees with itself",
        arguments: FuzzTarget.allCases)
    func smoke(target: FuzzTarget) {
        let seeds = target.seeds
        var outcomes = seeds.map(target.run)
        #expect(outcomes.contains(.accepted), "a seed of \(target) is sound")
        var mutator = FuzzMutator(seed: UInt64(target.rawValue))
        for _ in 0..<(isLong ? 100_000 : 500) {
            outcomes.append(target.run(mutator.next(seeds)))
        }
        #expect(outcomes.contains(.refused), "\(target) refuses something")
        Trust.report(outcomes.count, "parser inputs")
    }
}
