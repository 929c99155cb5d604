import ChatModel

/// Values in use, bounded by what they cost.
///
/// Two generations instead of a list of uses: when the young one is half the budget it becomes the
/// old one, and the old one is forgotten. A hit in the old one makes it young again.
struct GenerationCache<Key: Hashable, Value> {
    private var young: [Key: Value] = [:]
    private var old: [Key: Value] = [:]
    private var youngCost = 0
    private let budget: Int
    private let cost: @Sendable (Value) -> Int

    init(budget: Int, cost: @escaping @Sendable (Value) -> Int) {
        self.budget = budget
        self.cost = cost
    }

    /// The value, without counting as a use.
    func peek(_ key: Key) -> Value? { young[key] ?? old[key] }

    mutating func get(_ key: Key) -> Value? {
        if let value = young[key] { return value }
        guard let value = old[key] else { return nil }
        set(key, value)
        return value
    }

    mutating func set(_ key: Key, _ value: Value) {
        old[key] = nil
        let replaced = young.updateValue(value, forKey: key)
        youngCost += cost(value) - (replaced.map(cost) ?? 0)
        guard youngCost > budget / 2 else { return }
        old = young
        young = [:]
        youngCost = 0
    }

    /// Takes the value out.
    mutating func remove(_ key: Key) -> Value? {
        guard let value = young.removeValue(forKey: key) else {
            return old.removeValue(forKey: key)
        }
        youngCost -= cost(value)
        return value
    }

    mutating func removeAll() {
        (young, old, youngCost) = ([:], [:], 0)
    }
}

typealias ConversationCache<Value> = GenerationCache<ConversationID, Value>
