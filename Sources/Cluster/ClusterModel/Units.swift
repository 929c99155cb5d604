/// Counts the batches of a shard that changed what feeds show; 0 at level 1, which counts none.
package typealias Turn = UInt64
/// Milliseconds since 1970.
package typealias Milliseconds = UInt64
