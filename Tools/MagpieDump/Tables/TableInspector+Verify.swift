import Bytes
import LSMTree
import SortedTable

extension TableInspector {
    /// `sst verify`: the checksum of every block and the digest of the whole file. Quick: rows are
    /// not compared with separators, filters and properties, which `sst check` does.
    func verify(_ path: String) throws {
        var listings = Listings(places)
        try each(path) { path, reader in
            let blocks = try reader.layout().blocks.count
            let digest = try reader.digest()
            let listed = listings.summary(of: path)
            if let listed, listed.bytes != reader.bytes || listed.digest != digest {
                report.addCorrupt(
                    file: path,
                    expected: "\(listed.bytes) bytes with digest \(listed.digest.hex), as "
                        + "the manifest says",
                    found: "\(reader.bytes) bytes with digest \(digest.hex)")
                return
            }
            let manifest = listed == nil ? "no manifest lists it" : "as its manifest says"
            report.add(
                "table",
                "ok: \(path): \(blocks) blocks, \(reader.bytes) bytes, digest "
                    + "\(digest.hex), \(manifest)",
                [
                    "file": path, "blocks": blocks, "bytes": reader.bytes, "digest": digest.hex,
                    "isListed": listed != nil,
                ])
        }
    }
}

/// What the manifests beside tables say of them. Each manifest is read once.
private struct Listings {
    private let places: Places
    private var byDirectory: [String: TreeShape] = [:]

    init(_ places: Places) { self.places = places }

    /// What the manifest of the table's directory lists; nil when it does not list it, or can't be
    /// read, which `manifest check` reports.
    mutating func summary(of path: String) -> TableSummary? {
        guard let id = TableName.fileID(Places.name(path)) else { return nil }
        let directory = Places.directory(path)
        if byDirectory[directory] == nil {
            let shape = try? places.currentManifest(in: directory)?.uncheckedShape()
            byDirectory[directory] = shape ?? TreeShape()
        }
        return byDirectory[directory]?.byID[id]?.summary
    }
}
