package import ClusterModel

/// A kind of place whose nodes can all fail at once.
package enum FailureDomain: String, CaseIterable, Sendable {
    case zone, region

    package init?(_ survival: PlacementPolicy.Survival) { self.init(rawValue: survival.rawValue) }

    /// The name of a node's zone or region; empty if it has none.
    package func label(of node: ClusterMap.Node) -> String {
        self == .region ? node.site.region : node.site.zone.isEmpty ? "" : node.site.fullZone
    }

    /// The zones or regions without which these voters have no majority, sorted.
    package func fatalLosses(for voters: [ClusterMap.Node]) -> [String] {
        let labels = voters.map(label)
        return Set(labels).filter { lost in labels.count { $0 == lost } * 2 >= labels.count }
            .sorted()
    }

    /// Whether a majority of the voters outlives the loss of any one zone or region.
    package func isSurvived(by voters: [ClusterMap.Node]) -> Bool {
        !voters.isEmpty && fatalLosses(for: voters).isEmpty && !voters.map(label).contains("")
    }

    /// Why no choice of voters among these nodes survives, with a remedy; nil if one does.
    package func objection(toSurvivingWith nodes: [ClusterMap.Node]) -> String? {
        let goal = "to survive the loss of a \(self), "
        if let bare = nodes.first(where: { label(of: $0).isEmpty }) {
            return goal + "node \(bare.number) needs a \(self): give --\(self) to "
                + "'magpie admin label-node', or to 'add-node' for a new one"
        }
        let names = Set(nodes.map(label)).sorted()
        if names.count >= 3 { return nil }
        return goal
            + "voters must stand in three, not only in \(names.joined(separator: " and ")): "
            + "add a node in another \(self), or settle for 'magpie admin placement set "
            + "--survive auto' and a standby to recover from"
    }
}
