import Bytes
import LSMTree
import SortedTable

extension ManifestInspector {
    /// The replay of the log that belongs to a manifest; nil if there is no such log.
    func replay(beside manifest: ManifestFile) throws -> Replay? {
        guard let data = places.dataDirectory(around: manifest.directory),
            places.has(data + "/log"),
            try places.currentManifest(in: data + "/tree")?.id == manifest.id
        else { return nil }
        return try Replay.attempt(data, places: places, report: report)
    }

    /// Reports what the log has written to keys that start with `prefix`, and returns the count.
    func findInLog(_ prefix: [UInt8], _ path: String) throws -> Int {
        var (found, file) = (0, "")
        for manifest in (try? places.manifests(path)) ?? [] {
            try replay(beside: manifest)?.forEachRow { row, origin in
                guard let (kind, words, fields) = line(of: row, touching: prefix) else { return }
                if file != origin.file { report.addHeading(file: origin.file) }
                (found, file) = (found + 1, origin.file)
                report.add(
                    kind, "  \(words)  (at \(origin.offset), \(origin.words))",
                    ["file": file, "offset": origin.offset] + origin.fields + fields)
            }
        }
        return found
    }

    private func line(of row: WriteBatch.Row, touching prefix: [UInt8]) -> (
        String, String, JSONObject
    )? {
        guard row.kind == .rangeDelete || row.key.starts(with: prefix) else { return nil }
        let (keyspace, key, value) = (row.keyspace.rawValue, Array(row.key), Array(row.value))
        if row.kind == .rangeDelete {
            guard RangeTombstone(lower: key, upper: value, sequence: 0).touches(prefix) else {
                return nil
            }
            let ends = [key, value].map { keys.describe($0, keyspace: keyspace) }
            return (
                "logRangeDelete", "range delete from \(ends[0]) to before \(ends[1])",
                [
                    "lower": keys.hex(key: key, keyspace: keyspace),
                    "upper": keys.hex(key: value, keyspace: keyspace),
                ]
            )
        }
        let line = RowLine(
            keys: keys, keyspace: keyspace, key: key, sequence: nil,
            value: row.kind == .put ? value : nil)
        return (
            "logRow", line.words,
            JSONObject(members: line.json.members.filter { $0.0 != "sequence" })
        )
    }
}
