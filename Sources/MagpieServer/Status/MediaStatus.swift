import ChatMedia
import ChatNode

/// Files in the words of `/status`, `/admin/media` and `/metrics`.
enum MediaStatus {
    static func json(_ report: MediaReport) -> String { "{\(members(report))}" }

    /// All nodes; one that is away has nothing but its number.
    static func json(_ nodes: [NodeReport]) -> String {
        let items = nodes.map { node in
            #"{"node":\#(node.number)\#(node.media.map { #","media":"# + json($0) } ?? "")}"#
        }
        return #"{"nodes":[\#(items.joined(separator: ","))]}"#
    }

    private static func members(_ report: MediaReport) -> String {
        let counts = MediaReport.counts.map { #""\#($0.name)":"\#(report[keyPath: $0.path])""# }
        return ([#""compared":\#(report.isCompared)"#] + counts).joined(separator: ",")
    }

    /// Lines of the Prometheus format.
    static func metrics(_ report: MediaReport) -> String {
        var lines = MetricLines()
        lines.add("media_files", "Files in this node's volumes.", report.files)
        lines.add("media_bytes", "Bytes of those.", report.bytes)
        lines.add(
            "media_missing_files", "Files that this node lacks or has with damage.",
            report.missingFiles)
        lines.add("media_missing_bytes", "Bytes of those.", report.missingBytes)
        lines.add("media_lost_files", "Those that no other node could give.", report.lostFiles)
        lines.add(
            "media_garbage_bytes", "Bytes of deleted files that wait for compaction.",
            report.garbageBytes)
        lines.count(
            "media_copied_bytes_total", "Bytes copied from other nodes.", report.copiedBytes)
        return lines.text
    }
}
