import Bytes
package import ChatModel
import Secrets
package import Session
import Synchronization

/// Single-use tickets: a ticket is valid until it is used or its minute has passed.
package final class Tickets: Sendable {
    private struct Entry {
        let identity: Identity
        let endsMs: Milliseconds
    }

    private struct State {
        var entries: [String: Entry] = [:]
        /// In order of expiry: all tickets live equally long.
        var order: [(ticket: String, endsMs: Milliseconds)] = []
        var first = 0
    }

    private let state = Mutex(State())

    package init() {}

    /// Issues a ticket; nil when too many are out.
    ///
    /// - Parameters:
    ///   - nowMs: a clock that never goes back, by which the ticket ends.
    ///   - wallMs: the wall clock, by which its end is told.
    package func issue(
        _ identity: Identity, random: [UInt8], nowMs: Milliseconds, wallMs: Milliseconds,
        lifeMs: Milliseconds
    ) -> Ticket? {
        let ticket = Ticket(ticket: Base64URL.encode(random), expiresAtMs: wallMs + lifeMs)
        return state.withLock { state in
            Self.dropExpired(&state, nowMs)
            guard state.order.count - state.first < NodeLimits.ticketsMax else { return nil }
            state.entries[ticket.ticket] = Entry(identity: identity, endsMs: nowMs + lifeMs)
            state.order.append((ticket.ticket, nowMs + lifeMs))
            return ticket
        }
    }

    /// Redeems a ticket; nil when it is unknown, used or too old.
    package func use(_ ticket: String, nowMs: Milliseconds) -> Identity? {
        state.withLock { state in
            guard let entry = state.entries.removeValue(forKey: ticket),
                entry.endsMs > nowMs
            else { return nil }
            return entry.identity
        }
    }

    private static func dropExpired(_ state: inout State, _ nowMs: Milliseconds) {
        while state.first < state.order.count, state.order[state.first].endsMs <= nowMs {
            state.entries[state.order[state.first].ticket] = nil
            state.first += 1
        }
        if state.first > 1024, state.first * 2 > state.order.count {
            state.order.removeFirst(state.first)
            state.first = 0
        }
    }
}
