import Bytes
import Fuzz
import Testing

@testable import MediaPrivacy

/// `Tests/Outside/files/test_locations.py` has files that real programs wrote.
@Suite struct LocationFilterTests {
    /// The file after the filter, which gets it in pieces of random sizes.
    private func filtered(_ file: [UInt8], seed: UInt64) -> [UInt8] {
        var generator = SplitMix64(seed: seed)
        var filter = LocationFilter()
        var (rest, result) = (file[...], [UInt8]())
        while !rest.isEmpty {
            let piece = rest.prefix(1 + Int(generator.next() % 70_000))
            rest = rest.dropFirst(piece.count)
            result += filter.take(Array(piece))
            let held = file.count - rest.count - result.count
            #expect(held < 2 * LocationFilter.reach, "seed \(seed)")
        }
        return result + filter.finish()
    }

    @Test(
        "The location goes and the pixels stay, wherever the pieces of a file end",
        arguments: 0..<8 as Range<UInt64>)
    func pieces(seed: UInt64) {
        var generator = SplitMix64(seed: seed)
        let padding = seed == 0 ? 0 : Int(generator.next() % 600_000)
        for file in LocatedSamples.all(padding: padding) {
            let result = filtered(file, seed: seed)
            #expect(file.suffix(200).contains(LocatedSamples.secret))
            #expect(!result.suffix(200).contains(LocatedSamples.secret))
            #expect(result.count == file.count && result.starts(with: file.prefix(padding)))
        }
    }

    @Test("A location across the end of a piece goes", arguments: [-50, -20, -2, 0])
    func boundary(shift: Int) {
        let size = 2 * LocationFilter.reach
        for end in [size, size - LocationFilter.reach] {
            for sample in LocatedSamples.all(padding: end + shift - 16) {
                let file = sample + [UInt8](repeating: 0xFF, count: size - end)
                var filter = LocationFilter()
                var result = filter.take(Array(file.prefix(size)))
                result += filter.take(Array(file.dropFirst(size)))
                result += filter.finish()
                #expect(result.count == file.count)
                #expect(!result[(end - 100)...].prefix(300).contains(LocatedSamples.secret))
            }
        }
    }

    @Test("Other files pass as they are, even with a photo inside")
    func others() {
        let archive = Array("PK\u{3}\u{4}".utf8) + LocatedSamples.all(padding: 100_000).joined()
        for file in [[], [0xFF], archive] { #expect(filtered(file, seed: 1) == file) }
    }

    @Test("What only resembles a location stays", arguments: LocatedSamples.nearMisses)
    func nearMiss(file: [UInt8]) { #expect(filtered(file, seed: 1) == file) }

    @Test("A photo of random pixels without a location keeps every byte")
    func noise() {
        var generator = SplitMix64(seed: 1)
        let pixels = (0..<500_000).map { _ in UInt8(truncatingIfNeeded: generator.next()) }
        let photo = [0xFF, 0xD8, 0xFF] + pixels
        #expect(filtered(photo, seed: 1) == photo)
    }
}
