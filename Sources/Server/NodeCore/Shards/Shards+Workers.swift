package import ChatModel
package import Platform

extension Shards {
    /// Reads for a worker, who calls this on its `lane` and is answered there. The answer comes
    /// inline unless rows of other nodes are needed.
    package func read<Value>(
        on lane: any Lane, _ body: @escaping @Sendable (Queries) throws -> Value,
        then answer: @escaping Answer<Value>
    ) {
        let submit: QueryRun<Value>.Lane = {
            lane.submit($0)
            return true
        }
        let run = QueryRun(
            shards: self, asker: .node, lane: submit, answer: answer,
            query: { [self] in try body(queries($0)) })
        run.step()
    }
}
