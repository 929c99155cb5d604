import Platform
import SimulatedPlatform
import Testing

@testable import SearchIndex

struct DictionarySpillTests {
    /// A segment of words that occur once, with a dictionary of more than 5 MB.
    private func segment(_ files: SimulatedFileSystem, _ spill: DictionarySpill?) throws -> [UInt8]
    {
        let (file, id) = (try files.open("/segment", .create), SearchID(high: 0, low: 1))
        var writer = SegmentWriter(
            file: file, fileID: 1, tokens: .current, timeUnit: 1, senders: [id], spill: spill)
        try writer.append(
            key: DocumentKey(conversation: id, seq: 1), time: 1, senderIndex: 0, flags: 0,
            lengthCode: 1)
        try writer.finishDocuments()
        for number in 100_000..<125_000 {
            [0 as UInt32].withUnsafeBufferPointer { writer.append(document: 0, positions: $0) }
            let word = Array("\(number)".utf8) + [UInt8](repeating: 120, count: 200)
            try word.withUnsafeBytes { try writer.endTerm($0) }
        }
        _ = try writer.finish()
        return try #require(files.contents("/segment"))
    }

    @Test("A large dictionary waits in a file, which changes no byte and leaves nothing behind")
    func sameBytes() throws {
        let files = SimulatedFileSystem()
        var spill: DictionarySpill? = DictionarySpill(files, beside: "/segment")
        let spilled = try segment(files, spill)
        #expect(spilled.count - (spill?.count ?? 0) < DictionarySpill.pieceBytes)
        #expect(files.paths.count == 2)
        spill = nil
        #expect(files.paths == ["segment"])
        let isSame = try spilled == segment(SimulatedFileSystem(), nil)
        #expect(isSame)
    }

    @Test("Bytes that have changed in that file get into no segment")
    func corruption() throws {
        let files = SimulatedFileSystem()
        let spill = DictionarySpill(files, beside: "/segment")
        try spill.append([1, 2, 3])
        files.flipBit(try #require(files.paths.first), offset: 1, bit: 0)
        var output = SegmentOutput(file: try files.open("/segment", .create), fileID: 1)
        #expect(throws: SearchError.self) { try spill.copy(to: &output) }
    }
}
