import ChatModel
import FanOut
import Synchronization

/// The inbox of an event loop that keeps what it gets.
final class Inbox: DeliveryLoop {
    private let heard = Mutex<[(slot: UInt64, body: EventBody)]>([])

    func deliver(_ batch: [Delivery]) {
        heard.withLock { heard in
            for delivery in batch {
                for slot in delivery.slots { heard.append((slot, delivery.event.body)) }
            }
        }
    }

    func bodies(_ slot: UInt64) -> [EventBody] {
        heard.withLock { $0.filter { $0.slot == slot }.map(\.body) }
    }

    func entries(_ slot: UInt64) -> [Entry] {
        bodies(slot).compactMap { if case .frame(.entry(let entry)) = $0 { entry } else { nil } }
    }

    func texts(_ slot: UInt64) -> [String] { entries(slot).compactMap(\.text) }

    func presence(_ slot: UInt64) -> [PresenceView] {
        bodies(slot).compactMap { if case .frame(.presence(let view)) = $0 { view } else { nil } }
    }
}
