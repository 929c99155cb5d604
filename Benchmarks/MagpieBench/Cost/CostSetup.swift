/// The nodes that `magpie-bench cost` counts together, and what they are sent.
enum CostSetup: Equatable, Sendable {
    case single
    case cluster(shards: Int)

    var nodes: Int { self == .single ? 1 : ClusterSetting.servers }

    var shards: Int? { if case .cluster(let shards) = self { shards } else { nil } }

    var title: String {
        shards.map { "\(nodes) nodes, \(MagpieNodes.title(shards: $0))" } ?? "1 node"
    }

    /// The encodings differ only at the node that a client talks to, so a cluster gets one.
    func encodings(of wanted: [CostEncoding]) -> [CostEncoding] {
        self == .single ? wanted : [.protobuf]
    }

    /// A load's name in the results.
    func workload(_ load: CostLoad, _ encoding: CostEncoding) -> String {
        "\(load), \(self == .single ? encoding.rawValue : title)"
    }

    /// Whether the load's count ends with a flush. Lone messages are too few to share its overhead.
    func flushes(after load: CostLoad) -> Bool { self != .single && load == .batch }

    /// At full speed, threads race more and messages take less time, so there are more of them.
    func steps(of load: CostLoad, isSlowed: Bool) -> Int {
        guard isSlowed else { return load == .lone ? 2_400 : 500 }
        return load == .lone ? 480 : flushes(after: load) ? 100 : 25
    }

    /// How a held clock moves on after a load, in milliseconds. Nodes hang up on a peer of which
    /// they have not heard for three seconds.
    var jumpsMs: [Int] { self == .single ? [5_000, 1_000] : [2_000, 2_000, 2_000] }
}
