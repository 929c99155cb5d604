import ChatMedia
import ChatModel
import ClusterControl
import NodeFeatures

/// The workers that act on what is applied. Each has its own lane or lock.
struct Workers {
    let feeds: FeedWorker
    let media: MediaKeeper
    let pushes: Pushes
    let bots: BotEvents
    let participation: Participation
    let settings: SettingsExchange
    let loadMeter: LoadMeter

    /// Hands an event to the worker that it concerns, if any.
    func note(_ event: Event) {
        switch event {
        case .unlisted(let conversation): feeds.note(conversation)
        case .bot(let user), .deviceRevoked(let user, _): bots.note(account: user)
        case .blob(let record, let isDeleted): media.note(record, isDeleted: isDeleted)
        case .map(let map): participation.note(applied: map)
        default: break
        }
    }
}
