/// A queue in which owners take turns: who has much waiting delays others by one item at most.
@frozen @usableFromInline
package struct FairQueue<Owner: Hashable, Item> {
    /// Whose turns come, in their order.
    @usableFromInline package var turns: ArraySlice<Owner> = []
    @usableFromInline package var waiting: [Owner: ArraySlice<Item>] = [:]
    /// Items in all.
    @usableFromInline package var count = 0

    /// An empty queue.
    @inlinable package init() {}

    /// How many items an owner has.
    @inlinable package func count(of owner: Owner) -> Int { waiting[owner]?.count ?? 0 }

    /// Adds an item behind the owner's others.
    @inlinable package mutating func append(_ item: Item, of owner: Owner) {
        if let index = waiting.index(forKey: owner) {
            waiting.values[index].append(item)
        } else {
            waiting[owner] = [item]
            turns.append(owner)
        }
        count += 1
    }

    /// Takes the first item of whose turn it is. Owners that are `skipped` keep their places.
    @inlinable package mutating func popFirst(skipping skipped: Set<Owner> = []) -> Item? {
        guard let place = turns.firstIndex(where: { !skipped.contains($0) }),
            let index = waiting.index(forKey: turns[place])
        else { return nil }
        let owner = place == turns.startIndex ? turns.removeFirst() : turns.remove(at: place)
        let item = waiting.values[index].popFirst()
        if waiting.values[index].isEmpty {
            waiting.remove(at: index)
        } else {
            turns.append(owner)
        }
        count -= 1
        return item
    }
}
