/// What the outside learns of a node, on its lanes.
package struct NodeHooks: Sendable {
    /// Once: the node has caught up with its cluster and may serve.
    package var ready: @Sendable () -> Void
    /// Once: the node has stopped itself and the process must end.
    package var failed: @Sendable (NodeFailure) -> Void
    /// An error whose incident number a client was told, or what an operator should know.
    package var incident: @Sendable (String) -> Void
    /// What the node does while it opens, in a few words; whenever that changes. Once it is
    /// open, ``NodeReports/whatIsAwaited`` says it.
    package var progress: @Sendable (String) -> Void

    /// Damage to a file. Unless this is set, it counts as an incident.
    package var damage: @Sendable (String) -> Void
    /// The start has judged the data directory, and is about to change it. It blocks.
    package var willWrite: @Sendable () throws -> Void = {}
    /// Once: the node has left its cluster in good order. It is told whether the others are known
    /// to have all of its data.
    package var left: @Sendable (_ isDataSafe: Bool) -> Void = { _ in }

    package init(
        ready: @escaping @Sendable () -> Void,
        failed: @escaping @Sendable (NodeFailure) -> Void,
        incident: @escaping @Sendable (String) -> Void,
        progress: @escaping @Sendable (String) -> Void = { _ in }
    ) {
        self.ready = ready
        self.failed = failed
        self.incident = incident
        damage = incident
        self.progress = progress
    }
}
