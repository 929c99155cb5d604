import ChatModel
import Session
import Testing

/// Changed names are late at worst, not lost.
@Suite struct SessionProfileTests {
    @Test("A name that changes during the first connect is repeated after it")
    func duringConnect() {
        var socket = Socket()
        let identity = socket.identity
        socket.say(.auth(.token("good"), resume: nil))
        socket.answer(.identity(identity))
        socket.hear(.user(UserView(id: identity.user, username: "a", displayName: "A", avatar: "")))
        socket.list([], upTo: 10)
        #expect(socket.notices.contains(.missesProfiles(since: socket.moment.wallMs, identity)))
    }
}
