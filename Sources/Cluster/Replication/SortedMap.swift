/// A map for a few numbers, such as the groups of a node, which are looked up for every entry.
///
/// A binary search is cheaper than a dictionary's hash, and the order of iteration is the same in
/// every run. Adding or removing a key takes linear time, but allocates nothing once there is room.
@usableFromInline
package struct SortedMap<Key: Comparable, Value> {
    @usableFromInline var sortedKeys: [Key]
    @usableFromInline var storedValues: [Value]

    @inlinable package init() { (sortedKeys, storedValues) = ([], []) }

    /// In ascending order.
    @inlinable package var keys: [Key] { sortedKeys }
    /// In the order of their keys.
    @inlinable package var values: [Value] { storedValues }
    /// How many keys it has.
    @inlinable package var count: Int { sortedKeys.count }
    /// True if it has no key.
    @inlinable package var isEmpty: Bool { sortedKeys.isEmpty }

    /// Where a key is among ``keys``. A place is valid until a key is added or removed.
    @inlinable package func place(of key: Key) -> Int? {
        let place = lowerBound(of: key)
        return place < count && sortedKeys[place] == key ? place : nil
    }

    /// The same, but adds the key if it is missing.
    @inlinable package mutating func place(of key: Key, default value: @autoclosure () -> Value)
        -> Int
    {
        let place = lowerBound(of: key)
        if place == count || sortedKeys[place] != key {
            sortedKeys.insert(key, at: place)
            storedValues.insert(value(), at: place)
        }
        return place
    }

    /// A copy of a key's value. To change a value without copying it, use its place.
    @inlinable package subscript(key: Key) -> Value? { place(of: key).map { storedValues[$0] } }

    /// The value at a place.
    @inlinable package subscript(at place: Int) -> Value {
        _read { yield storedValues[place] }
        _modify { yield &storedValues[place] }
    }

    /// Adds a key, or replaces its value.
    @inlinable package mutating func set(_ value: Value, for key: Key) {
        let place = place(of: key, default: value)
        storedValues[place] = value
    }

    /// Removes the key at a place, and returns its value.
    @discardableResult
    @inlinable package mutating func remove(at place: Int) -> Value {
        sortedKeys.remove(at: place)
        return storedValues.remove(at: place)
    }

    /// Removes a key, and returns its value if it had one.
    @discardableResult
    @inlinable package mutating func remove(_ key: Key) -> Value? {
        guard let place = place(of: key) else { return nil }
        return remove(at: place)
    }

    @inlinable func lowerBound(of key: Key) -> Int {
        var (low, high) = (0, count)
        while low < high {
            let middle = (low + high) / 2
            if sortedKeys[middle] < key { low = middle + 1 } else { high = middle }
        }
        return low
    }
}
