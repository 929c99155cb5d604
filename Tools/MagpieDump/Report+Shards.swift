import Bytes

extension Report {
    /// Says that a directory has no rows of a shard, and is not meant to.
    func addVacant(_ shard: UInt32) {
        add("vacant", "    shard \(shard)  is on other nodes", ["shard": shard])
    }
}
