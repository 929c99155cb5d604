package import ChatModel

/// Who hears what on this node: users' sockets, and who watches which conversation and user.
///
/// The live lane owns the hub: it is single-threaded and does no I/O. During a drain `publish`
/// collects; `flush()` at its end hands every event loop one batch, so a loop wakes once a drain
/// however many events it gets. One copy of an event per loop, then one reference per socket.
///
/// Fan-out is a hint, the log is the truth: a loop that is full may drop what it is handed.
///
/// Order: a socket gets events in the order they were published. Between sockets the order follows
/// the audience given, so a run can be repeated.
package struct Hub {
    /// A socket by loop number, half the size of an endpoint and without a reference.
    struct Seat: Hashable {
        var loop: Int32
        var slot: UInt64
    }

    struct Record {
        var user: UserID
        var device: DeviceID
        var conversations: [ConversationID] = []
        var users: [UserID] = []
    }

    struct Outbox {
        /// Nil once it has no sockets; another loop then gets its number.
        var loop: (any DeliveryLoop)?
        var socketCount = 0
        /// What the next flush hands over.
        var batch: [Delivery] = []
        /// Receivers of the event being published.
        var slots: [UInt64] = []
    }

    let limits: HubLimits
    var outboxes: [Outbox] = []
    var loopNumbers: [ObjectIdentifier: Int32] = [:]
    var records: [Seat: Record] = [:]
    var seats: [UserID: [Seat]] = [:]
    var conversationWatchers: [ConversationID: [Seat]] = [:]
    var userWatchers: [UserID: [Seat]] = [:]
    /// Online users in order, made when a large audience needs it.
    private var sortedOnline: [UserID]?
    private var collected = 0
    /// Receivers that got an event since the start.
    package private(set) var deliveredCount: UInt64 = 0

    /// A hub without sockets.
    package init(limits: HubLimits = HubLimits()) {
        self.limits = limits
    }

    /// Live sockets.
    package var endpointCount: Int { records.count }

    /// True while an event loop is far behind, so that events that can wait should wait.
    package var isBacklogged: Bool { outboxes.contains { $0.loop?.isBacklogged == true } }

    /// True when the user has a socket here.
    package func isOnline(_ user: UserID) -> Bool { seats[user] != nil }

    /// The user's sockets, oldest first.
    package func endpoints(of user: UserID) -> [SessionEndpoint] {
        (seats[user] ?? []).map(endpoint)
    }

    /// The device of each of the user's sockets.
    package func devices(of user: UserID) -> [DeviceID] {
        (seats[user] ?? []).compactMap { records[$0]?.device }
    }

    /// Adds a socket. A socket that is there already keeps its place.
    ///
    /// - Returns: false when the node or the user has as many sockets as it may have: the socket
    ///   was told to come back later, by ``EventBody/closed(_:)``, and nothing else happened.
    @discardableResult
    package mutating func attach(
        _ endpoint: SessionEndpoint, user: UserID, device: DeviceID
    ) -> Bool {
        if admit(endpoint, user: user, device: device) { return true }
        let event = SharedEvent(
            .closed(seats[user]?.count ?? 0 < limits.endpointsPerUser ? .drain : .rateLimited))
        endpoint.loop.deliver([Delivery(event: event, slots: [endpoint.slot])])
        return false
    }

    private mutating func admit(
        _ endpoint: SessionEndpoint, user: UserID, device: DeviceID
    ) -> Bool {
        guard let seat = makeSeat(endpoint) else { return false }
        if let record = records[seat] { return record.user == user }
        guard records.count < limits.endpoints else { return false }
        var mine = seats[user] ?? []
        guard mine.count < limits.endpointsPerUser else { return false }
        if mine.isEmpty { sortedOnline = nil }
        mine.append(seat)
        outboxes[Int(seat.loop)].socketCount += 1
        seats[user] = mine
        records[seat] = Record(user: user, device: device)
        return true
    }

    /// Takes a socket away with all it watches.
    ///
    /// - Returns: whose it was; nil when it was not there.
    @discardableResult
    package mutating func detach(
        _ endpoint: SessionEndpoint
    ) -> (user: UserID, device: DeviceID)? {
        guard let seat = seat(of: endpoint), let record = records.removeValue(forKey: seat) else {
            return nil
        }
        for conversation in record.conversations {
            Self.remove(seat, from: &conversationWatchers, at: conversation)
        }
        for user in record.users { Self.remove(seat, from: &userWatchers, at: user) }
        Self.remove(seat, from: &seats, at: record.user)
        outboxes[Int(seat.loop)].socketCount -= 1
        if seats[record.user] == nil { sortedOnline = nil }
        return (record.user, record.device)
    }

    /// The users of the sockets that watch a conversation, with repeats.
    package func watchers(of conversation: ConversationID) -> [UserID] {
        conversationWatchers[conversation]?.compactMap { records[$0]?.user } ?? []
    }

    // MARK: Publishing

    /// Every socket of these users hears the event.
    ///
    /// The event is made only if somebody hears it.
    ///
    /// - Parameter audience: sorted ascending, without repeats. Costs one look-up per user, or,
    ///   when far more are named than are online, one binary search per online user.
    /// - Parameter excluded: one of them whose sockets do not hear it.
    package mutating func publish(
        _ event: @autoclosure () -> SharedEvent, to audience: [UserID],
        except excluded: UserID? = nil
    ) {
        if audience.count > 64, audience.count / 8 > seats.count {
            for user in onlineUsers()
            where user != excluded && audience.sortedIndex(of: user) != nil {
                seatReceivers(user)
            }
        } else {
            for user in audience where user != excluded { seatReceivers(user) }
        }
        if hasReceivers { collect(event()) }
    }

    /// Every socket of one user hears the event, which is made only if there is one.
    package mutating func publish(_ event: @autoclosure () -> SharedEvent, to user: UserID) {
        seatReceivers(user)
        if hasReceivers { collect(event()) }
    }

    /// Every socket that watches the conversation hears the event.
    ///
    /// - Parameter excluded: a user whose own sockets do not.
    package mutating func publish(
        _ event: SharedEvent, toWatchersOf conversation: ConversationID,
        except excluded: UserID? = nil
    ) {
        for seat in conversationWatchers[conversation] ?? [] {
            if let excluded, records[seat]?.user == excluded { continue }
            outboxes[Int(seat.loop)].slots.append(seat.slot)
        }
        collect(event)
    }

    /// Every socket that watches the user hears the event.
    package mutating func publish(_ event: SharedEvent, toWatchersOf user: UserID) {
        for seat in userWatchers[user] ?? [] { outboxes[Int(seat.loop)].slots.append(seat.slot) }
        collect(event)
    }

    /// Hands every loop what was collected for it in one batch, and forgets idle loops.
    package mutating func flush() {
        collected = 0
        for index in outboxes.indices where !outboxes[index].batch.isEmpty {
            let batch = outboxes[index].batch
            outboxes[index].batch = []
            outboxes[index].loop?.deliver(batch)
        }
        for index in outboxes.indices where outboxes[index].socketCount == 0 {
            if let loop = outboxes[index].loop.take() { loopNumbers[ObjectIdentifier(loop)] = nil }
        }
    }

    /// Online users in order.
    package mutating func onlineUsers() -> [UserID] {
        if let sortedOnline { return sortedOnline }
        let sorted = seats.keys.sorted()
        sortedOnline = sorted
        return sorted
    }

    private var hasReceivers: Bool { outboxes.contains { !$0.slots.isEmpty } }

    private mutating func seatReceivers(_ user: UserID) {
        guard let mine = seats[user] else { return }
        for seat in mine { outboxes[Int(seat.loop)].slots.append(seat.slot) }
    }

    /// Turns the gathered slots into one delivery per loop.
    private mutating func collect(_ event: SharedEvent) {
        for index in outboxes.indices where !outboxes[index].slots.isEmpty {
            let slots = outboxes[index].slots
            outboxes[index].slots = []
            outboxes[index].batch.append(Delivery(event: event, slots: slots))
            collected += slots.count
            deliveredCount &+= UInt64(slots.count)
        }
        if collected >= limits.collectedReceivers { flush() }
    }
}
