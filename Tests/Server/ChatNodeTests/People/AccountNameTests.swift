import ChatModel
import NodeFeatures
import Routing
import Session
import Testing
import WireProtocol

@testable import ChatNode

/// One account, however its name is written.
struct AccountNameTests {
    @Test("Registration, sign-in, look-up and search mean the same account")
    func everywhere() throws {
        let world = try SimulatedNode.started(seed: 31)
        let anna = try #require(world.register(" Anna"))
        #expect(world.register("ANNA") == nil, "it is taken")
        let request = SignInRequest(
            username: "Ａｎｎａ ", password: "a good password", deviceName: "", network: "")
        let signedIn = try #require(world.call { $0.signIns.signIn(request, answer: $1) })
            .get()
        #expect(signedIn.user.id == anna.user && signedIn.user.username == "anna")
        let found = try #require(
            world.call {
                $0.routes.call(ProfileCalls.findUsers, .named("aNNa"), by: anna, answer: $1)
            }
        ).get()
        #expect(found.items.map(\.id) == [anna.user])
        let bob = try #require(world.register("bob"))
        #expect(world.send("a word", to: .user(bob.user), by: anna, cid: 1) != nil)
        for name in ["Anna", "@ANNA"] {
            let view = try world.search(SearchQuery(text: "word from:\(name)"), for: bob)
            #expect(view.hits.count == 1, "from:\(name)")
        }
        world.stop()
    }
}
