import NodeFeatures
import Platform
import Simulation
import Testing

@Suite struct ErasureSearchTests {
    private let text = "aaab aaab"

    private func finds(in content: String) throws -> Bool {
        let files = SimulatedFileSystem()
        try files.makeDirectory("/data")
        let file = try files.open("/data/volume", .create)
        try file.write(Array(content.utf8), at: 0)
        file.close()
        let search = ErasureSearch(for: text, in: "/data", files: files) { _ in true }
        #expect(search.failures == [])
        return search.found == ["volume"]
    }

    @Test(
        "A text is found wherever a checksum splits it, also one that begins like the rest",
        arguments: ["########", "aaab aa#", "b aaab##"])
    func split(checksum: String) throws {
        for count in 1...text.count {
            let content = "aa" + text.prefix(count) + checksum + text.dropFirst(count)
            #expect(try finds(in: String(content)), "\(content)")
        }
    }

    @Test(
        "Less than the text is not found",
        arguments: [
            "", "a", "aaab aaa", "aaab#######_aaab", "aaab####### aaab", "aaab######## aaa",
        ])
    func near(content: String) throws { #expect(try !finds(in: content)) }
}
