import Synchronization

// Transactions, and with them the conditions of batches.
//
// **The simple version** holds a lock from the first read until the sync. A counter then gets one
// change for each sync. Testing the reads on the apply lane is no better: of all transactions that
// share a sync, one wins, and the log would need a new format.
//
// **This one** decides at admission, where commands get their order. A transaction reads the tree
// and the commands under way, so it builds on changes that are not synced yet. That is safe because
// its own command follows them in the log, and it tells its caller nothing before they are durable.
// The log holds plain batches.
//
// Each read is noted in the commit queue before it is made. A write that touches such a key or
// range *overtakes* the transaction, which reads on in the state before that write, and cannot
// write any more. Its second run takes the committer's `turn` and *reserves* what it reads: writes
// to those keys wait. So there is no third run.
extension Committer {
    /// An outcome that may be told once the command with `ticket` is applied.
    struct Staged<Value> {
        let ticket: UInt64
        let result: Result<Value, any Error>
    }

    /// Runs a transaction, and puts its changes in line. If this throws, they have no effect.
    func stage<Value>(
        checking checkCancellation: () throws -> Void = {},
        _ body: (Store.Transaction) throws -> Value
    ) throws -> Staged<Value> {
        var staged = try attempt(hasTurn: false, checkCancellation, body)
        if staged == nil {
            try turn.withLock { _ in staged = try attempt(hasTurn: true, checkCancellation, body) }
        }
        guard let staged else { preconditionFailure("no write overtakes reserved reads") }
        return staged
    }

    /// Returns nil if a write has overtaken the transaction.
    private func attempt<Value>(
        hasTurn: Bool, _ checkCancellation: () throws -> Void,
        _ body: (Store.Transaction) throws -> Value
    ) throws -> Staged<Value>? {
        let transaction = Store.Transaction(self, try queue.beginReads(isReserved: hasTurn))
        defer { queue.end(transaction.reads) }
        let result = Result { try body(transaction) }
        transaction.hasEnded = true
        guard case .success = result, transaction.batch.hasChanges else {
            return Staged(ticket: transaction.seenTicket, result: result)
        }
        var write = try CommitQueue.Write(transaction.batch)
        write.reads = transaction.reads
        return try submit(write, hasTurn: hasTurn, checking: checkCancellation).map {
            Staged(ticket: $0, result: result)
        }
    }
}
