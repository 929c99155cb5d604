import ChatModel
import ChatNode
import NodeFeatures
import Session

// Steps that several stories take.
extension Script {
    func register(_ name: String, keep: @escaping @Sendable (Identity) -> Void) {
        let request = Registration(
            username: name, password: Town.password, displayName: nil, deviceName: "first")
        let signIn = SignInRequest(
            username: name, password: Town.password, deviceName: "camera", network: "")
        add("register \(name)") { [world] member, done in
            // Only a sign-in tells whether a try without an answer made the account.
            world.call(member) {
                $0.registrations.register(request, answer: $1)
            } done: { _ in
                world.call(member) {
                    $0.signIns.signIn(signIn, answer: $1)
                } done: { outcome in
                    guard let signedIn = outcome.value else { return done(false) }
                    keep(Town.Device(signedIn).identity)
                    done(true)
                }
            }
        }
    }

    /// The first of the people, whom earlier steps may register, founds it.
    func foundGroup(
        _ title: String, of people: @escaping @Sendable () -> [Identity],
        keep: @escaping @Sendable (ConversationID) -> Void
    ) {
        let cid = world.messageID(ofRequest: world.nextRequestNumber())
        add("found the group \(title)") { [world] member, done in
            let request = ChangeRequest.createGroup(
                members: people().dropFirst().map(\.user), title: title, cid: cid)
            world.call(member) {
                $0.changes.submit(request, by: people()[0], answer: $1)
            } done: { outcome in
                guard case .conversation(let room, _)? = outcome.value else { return done(false) }
                keep(room)
                done(true)
            }
        }
    }

    func wait(ms: UInt64) {
        add("wait") { [world] _, done in world.later(ms: ms) { done(true) } }
    }
}
