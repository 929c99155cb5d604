import ChatEngine
package import ChatModel
package import NodeCore

/// Answers a ``RetentionRequest``. The caller has checked that an operator asks.
package struct RetentionCalls: Sendable {
    private let shards: Shards

    package init(shards: Shards) { self.shards = shards }

    /// Counts the next part of what a policy would erase.
    package func forecast(
        of policy: RetentionPolicy, unexempting conversation: ConversationID?, cursor: String?,
        answer: @escaping Answer<RetentionForecast>
    ) {
        shards.onUpkeepLane(.all, answer) { [shards] in
            try $0.forecast(
                of: policy, unexempting: conversation, cursor: cursor, wallMs: shards.wallMs)
        }
    }

    /// Replaces the policy, and answers as ``OperatorRequest/retention`` does.
    package func set(
        _ policy: RetentionPolicy, delayMs: Milliseconds, answer: @escaping Answer<PeopleAnswer>
    ) {
        let change = ServerChange.delayRetention(policy, byMs: delayMs)
        shards.propose(.people(.server(change)), orRefuse: answer) { [shards] _ in
            shards.read(.any, for: .node, afterChange(answer)) {
                .retention(try $0.serverRetention(wallMs: shards.wallMs))
            }
        }
    }
}
