package import ChatMedia
import ClusterControl

/// `GET /admin/media`.
package struct MediaList: Codable, Sendable {
    /// The files of one node.
    package struct Node: Codable, Sendable {
        /// The node's number.
        package let node: UInt16
        /// How its files stand; nil while the node is away.
        package let media: MediaReport?
    }

    /// All nodes of the cluster.
    package let nodes: [Node]
    /// Present if each node keeps only a share of the files.
    package let spread: Bool?

    init(_ reports: [NodeReport], isSpread: Bool = false) {
        nodes = reports.map { Node(node: $0.number, media: $0.media) }
        spread = isSpread ? true : nil
    }
}

/// In JSON a report is `compared` and its ``MediaReport/counts``, under their own names.
extension MediaReport: Codable {
    private struct Key: CodingKey {
        static let compared = Key(stringValue: "compared")

        let stringValue: String
        var intValue: Int? { nil }

        init(stringValue: String) { self.stringValue = stringValue }
        init?(intValue: Int) { nil }
    }

    package init(from decoder: any Decoder) throws {
        self.init()
        let fields = try decoder.container(keyedBy: Key.self)
        isCompared = try fields.decode(Bool.self, forKey: .compared)
        for (name, path) in Self.counts {
            let count = try fields.decode(QuotedInteger.self, forKey: Key(stringValue: name))
            self[keyPath: path] = count.value
        }
    }

    /// Writes every count as a string.
    package func encode(to encoder: any Encoder) throws {
        var fields = encoder.container(keyedBy: Key.self)
        try fields.encode(isCompared, forKey: .compared)
        for (name, path) in Self.counts {
            try fields.encode(QuotedInteger(self[keyPath: path]), forKey: Key(stringValue: name))
        }
    }
}

extension MediaReport {
    /// Lines of the Prometheus format.
    var metrics: String {
        var lines = MetricLines()
        lines.add("media_files", "Files in this node's volumes.", files)
        lines.add("media_bytes", "Bytes of those.", bytes)
        lines.add(
            "media_missing_files", "Files that this node lacks or has with damage.",
            missingFiles)
        lines.add("media_missing_bytes", "Bytes of those.", missingBytes)
        lines.add("media_lost_files", "Those that no other node could give.", lostFiles)
        lines.add(
            "media_garbage_bytes", "Bytes of deleted files that wait for compaction.",
            garbageBytes)
        lines.count(
            "media_copied_bytes_total", "Bytes copied from other nodes.", copiedBytes)
        return lines.text
    }
}
