import ChatEngine
import ChatModel
import NodeCore
import Platform

/// How far bots have come beyond their stored cursors. It stores each at most once a second.
// Confined to `lane`.
final class BotCursors: @unchecked Sendable {
    private let shards: Shards
    private let lane: any Lane
    private var ahead: [BotSeat: EntrySequence] = [:]
    private var moving: Set<BotSeat> = []
    private var isStoringDue = false

    init(shards: Shards, lane: any Lane) { (self.shards, self.lane) = (shards, lane) }

    /// Nil where the rows know as much.
    subscript(seat: BotSeat) -> BotEvent.Position? { ahead[seat].map { BotEvent.Position($0) } }

    func advance(_ seat: BotSeat, to position: BotEvent.Position) {
        ahead[seat] = max(ahead[seat] ?? 0, position.cursor)
        storeSoon()
    }

    /// Stores now what is known of a bot, which another node may serve next.
    func store(_ bot: UserID) { store { $0.bot == bot } }

    private func storeSoon() {
        if exchange(&isStoringDue, with: true) { return }
        lane.submit(after: .seconds(1)) { [self] in
            isStoringDue = false
            store { _ in true }
        }
    }

    private func store(where isMeant: (BotSeat) -> Bool) {
        for (seat, seq) in ahead.sorted(by: { $0.key < $1.key })
        where isMeant(seat) && moving.insert(seat).inserted {
            shards.propose(.program(.moveCursor(seat.conversation, seat.bot, seq))) {
                [self] result in
                lane.submit { [self] in
                    moving.remove(seat)
                    if result == .success(.done), ahead[seat] == seq {
                        ahead[seat] = nil
                    } else {
                        storeSoon()
                    }
                }
            }
        }
    }
}
