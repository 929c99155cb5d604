import ChatEngine
import ChatModel
package import NodeCore
import Routing
import WireProtocol

/// Tells operators what a retention would erase, sets it with a delay, and exempts conversations.
package struct RetentionPolicies: Feature {
    private let shards: Shards

    package init(shards: Shards) { self.shards = shards }

    /// Handles ``RetentionCalls``.
    package func addRoutes(to routes: inout FeatureRoutes) {
        routes.read(RetentionCalls.getRetention) {
            try $1.retention.serverRetention(wallMs: shards.wallMs)
        }
        routes.table.on(RetentionCalls.forecastRetention) { call, answer in
            let (policy, conversation, cursor) = call.input
            shards.onUpkeepLane(.all, answer) {
                try $0.retention.forecast(
                    of: policy, unexempting: conversation, cursor: cursor, wallMs: shards.wallMs)
            }
        }
        routes.table.on(RetentionCalls.setRetention) { call, answer in
            let (policy, delayMs) = call.input
            let change = ServerChange.delayRetention(policy, byMs: delayMs)
            shards.propose(.people(.server(change)), orRefuse: answer) { _ in
                shards.read(.any, for: .node, afterChange(answer)) {
                    try $0.retention.serverRetention(wallMs: shards.wallMs)
                }
            }
        }
        routes.plan(RetentionCalls.addExemption) { call, _ in exempt(call.input, true) }
        routes.plan(RetentionCalls.removeExemption) { call, _ in exempt(call.input, false) }
    }

    private func exempt(_ conversation: ConversationID, _ isExempt: Bool) -> Plan<Void> {
        .run { answer in
            shards.propose(.retention(conversation, .exempt(isExempt)), orRefuse: answer) { _ in
                answer(.success(()))
            }
        }
    }
}
