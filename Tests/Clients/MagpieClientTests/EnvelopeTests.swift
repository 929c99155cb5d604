import ChatModel
import Synchronization
import Testing
import WireProtocol

@testable import MagpieClient

struct EnvelopeTests {
    /// Refuses every call in the same way.
    private final class Node: HTTPCaller {
        let methods = Mutex<[String]>([])
        let refusal: ServiceError

        init(_ refusal: ServiceError) { self.refusal = refusal }

        func call(_ call: HTTPCall) async throws -> HTTPReply {
            methods.withLock { $0.append(call.method) }
            return HTTPReply(status: refusal.code.status, body: ProblemCodec.encode(refusal))
        }
    }

    private func methods(ofSearchRefusedWith refusal: ServiceError) async -> [String] {
        let node = Node(refusal)
        _ = try? await APIClient(node).search(SearchQuery(text: "lunch"), token: "t")
        return node.methods.withLock { $0 }
    }

    @Test("A search is sent bare to a node of 0.5.0, which has no route for its envelope")
    func oldNode() async {
        let refusal = ServiceError(.notFound, "there is nothing at this path")
        #expect(await methods(ofSearchRefusedWith: refusal) == ["POST", "GET"])
    }

    @Test("The words of a search stay out of URLs when its conversation is not found")
    func missingConversation() async {
        let refusal = ServiceError(.notFound, "there is no such conversation")
        #expect(await methods(ofSearchRefusedWith: refusal) == ["POST"])
    }
}
