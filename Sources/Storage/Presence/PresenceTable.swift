package import ChatModel

/// Who is here until when: users' leases with a time to live, in memory, on the live lane.
///
/// A socket is a *lease*. It is refreshed by signs of life and ends a time to live after the last
/// one, or 20 s after a clean close. A user is ONLINE while an active lease lives, AWAY while only
/// inactive ones do, OFFLINE otherwise. A closed lease counts until it ends, so that a client that
/// comes straight back does not flicker.
///
/// Going OFFLINE is said exactly once, with the last activity, which is never in the future. Last
/// seen times go to a write-behind set: when a user goes OFFLINE, and at most once per quarter of
/// the time to live while they are here; so a crash loses at most a quarter of precision. An absent
/// user's record is dropped once the store has acknowledged it.
///
/// A user with one socket costs a record of 40 bytes and 5 to 10 bytes of index; each further
/// socket costs 16. A refresh writes only that record.
package struct PresenceTable {
    private struct User {
        var id = UserID(high: 0, low: 0)
        var seen = LastSeen(ms: 0)
        /// The head of the user's list of leases.
        var lease = Lease.none
    }

    private let limits: PresenceLimits
    private let startMs: Milliseconds
    private var users = RecordPool(blank: User())
    private var leases = LeaseLists()
    private var index = UserIndex()
    private var sweep = DeadlineSweep()
    private var dirty = DirtySet()
    /// Connects that found the table full.
    package private(set) var refusedCount: UInt64 = 0
    /// Records that ticks have looked at since the start.
    package private(set) var visitCount: UInt64 = 0

    /// An empty table whose time begins at `nowMs`.
    package init(limits: PresenceLimits = PresenceLimits(), startingAt nowMs: Milliseconds) {
        precondition(limits.users <= UserIndex.capacity, "the index must have room for all users")
        self.limits = limits
        startMs = nowMs
    }

    /// Users with a record.
    package var userCount: Int { users.count }
    /// Leases that have not ended.
    package var leaseCount: Int { leases.count }

    /// A user's presence; OFFLINE without last seen for a user without a record: ask the store.
    package func view(of user: UserID) -> PresenceView {
        guard let number = find(user) else {
            return PresenceView(user: user, state: .offline, lastSeenMs: nil)
        }
        return view(number)
    }

    // MARK: Signs of life

    /// A socket opened: it counts as activity.
    ///
    /// - Returns: the user's presence when its state changed.
    package mutating func connect(
        _ user: UserID, _ lease: LeaseID, isActive: Bool, at moment: PresenceMoment
    ) -> PresenceView? {
        refresh(user, lease, isActive: isActive, at: moment)
    }

    /// A sign of life over a socket; an active one counts as activity. An unknown lease (it ended,
    /// or the table was full) connects anew.
    ///
    /// - Returns: the user's presence when its state changed.
    package mutating func refresh(
        _ user: UserID, _ lease: LeaseID, isActive: Bool, at moment: PresenceMoment
    ) -> PresenceView? {
        let end = deadline(moment.nowMs &+ limits.leaseMs)
        if let number = find(user) {
            let before = state(number)
            let renewed = leases.update(lease, in: &users[number].lease) {
                $0.isActive = isActive
                $0.deadline = end
            }
            if renewed != nil {
                if isActive { see(number, moment.wallMs) }
                return change(of: number, from: before)
            }
        }
        let fresh = Lease(id: lease.rawValue, deadline: end, isActive: isActive, isClosed: false)
        return open(fresh, for: user, seenMs: moment.wallMs)
    }

    /// A socket is gone. After a clean close its lease ends 20 s later, otherwise it lives on for
    /// the rest of its time. Either way the user's state does not change at once.
    package mutating func disconnect(
        _ user: UserID, _ lease: LeaseID, isClean: Bool, at moment: PresenceMoment
    ) {
        guard let number = find(user) else { return }
        let end = isClean ? deadline(moment.nowMs &+ limits.cleanCloseMs) : .never
        let closed = leases.update(lease, in: &users[number].lease) {
            $0.isClosed = true
            $0.deadline = min($0.deadline, end)
        }
        guard let closed, isClean else { return }
        sweep.note(closed.deadline, of: number)
        if closed.isActive { see(number, moment.wallMs) }
    }

    /// After a restart: a user who was here counts as here until clients had time to come back.
    ///
    /// - Parameter graceMs: how long.
    /// - Returns: the user's presence when its state changed.
    package mutating func restore(
        _ row: LastSeenRow, isActive: Bool, graceMs: Milliseconds, at moment: PresenceMoment
    ) -> PresenceView? {
        let end = deadline(moment.nowMs &+ graceMs)
        let lease = Lease(id: 0, deadline: end, isActive: isActive, isClosed: true)
        return open(lease, for: row.user, seenMs: min(row.atMs, moment.wallMs))
    }

    // MARK: Time

    /// Ends leases that are due, among at most ``PresenceLimits/visitsPerTick`` users.
    ///
    /// - Returns: the users whose state changed.
    package mutating func tick(at moment: PresenceMoment) -> [PresenceView] {
        let now = tickNumber(moment.nowMs)
        var changes: [PresenceView] = []
        var visits = 0
        while visits < limits.visitsPerTick, let block = sweep.takeBlock(dueAt: now) {
            visits += block.count
            var bound = Tick.never
            for number in block.clamped(to: users.numbers) {
                var earliest = leases.earliestDeadline(of: users[number].lease)
                if earliest <= now {
                    if let change = expire(number, at: moment) { changes.append(change) }
                    earliest = leases.earliestDeadline(of: users[number].lease)
                }
                bound = min(bound, earliest)
            }
            sweep.note(bound, of: block.lowerBound)
        }
        visitCount &+= UInt64(visits)
        return changes
    }

    /// How long ``tick(at:)`` has nothing to do; 0 when the last one left work over.
    package func msUntilDue(at moment: PresenceMoment) -> Milliseconds {
        let dueMs = startMs + Milliseconds(sweep.earliest) * Tick.milliseconds
        return dueMs - min(dueMs, moment.nowMs)
    }

    // MARK: Writing behind

    /// Users whose last seen waits to be written.
    package var dirtyCount: Int { dirty.count }

    /// The last seen times whose turn has come. Each is the newest of its user.
    ///
    /// The caller writes them and then calls ``acknowledge(_:)`` or ``putBack(_:)``.
    package mutating func takeDirty(max: Int) -> [LastSeenRow] {
        var rows: [LastSeenRow] = []
        while rows.count < max, let number = dirty.takeNext() {
            rows.append(LastSeenRow(user: users[number].id, atMs: users[number].seen.ms))
        }
        return rows
    }

    /// The rows are in the store. An absent user's record is dropped, unless it changed since.
    package mutating func acknowledge(_ rows: [LastSeenRow]) {
        for row in rows {
            guard let number = find(row.user), !dirty.contains(number),
                state(number) == .offline, users[number].seen.ms == row.atMs
            else { continue }
            index.remove(row.user) { users[$0].id }
            users.release(number)
        }
    }

    /// The rows could not be written: they wait again.
    package mutating func putBack(_ rows: [LastSeenRow]) {
        for row in rows {
            if let number = find(row.user) { dirty.insert(number) }
        }
    }

    // MARK: Inside

    @inline(__always)
    private func find(_ user: UserID) -> UInt32? { index.find(user) { users[$0].id } }

    @inline(__always)
    private func state(_ number: UInt32) -> PresenceState { leases.state(of: users[number].lease) }

    @inline(__always)
    private func view(_ number: UInt32) -> PresenceView {
        let (user, state) = (users[number], state(number))
        let isShown = state != .online && user.seen.ms > 0
        return PresenceView(user: user.id, state: state, lastSeenMs: isShown ? user.seen.ms : nil)
    }

    @inline(__always)
    private func change(of number: UInt32, from before: PresenceState) -> PresenceView? {
        state(number) == before ? nil : view(number)
    }

    private mutating func open(
        _ lease: Lease, for user: UserID, seenMs: Milliseconds
    ) -> PresenceView? {
        guard leases.count < limits.leases, let number = find(user) ?? makeUser(user),
            leases.length(of: users[number].lease) < limits.leasesPerUser
        else {
            refusedCount &+= 1
            return nil
        }
        let before = state(number)
        leases.add(lease, to: &users[number].lease)
        sweep.note(lease.deadline, of: number)
        see(number, seenMs)
        return change(of: number, from: before)
    }

    private mutating func makeUser(_ user: UserID) -> UInt32? {
        guard users.count < limits.users else { return nil }
        let number = users.take(User(id: user))
        index.insert(user, number) { users[$0].id }
        dirty.insert(number)
        return number
    }

    /// Ends all due leases of a user at once, so that devices that end together make one change.
    private mutating func expire(_ number: UInt32, at moment: PresenceMoment) -> PresenceView? {
        let before = state(number)
        leases.removeDue(from: &users[number].lease, at: tickNumber(moment.nowMs))
        if state(number) == .offline {
            // A wall clock that was set back must not leave a last seen in the future.
            users[number].seen = LastSeen(ms: min(users[number].seen.ms, moment.wallMs))
            dirty.insert(number)
        }
        return change(of: number, from: before)
    }

    /// Notes activity, and queues it for writing once it has moved a quarter of the time to live.
    private mutating func see(_ number: UInt32, _ wallMs: Milliseconds) {
        var seen = users[number].seen.advanced(to: wallMs)
        if seen.unwrittenSeconds >= limits.leaseMs / 4_000 {
            seen = LastSeen(ms: seen.ms)
            dirty.insert(number)
        }
        users[number].seen = seen
    }

    /// The whole ticks that have passed at `ms`.
    private func tickNumber(_ ms: Milliseconds) -> Tick {
        min(Tick(clamping: (ms - min(ms, startMs)) / Tick.milliseconds), .never - 1)
    }

    /// The first tick at which `ms` has been reached: never early.
    private func deadline(_ ms: Milliseconds) -> Tick { tickNumber(ms &+ Tick.milliseconds &- 1) }
}
