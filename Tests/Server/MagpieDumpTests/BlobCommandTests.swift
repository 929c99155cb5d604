import BlobStore
import Platform
import Simulation
import Testing

@testable import MagpieDump

@Suite("The dump tool on uploaded files")
struct BlobCommandTests {
    private static let shared = "/data/blobs/0000000000000001.volume"
    private static let single = "/data/blobs/0000000000000002.volume"
    /// Each blob's hash repeats one byte.
    private static let blobs: [(hash: UInt8, bytes: [UInt8])] = [
        (0xA1, Array("hello".utf8)), (0xA2, []), (0xB3, (0..<150_000).map { UInt8($0 % 251) }),
    ]

    private let disk = SimulatedFileSystem()

    init() throws {
        try disk.makeDirectory("/data")
        let store = try BlobStore.open(
            fileSystem: disk, directory: "/data/blobs",
            options: BlobStoreOptions(sharedBytesMax: 1_000), random: SimulatedRandom(seed: 1))
        for (hash, bytes) in Self.blobs {
            let writer = try store.begin()
            try writer.append(bytes)
            _ = try writer.finish(as: try #require(BlobHash(Array(repeating: hash, count: 32))))
        }
        try store.mark()
    }

    private func run(
        _ body: (BlobInspector) throws -> Void
    ) throws -> (lines: [String], problems: Int) {
        try disk.inspect { try body(BlobInspector(places: $0, report: $1)) }
    }

    private func flip(_ path: String, at offset: Int) throws {
        var bytes = try #require(disk.contents(path))
        bytes[offset] ^= 1
        disk.setContents(path, bytes)
    }

    @Test("finds intact volumes intact, and lists their blobs")
    func intact() throws {
        #expect(
            try run { try $0.check("/data") }.lines == [
                "ok: \(Self.shared): 2 blobs, 5 bytes", "ok: \(Self.single): 1 blob, 150000 bytes",
            ])
        let hash = String(repeating: "b3", count: 32)
        #expect(
            try run { try $0.list(Self.single) }.lines == [
                "\(Self.single):", "  \(hash)  150000 bytes at 128",
            ])
    }

    @Test(
        "names file and offset of a flipped bit in a header or a page",
        arguments: [(shared, 140, 128), (shared, 193, 192), (single, 70_000, 65_736)])
    func flipped(path: String, offset: Int, named: Int) throws {
        try flip(path, at: offset)
        let (lines, problems) = try run { try $0.check("/data") }
        #expect(problems == 1 && lines.count == 2, "\(lines)")
        #expect(lines.contains { $0.hasPrefix("corrupt: \(path) at offset \(named):") }, "\(lines)")
        #expect(!lines.contains { $0.hasPrefix("ok: \(path)") })
    }

    @Test("reports a torn end, which is no corruption, and leaves it there")
    func torn() throws {
        let longer = try #require(disk.contents(Self.shared)) + [1, 2, 3]
        disk.setContents(Self.shared, longer)
        let (lines, problems) = try run { try $0.check(Self.shared) }
        #expect(problems == 0 && lines[0].hasSuffix("removes its last 3 bytes"), "\(lines)")
        #expect(disk.contents(Self.shared) == longer)
    }

    @Test("copies a blob by the start of its hash", arguments: 0..<3)
    func copies(number: Int) throws {
        let (hash, bytes) = Self.blobs[number]
        let prefix = String(hash, radix: 16, uppercase: true)
        #expect(try run { try $0.show("/data", prefix: prefix, out: "/copy") }.problems == 0)
        #expect(disk.contents("/copy") == bytes)
    }

    @Test("restores a damaged blob from a backup, and keeps what came after that")
    func restores() throws {
        for folder in ["/backup", "/data/tree"] { try disk.makeDirectory(folder) }
        for path in [Self.shared, Self.single] {
            disk.setContents("/backup/" + Places.name(path), try #require(disk.contents(path)))
        }
        func open() throws -> BlobStore {
            try .open(fileSystem: disk, directory: "/data/blobs", random: SimulatedRandom(seed: 2))
        }
        let later = try open().begin()
        try later.append([7])
        _ = try later.finish(as: BlobHash(words: (7, 7, 7, 7)))
        try flip(Self.shared, at: 193)
        let restored = try run { try $0.restore("/data", from: "/backup") }.lines
        #expect(restored.last == "1 blob restored")
        #expect(restored.contains { $0.contains("until the node has run") })
        let (lines, problems) = try run { try $0.check("/data") }
        #expect(problems == 1 && lines.count { $0.hasPrefix("replaced: ") } == 1, "\(lines)")
        let store = try open()
        #expect(try store.hashes.map { try store.bytes($0) } == [[7]] + Self.blobs.map(\.bytes))
    }

    @Test("copies nothing of a corrupt blob")
    func corrupt() throws {
        try flip(Self.single, at: 140_000)
        #expect(try run { try $0.show("/data", prefix: "b3", out: "/copy") }.problems == 1)
        #expect(disk.contents("/copy") == nil)
    }

    @Test(
        "refuses an unknown or ambiguous hash, and a file that exists",
        arguments: [("c", "/copy"), ("a", "/copy"), ("a1", shared)])
    func refusals(prefix: String, out: String) throws {
        #expect(throws: UsageMistake.self) {
            try run { try $0.show("/data", prefix: prefix, out: out) }
        }
    }
}
