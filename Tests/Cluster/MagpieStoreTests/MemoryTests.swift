import Foundation
import MagpieStore
import Testing

@Suite struct MemoryTests {
    static func anonymousBytes() throws -> Int {
        let status = try String(contentsOfFile: "/proc/self/status", encoding: .utf8)
        let line = status.split(separator: "\n").first { $0.hasPrefix("RssAnon:") }
        return try #require(Int(line?.filter(\.isNumber) ?? "")) << 10
    }

    /// It runs in a process of its own, whose allocator is glibc's, as in a program.
    @Test("The allocator keeps no heap of copies of large values")
    func largeValues() async throws {
        let path = temporaryPath()
        defer { try? FileManager.default.removeItem(atPath: path) }
        await #expect(processExitsWith: .success) { [path = path as String] in
            let value = [UInt8](repeating: 1, count: Store.valueBytesMax)
            let before = try MemoryTests.anonymousBytes()
            do {
                let store = try Store(directory: path)
                for key in UInt8(0)..<20 { try store.put([key], value: value) }
                store.close()
            }
            #expect(try MemoryTests.anonymousBytes() - before < 5 * value.count)
        }
    }
}
