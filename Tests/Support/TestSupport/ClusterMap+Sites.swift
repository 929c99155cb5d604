package import ClusterModel

extension ClusterMap {
    /// A node for each word, numbered from 1: `eu/a` has a region and a zone; `a*` is a standby.
    package init(sites: String, _ change: (inout PlacementPolicy) -> Void = { _ in }) {
        let nodes = sites.split(separator: " ").enumerated().map { index, word in
            let labels = word.filter { $0 != "*" && $0 != "-" }.split(separator: "/").map(
                String.init)
            let site = Site(
                region: labels.dropLast().joined(), zone: labels.last ?? "",
                isStandby: word.hasSuffix("*"))
            return Node(number: UInt16(index + 1), peerAddress: "", url: "", site: site)
        }
        var layout = ShardLayout()
        change(&layout.policy)
        self.init(epoch: 2, nodes: nodes, layout: layout)
    }
}
