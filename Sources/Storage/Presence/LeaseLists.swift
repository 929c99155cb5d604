import ChatModel

/// The leases of all users, as one linked list for each.
///
/// The head of a list lies in its user's record and is passed in. Only further leases are kept
/// here, so a user with one socket costs no second record and no second cache miss.
struct LeaseLists {
    private var tails = RecordPool(blank: Lease.none)
    /// All leases, heads included.
    private(set) var count = 0

    func state(of head: Lease) -> PresenceState {
        reduce(head, .offline) { $0 == .online || $1.isActive ? .online : .away }
    }

    func length(of head: Lease) -> Int { reduce(head, 0) { length, _ in length + 1 } }

    func earliestDeadline(of head: Lease) -> Tick { reduce(head, .never) { min($0, $1.deadline) } }

    mutating func add(_ lease: Lease, to head: inout Lease) {
        let next = head.exists ? tails.take(head) : nil
        head = lease
        head.next = next
        count += 1
    }

    /// Changes the open lease `id` and returns it; nil if the list has none.
    @inline(__always)
    mutating func update(
        _ id: LeaseID, in head: inout Lease, _ change: (inout Lease) -> Void
    ) -> Lease? {
        var (lease, place) = (head, UInt32?.none)
        while lease.id != id.rawValue || lease.isClosed {
            guard let next = lease.next else { return nil }
            (lease, place) = (tails[next], next)
        }
        change(&lease)
        if let place { tails[place] = lease } else { head = lease }
        return lease
    }

    /// Takes the list apart and puts back the leases that last beyond `now`.
    mutating func removeDue(from head: inout Lease, at now: Tick) {
        var lease = head
        head = .none
        while lease.exists {
            count -= 1
            if lease.deadline > now { add(lease, to: &head) }
            guard let next = lease.next else { return }
            lease = tails[next]
            tails.release(next)
        }
    }

    @inline(__always)
    private func reduce<Value>(
        _ head: Lease, _ empty: Value, _ combine: (Value, Lease) -> Value
    ) -> Value {
        guard head.exists else { return empty }
        var (lease, value) = (head, combine(empty, head))
        while let next = lease.next {
            lease = tails[next]
            value = combine(value, lease)
        }
        return value
    }
}
