import Bytes
import Foundation
import Platform
import Testing

@testable import Archive

@Suite struct ZipTests {
    private typealias Files = [(name: String, bytes: [UInt8])]

    /// From Python's zipfile: `d/`, `d/long.txt`, `__MACOSX/d/._long.txt` and `d/empty`, deflated.
    private let deflated = Array(
        Data(
            base64Encoded: """
                UEsDBBQAAAAIAGIZml0AAAAAAgAAAAAAAAACAAAAZC8DAFBLAwQUAAAACABiGZpd+JMKNk0BAABQNAMACgAA
                AGQvbG9uZy50eHTtxbEJADAIALBX+ppDEQfB/ycPMVnSkVP/tSRJkiRJkiRJkiRJkiRJkiRJkiRJkiRJkiRJ
                kiRJkiRJkiRJkiRJkiRJkiRJkiRJkiRJkiRJkiRJkiRJkiRJkiRJkiRJkiRJkiRJkiRJkiRJkiRJkiRJkiRJ
                kiRJkiRJkiRJkiRJkiRJkiRJkiRJkiRJkiRJkiRJkiRJkiRJkiRJkiRJkiRJkiRJkiRJkiRJkiRJkiRJkiRJ
                kiRJkiRJkiRJkiRJkiRJkiRJkiRJkiRJkiRJkiRJkiRJkiRJkiRJkiRJkiRJkiRJkiRJkiRJkiRJkiRJkiRJ
                kiRJkiRJkiRJkiRJkiRJkiRJkiRJkiRJkiRJkiRJkiRJkiRJkiRJkiRJkiRJkiRJkiRJkiRJkiRJkiRJkiRJ
                kiRJkiRJkiRJkiRJkiRJkiRJkiRJkiRJkiTpVgtQSwMEFAAAAAgAYhmaXYMW3IwDAAAAAQAAABUAAABfX01B
                Q09TWC9kLy5fbG9uZy50eHSrAABQSwMEFAAAAAgAYhmaXQAAAAACAAAAAAAAAAcAAABkL2VtcHR5AwBQSwEC
                FAMUAAAACABiGZpdAAAAAAIAAAAAAAAAAgAAAAAAAAAAABAA/UEAAAAAZC9QSwECFAMUAAAACABiGZpd+JMK
                Nk0BAABQNAMACgAAAAAAAAAAAAAAgAEiAAAAZC9sb25nLnR4dFBLAQIUAxQAAAAIAGIZml2DFtyMAwAAAAEA
                AAAVAAAAAAAAAAAAAACAAZcBAABfX01BQ09TWC9kLy5fbG9uZy50eHRQSwECFAMUAAAACABiGZpdAAAAAAIA
                AAAAAAAABwAAAAAAAAAAAAAAgAHNAQAAZC9lbXB0eVBLBQYAAAAABAAEAOAAAAD0AQAAAAA=
                """, options: .ignoreUnknownCharacters) ?? Data())

    private func write(_ files: Files, offset: UInt64 = 0, atMs: UInt64 = 0) -> [UInt8] {
        var stream = ZipStream(offset: offset)
        var out: [UInt8] = []
        for (name, bytes) in files {
            out += stream.begin(name: name, atMs: atMs)
            out += stream.add(Array(bytes.prefix(7))) + stream.add([])
            out += stream.add(Array(bytes.dropFirst(7))) + stream.end()
        }
        return out + stream.finish()
    }

    /// `offset` leaves a hole before the bytes, which takes no space.
    private func open(_ bytes: [UInt8], offset: UInt64 = 0) throws -> ZipArchive {
        let path = NSTemporaryDirectory() + "/zip-\(UUID())"
        let file = try LinuxFileSystem().open(path, .create)
        try LinuxFileSystem().unlink(path)
        try bytes.withUnsafeBytes { try file.write($0, at: offset) }
        return try ZipArchive(file)
    }

    private func contents(_ archive: ZipArchive) throws -> [[UInt8]] {
        try archive.entries.map { entry in
            let reader = try archive.open(entry)
            var bytes: [UInt8] = []
            while let piece = try reader.next() { bytes += piece }
            #expect(bytes.count == entry.size)
            return bytes
        }
    }

    /// An archive of the file `a`, with bytes of its record in the directory replaced.
    private func patched(at offset: Int, _ patch: [UInt8]) -> [UInt8] {
        var bytes = write([("a", [1, 2, 3])])
        let start = bytes.count - 22 - 56 + offset
        bytes.replaceSubrange(start..<(start + patch.count), with: patch)
        return bytes
    }

    @Test("what is written is read back, also beyond 4 GiB", arguments: 0..<UInt64(12))
    func roundTrip(seed: UInt64) throws {
        var random = SplitMix64(seed: seed)
        let offset = seed % 2 == 0 ? 0 : 0xFFFF_FFFF - random.next() % 300
        let files: Files = (0..<random.next() % 6).map { number in
            let count = [0, 1, 200, 65536, 70000][Int(random.next() % 5)]
            let unit = (0..<100).map { _ in UInt8(truncatingIfNeeded: random.next()) }
            return (
                "фото/\(number) 🐦", Array(repeatElement(unit, count: 700).joined().prefix(count))
            )
        }
        let archive = try open(write(files, offset: offset, atMs: random.next()), offset: offset)
        #expect(archive.entries.map(\.name) == files.map(\.name))
        #expect(try contents(archive) == files.map(\.bytes))
    }

    @Test("an entry is a deflate stream that ends by itself, followed by its sizes")
    func blocks() {
        let bytes = write([("a", [1, 2, 3])])
        #expect(bytes[6..<10] == [8, 8, 8, 0])
        #expect(bytes[40..<53] == [0, 3, 0, 0xFC, 0xFF, 1, 2, 3, 1, 0, 0, 0xFF, 0xFF])
        #expect(bytes[61..<69] == [13, 0, 0, 0, 3, 0, 0, 0])
    }

    @Test("stored files are read")
    func stored() throws {
        var bytes = patched(at: 10, [0])
        // Without the head of its block, the data is the file itself.
        bytes.replaceSubrange(40..<48, with: [1, 2, 3, 0, 0, 0, 0, 0])
        bytes[8] = 0
        bytes[bytes.count - 22 - 56 + 20] = 3
        #expect(try contents(open(bytes)) == [[1, 2, 3]])
    }

    @Test("the header has the date and time of the entry")
    func time() {
        // 2024-02-29 13:14:16 and 2023-12-31 23:59:58 in UTC
        #expect(write([("a", [])], atMs: 1_709_212_456_000)[10..<14] == [0xC8, 0x69, 0x5D, 0x58])
        #expect(write([("a", [])], atMs: 1_704_067_198_000)[10..<14] == [0x7D, 0xBF, 0x9F, 0x57])
    }

    @Test("deflated files are read; folders and resource forks are left out")
    func deflate() throws {
        let archive = try open(deflated)
        #expect(archive.entries.map(\.name) == ["d/long.txt", "d/empty"])
        #expect(
            try contents(archive) == [Array(String(repeating: "magpie ", count: 30000).utf8), []])
    }

    @Test("names are found in either normal form, and read from code page 437")
    func names() throws {
        let archive = try open(write([("e\u{301}", [1]), ("\u{FC}", [2])]))
        #expect(archive.entry(named: "\u{E9}") != nil && archive.entry(named: "u\u{308}") != nil)
        #expect(try open(patched(at: 46, [0x81])).entries.map(\.name) == ["ü"])
        #expect(try open(patched(at: 46, [0xFF])).entries.map(\.name) == ["\u{A0}"])
    }

    @Test("each fault has its own error")
    func faults() {
        let cases: [([UInt8], ZipError)] = [
            (Array(deflated.dropLast(30)), .truncated),
            (patched(at: 8, [1]), .encrypted(name: "a")),
            (patched(at: 10, [14]), .unknownMethod(name: "a", method: 14)),
            (patched(at: 16, [0]), .damaged(name: "a")),  // checksum
            (patched(at: 24, [2]), .damaged(name: "a")),  // states too few bytes
            (patched(at: 24, [4]), .damaged(name: "a")),  // states too many
            (patched(at: 42, [200]), .damagedDirectory),
        ]
        for (bytes, error) in cases { #expect(throws: error) { try contents(open(bytes)) } }
    }

    @Test("a changed archive is refused or yields the original bytes", arguments: 0..<UInt64(4))
    func mutations(seed: UInt64) throws {
        var random = SplitMix64(seed: seed)
        let sound = seed % 2 == 0 ? deflated : write([("a", [1, 2, 3]), ("b", [])])
        let originals = try contents(open(sound))
        for _ in 0..<200 {
            var bytes = sound
            bytes[Int.random(in: bytes.indices, using: &random)] = .random(
                in: 0...255, using: &random)
            // A changed name can make a file of the resource fork.
            for file in (try? contents(open(bytes))) ?? [] where file != Array("x".utf8) {
                #expect(originals.contains(file))
            }
        }
    }
}
