import ChatModel
import MagpieClient
import NIOPosix
import Synchronization

/// At most so many live connections, one per user active now; the one unused longest makes room.
/// Whoever holds a connection holds one only, and there are never more holders than connections,
/// so nobody waits for ever.
actor SocketPool {
    private struct Slot {
        let connection: ClientConnection
        let stopped: StopFlag
        var users: Int
        var lastUsed: UInt64
    }

    /// Set on the event loop when a connection gives up.
    private final class StopFlag: Sendable {
        let isSet = Atomic(false)
    }

    private let context: LoadContext
    private let accounts: Accounts
    private let connectionsMax: Int
    private var slots: [Int: Slot] = [:]
    private var waiters: [CheckedContinuation<Void, Never>] = []
    private var uses: UInt64 = 0

    init(_ context: LoadContext, _ accounts: Accounts, connectionsMax: Int) {
        self.context = context
        self.accounts = accounts
        self.connectionsMax = connectionsMax
    }

    /// The user's connection, until ``release(_:)``.
    func acquire(_ user: Int) async -> ClientConnection {
        while true {
            uses += 1
            if var slot = slots[user] {
                if !slot.stopped.isSet.load(ordering: .relaxed) || slot.users > 0 {
                    slot.users += 1
                    slot.lastUsed = uses
                    slots[user] = slot
                    return slot.connection
                }
                drop(user)
            }
            if slots.count < connectionsMax || makeRoom() {
                let slot = open(user)
                slots[user] = slot
                return slot.connection
            }
            await withCheckedContinuation { waiters.append($0) }
        }
    }

    /// The holder is done with the user's connection.
    func release(_ user: Int) {
        slots[user]?.users -= 1
        if !waiters.isEmpty { waiters.removeFirst().resume() }
    }

    /// Closes everything.
    func closeAll() {
        for user in slots.keys.sorted() { drop(user) }
    }

    private func open(_ user: Int) -> Slot {
        let stopped = StopFlag()
        let connection = ClientConnection(
            addresses: context.addresses, trust: context.trust, token: accounts[user].token,
            options: context.options, on: context.group.next(), random: context.random
        ) { event in
            switch event {
            case .stopped, .tokenExpired: stopped.isSet.store(true, ordering: .relaxed)
            default: break
            }
        }
        connection.start()
        return Slot(connection: connection, stopped: stopped, users: 1, lastUsed: uses)
    }

    private func makeRoom() -> Bool {
        let idle = slots.filter { $0.value.users == 0 }
        guard let oldest = idle.min(by: { $0.value.lastUsed < $1.value.lastUsed }) else {
            return false
        }
        drop(oldest.key)
        return true
    }

    private func drop(_ user: Int) {
        _ = slots.removeValue(forKey: user)?.connection.close()
    }
}
