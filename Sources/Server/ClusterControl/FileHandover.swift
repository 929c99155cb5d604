import ChatMedia
import ChatModel

/// Decides for a leaving node whether the others have its files, so that it may delete them. A copy
/// may have rotted unnoticed, so each of the others reads all of its own once more, and fetches
/// what is damaged while this node can still give it.
struct FileHandover {
    /// Reports come once a second, so a verdict must outlast those that were under way.
    private static let steadySeconds: Int = 2
    /// A node that has not begun to read by then has not got the request.
    private static let askSeconds: Int = 5

    /// How many verifications each node had finished when it was asked, and for how long it has
    /// been idle since.
    private var asked: [UInt16: (count: UInt64, idleSeconds: Int)] = [:]
    private var (safeSeconds, settledSeconds): (Int, Int) = (0, 0)

    /// Every file is known to be sound elsewhere.
    var isSafe: Bool { safeSeconds >= Self.steadySeconds }
    /// Waiting would not make the files safer.
    var isOver: Bool { isSafe || settledSeconds >= Self.steadySeconds }

    /// Takes a second's reports of the nodes that stay, and returns those that are to verify.
    ///
    /// - Parameter takesUploads: new files may still arrive at this node.
    mutating func step(_ reports: [UInt16: MediaReport], under map: ClusterMap, takesUploads: Bool)
        -> [UInt16]
    {
        // A node that was away may have restarted, and counts anew.
        asked = asked.filter { reports[$0.key] != nil }
        var (due, settled): ([UInt16], [MediaReport]) = ([], [])
        for (node, report) in reports.sorted(by: { $0.key < $1.key }) {
            guard let (count, idleSeconds) = asked[node], idleSeconds < Self.askSeconds else {
                asked[node] = (report.verifications, 0)
                due.append(node)
                continue
            }
            guard report.unverifiedBytes == 0 else { continue }
            if report.verifications <= count {
                asked[node]?.idleSeconds += 1
            } else if report.isFilled {
                settled.append(report)
            }
        }
        let whole = settled.count { $0.lostFiles == 0 }
        let areSafe = map.replicaSets.isEmpty ? whole > 0 : whole == map.staying.count
        safeSeconds = areSafe && !takesUploads ? safeSeconds + 1 : 0
        settledSeconds = settled.count == reports.count && !takesUploads ? settledSeconds + 1 : 0
        return due
    }
}
