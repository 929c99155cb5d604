import ChatModel
import ClusterControl
import NodeCore
import Synchronization

/// Tells a running node, and through it the others, of the settings that they have in common.
final class SettingsInForce: Sendable {
    private struct State {
        var own: NodeSettings
        var exchange: SettingsExchange?
    }

    private let state: Mutex<State>

    init(_ settings: ServerSettings) {
        var node = settings.resolved.node
        node.sharedSettings = settings.comparedValues
        state = Mutex(State(own: node.settings))
    }

    /// The node is open. The settings may have been read again since it was configured.
    func attach(_ exchange: SettingsExchange) {
        state.withLock { state in
            (state.exchange, state.own.node) = (exchange, exchange.rules.own.node)
            exchange.rules.set(own: state.own)
        }
    }

    /// Takes those that need no restart, and returns once the cluster has stored them or cannot.
    func reload(_ settings: ServerSettings) async {
        let (new, values) = (settings.resolved, settings.comparedValues)
        let exchange = state.withLock { state in
            state.own.rules.registration = new.registration
            state.own.rules.isOpenOnlyLocally = new.isOpenOnlyLocally
            for setting in Setting.all where setting.isReloadable {
                state.own.values[setting.key] = values[setting.key]
            }
            state.exchange?.rules.set(own: state.own)
            return state.exchange
        }
        guard let exchange else { return }
        await withCheckedContinuation { told in exchange.tell { told.resume() } }
    }
}

extension ServerSettings {
    /// See ``NodeSettings/values``.
    var comparedValues: [String: [String]] {
        var values: [String: [String]] = [:]
        for setting in SharedSettings.keys.compactMap(Setting.named) {
            values[setting.key] = value(of: setting)?.texts.sorted() ?? []
        }
        let configuration = resolved
        if configuration.isOpenOnlyLocally {
            values["registration"] = ["not set (open to its own machine)"]
        }
        if let key = configuration.backup.sharedKey {
            values[key] = ["\(configuration.backup.kept)"]
        }
        return values
    }
}

extension RulesInForce {
    /// A sentence for each setting in which nodes differ.
    var disagreements: [String] {
        let all = (others + [own]).sorted { $0.node < $1.node }
        return Set(all.flatMap(\.values.keys)).sorted().compactMap { key in
            let groups = Dictionary(grouping: all.filter { $0.values[key] != nil }) {
                $0.values[key] ?? []
            }
            guard groups.count > 1 else { return nil }
            let parts = groups.sorted { $0.value[0].node < $1.value[0].node }.map { texts, nodes in
                (texts.isEmpty ? "not set" : texts.joined(separator: " "))
                    + (nodes.count == 1 ? " on node " : " on the nodes ")
                    + nodes.map { "\($0.node)" }.joined(separator: ", ")
            }
            let strict = [
                "registration", "rateLimits", "rateFactor", "deviceDays", "fileLimit", "userQuota",
            ]
            return "The setting \(key) differs: \(parts.joined(separator: "; ")). "
                + (strict.contains(key) ? "The strictest value holds on all nodes. " : "")
                + "Give all nodes the same."
        }
    }
}
