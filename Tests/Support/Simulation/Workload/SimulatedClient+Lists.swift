import ChatModel
import ChatNode
import Routing
import Session
import WireProtocol

// Lists that a node puts together from several sources.
extension SimulatedClient {
    /// A list is never behind what was acknowledged. Only a partial one lacks a conversation that
    /// was listed before, and then its position stands still.
    func readLists() {
        guard let member = world.pick(world.serving) else { return }
        let (identity, listed) = (device.identity, listedRooms)
        let floors = rooms.filter { $0.residents.contains(user) }.map {
            ($0.id, world.history.readBegins($0.id))
        }
        let observer = "client \(index) at node \(member.number)"
        @Sendable func check(_ what: String, _ views: [ChangedView], isPartial: Bool) {
            if isPartial { world.notePartial(what, from: member) }
            for entry in views.compactMap(\.last) { world.history.saw(entry, by: observer) }
            for (room, floor) in floors {
                let shown = views.filter { $0.conversation == room }
                if shown.isEmpty, isPartial || !listed.contains(room) { continue }
                listedRooms.insert(room)
                if shown.count == 1, !shown[0].hasLeft, shown[0].head >= floor { continue }
                let shard = world.map.shard(of: room.slot)
                world.verdict.fail(
                    .streams,
                    "\(observer): seq \(floor) of \(room) in shard \(shard) "
                        + "was acknowledged, but \(what) (partial: \(isPartial)) has \(shown)")
            }
        }
        world.call(member) {
            $0.routes.call(
                ConversationCalls.listConversations, (false, nil, 50), by: identity, answer: $1)
        } done: { outcome in
            guard let list = outcome.value else { return }
            check("the list", list.items.map(\.state), isPartial: list.isPartial)
        }
        world.call(member) {
            $0.ports.sockets.changes(since: .start, after: nil, for: identity, answer: $1)
        } done: { [world] outcome in
            guard let changes = outcome.value else { return }
            check("the list of changes", changes.changed, isPartial: changes.isPartial)
            if changes.isPartial, changes.position != .start {
                world.verdict.fail(.streams, "\(observer): partial changes advance the position")
            }
        }
    }
}
