import Testing

@testable import LSMTree
@testable import SortedTable

@Suite struct ManifestOpeningTests {
    @Test("Tables with long keys are spread over records that the file can hold")
    func longKeys() {
        var properties = TableProperties()
        properties.smallest = Array(repeating: 1, count: TreeOptions.keyBytesMax)
        properties.largest = properties.smallest
        let table = ManifestEdit.Addition(
            level: 6, summary: TableSummary(bytes: 1, digest: 0, properties: properties))
        let records = ManifestEdit.openings(
            Array(repeating: table, count: 150), nextFileID: 1, lastSequence: 1, state: nil)
        #expect(records.map(\.additions.count).reduce(0, +) == 150)
        #expect(records.map { $0.encode().count }.allSatisfy { $0 < 16 << 20 })
    }
}
