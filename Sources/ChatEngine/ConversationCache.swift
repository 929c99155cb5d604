import ChatModel

/// Values of the conversations in use, bounded by what they cost.
///
/// Two generations instead of a list of uses: when the young one is half the budget it becomes the
/// old one, and the old one is forgotten. A hit in the old one makes it young again.
struct ConversationCache<Value> {
    private var young: [ConversationID: Value] = [:]
    private var old: [ConversationID: Value] = [:]
    private var youngCost = 0
    private let budget: Int
    private let cost: @Sendable (Value) -> Int

    init(budget: Int, cost: @escaping @Sendable (Value) -> Int) {
        self.budget = budget
        self.cost = cost
    }

    /// The value, without counting as a use.
    func peek(_ conversation: ConversationID) -> Value? { young[conversation] ?? old[conversation] }

    mutating func get(_ conversation: ConversationID) -> Value? {
        if let value = young[conversation] { return value }
        guard let value = old[conversation] else { return nil }
        set(conversation, value)
        return value
    }

    mutating func set(_ conversation: ConversationID, _ value: Value) {
        old[conversation] = nil
        let replaced = young.updateValue(value, forKey: conversation)
        youngCost += cost(value) - (replaced.map(cost) ?? 0)
        guard youngCost > budget / 2 else { return }
        old = young
        young = [:]
        youngCost = 0
    }

    /// Takes the value out.
    mutating func remove(_ conversation: ConversationID) -> Value? {
        guard let value = young.removeValue(forKey: conversation) else {
            return old.removeValue(forKey: conversation)
        }
        youngCost -= cost(value)
        return value
    }

    mutating func removeAll() {
        self = Self(budget: budget, cost: cost)
    }
}
