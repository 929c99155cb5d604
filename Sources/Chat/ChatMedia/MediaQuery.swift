package import ChatEngine
package import ChatModel
package import Platform

/// A look of the media workers at the rows of the whole cluster.
package struct MediaQuery: Sendable {
    /// The lane on which it is handed over, and on which it runs.
    package let lane: any Lane
    /// Runs again whenever it lacks rows of another node.
    package let body: @Sendable (ChatQueries<ClusterRows>) throws -> Void
    /// Called once, on any thread.
    package let done: Answer<Void>
}
