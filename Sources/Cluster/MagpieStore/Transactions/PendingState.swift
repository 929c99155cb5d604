import LSMTree

/// The store as it will be once the commands under way are applied.
///
/// Each read also returns the ticket of the last command on which it depends, or 0.
struct PendingState: Sendable {
    let rows: LSMTree.Snapshot
    /// The oldest comes first. `rows` may have some of them already, which changes no result.
    let commands: [[UInt8]]
    let lastTicket: UInt64

    func value(of key: [UInt8]) throws(StoreError) -> (value: [UInt8]?, ticket: UInt64) {
        for (age, command) in commands.reversed().enumerated() {
            var found: [UInt8]??
            StoreBatchFormat.visit(own: command) { change in
                guard key.withUnsafeBytes(change.touches) else { return }
                found = .some(change.kind == .put ? Array(change.value) : nil)
            }
            if let found { return (found, lastTicket - UInt64(age)) }
        }
        return (try StoreError.translating { try rows.get(.store, key: key) }, 0)
    }

    /// The changes that the commands make within `bounds`.
    func overlay(within bounds: KeyBounds) -> (overlay: Overlay, ticket: UInt64) {
        var (overlay, newest) = (Overlay(), UInt64(0))
        for (ticket, command) in zip((lastTicket + 1 - UInt64(commands.count))..., commands) {
            StoreBatchFormat.visit(own: command) { change in
                guard change.touches(bounds) else { return }
                overlay.add(change)
                newest = ticket
            }
        }
        return (overlay, newest)
    }
}
