package import ChatModel
package import Session
import Synchronization

/// This node's settings and those of the others, and the strictest ``PeopleRules`` among them.
package final class RulesInForce: Sendable {
    private struct State {
        var own: NodeSettings
        var others: [NodeSettings] = []
        var facts: NodeFacts
        var whenChanged: @Sendable (PeopleRules) -> Void = { _ in }
    }

    /// That of the strictest rules.
    package let rateFactor: RateFactor = RateFactor(nil)
    private let state: Mutex<State>

    /// `facts` have the node's own limits.
    package init(_ own: NodeSettings, facts: NodeFacts) {
        state = Mutex(State(own: own, facts: facts))
        update { _ in }
    }

    /// What this node's settings say.
    package var own: NodeSettings { state.withLock { $0.own } }
    /// What the other nodes that stay have told, ascending by number.
    package var others: [NodeSettings] { state.withLock { $0.others } }
    /// What clients are told of this node.
    package var facts: NodeFacts { state.withLock { $0.facts } }
    /// The rules that hold.
    package var strictest: PeopleRules { facts.rules }

    /// Takes this node's settings anew.
    package func set(own: NodeSettings) { update { $0.own = own } }

    /// Takes those of the other nodes anew.
    package func set(others: [NodeSettings]) { update { $0.others = others } }

    /// Calls `action` now and after each change. It must neither wait nor call back.
    package func follow(_ action: @escaping @Sendable (PeopleRules) -> Void) {
        update { $0.whenChanged = action }
    }

    private func update(_ change: (inout State) -> Void) {
        state.withLock { state in
            change(&state)
            let rules = state.others.reduce(state.own.rules) { $0.combined(with: $1.rules) }
            var limits = state.facts.limits
            (limits.mediaBytes, limits.tokenMs) = (rules.fileBytes, rules.tokenMs)
            limits.isRateLimited = rules.rateFactor != nil
            limits.rateFactor = rules.rateFactor ?? limits.rateFactor
            state.facts = NodeFacts(
                id: state.facts.id, epoch: state.facts.epoch, limits: limits,
                publicURL: state.facts.publicURL, rules: rules)
            rateFactor.set(rules.rateFactor)
            state.whenChanged(rules)
        }
    }
}
