import ChatModel
package import LSMTree

extension ChatEngine {
    /// Applies the payload of a log entry to the tree of a node that does not run, and returns the
    /// rows that it has written.
    @discardableResult
    package mutating func replay(_ payload: [UInt8], into tree: Tree) throws -> WriteBatch {
        let rows = try apply(CommandBatch(decoding: payload), view: tree.snapshot()).batch
        tree.apply(rows)
        return rows
    }
}
