/// A queue in which owners take turns: who has much waiting delays others by one item at most.
///
/// Each owner's items are a linked list in one shared array, so an item costs no allocation.
@frozen @usableFromInline
package struct FairQueue<Owner: Hashable, Item> {
    /// An item and the place of its owner's next one; or a free place and the next free one.
    @usableFromInline typealias Node = (item: Item?, next: Int)
    /// The places of an owner's first and last items.
    @usableFromInline typealias Line = (first: Int, last: Int, count: Int)

    @usableFromInline var nodes: [Node] = []
    /// The first free place, or -1.
    @usableFromInline var free: Int = -1
    @usableFromInline var lines: [Owner: Line] = [:]
    /// From `turn` on: whose turns come, in their order.
    @usableFromInline var turns: [Owner] = []
    @usableFromInline var turn: Int = 0
    /// Items in all.
    @usableFromInline package var count: Int = 0

    /// An empty queue.
    @inlinable package init() {}

    /// How many items an owner has.
    @inlinable package func count(of owner: Owner) -> Int { lines[owner]?.count ?? 0 }

    /// Adds an item behind the owner's others.
    @inlinable package mutating func append(_ item: Item, of owner: Owner) {
        let place = free < 0 ? nodes.count : free
        if free < 0 {
            nodes.append((item, -1))
        } else {
            free = nodes[place].next
            nodes[place] = (item, -1)
        }
        if let line = lines[owner] {
            nodes[line.last].next = place
            lines[owner] = (line.first, place, line.count + 1)
        } else {
            lines[owner] = (place, place, 1)
            turns.append(owner)
        }
        count += 1
    }

    /// Takes the first item of whose turn it is. Owners that are `skipped` keep their places.
    @inlinable package mutating func popFirst(skipping skipped: Set<Owner> = []) -> Item? {
        var next = turn
        while next < turns.count, skipped.contains(turns[next]) { next += 1 }
        guard next < turns.count, let line = lines[turns[next]] else { return nil }
        let owner = turns[next]
        for place in (turn..<next).reversed() { turns[place + 1] = turns[place] }
        turn += 1
        if line.count == 1 {
            lines[owner] = nil
        } else {
            lines[owner] = (nodes[line.first].next, line.last, line.count - 1)
            turns.append(owner)
        }
        let item = nodes[line.first].item.take()
        (nodes[line.first].next, free) = (free, line.first)
        count -= 1
        tidy()
        return item
    }

    /// Drops the turns that are over, and the memory of a burst.
    @inlinable mutating func tidy() {
        if count == 0, nodes.count > 1_024 {
            self = FairQueue()
        } else if turn >= 64, 2 * turn >= turns.count {
            turns.removeFirst(turn)
            turn = 0
        }
    }
}
