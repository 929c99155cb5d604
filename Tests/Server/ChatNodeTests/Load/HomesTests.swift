import ChatModel
import Replication
import Testing

@testable import ClusterControl

@Suite struct HomesTests {
    /// Returns the homes that a node names for 300 users. A node without a load is not ready.
    private func homes(_ loads: [Double?], at asked: Int = 1, isSigningIn: Bool = true) -> [Int] {
        let nodes = loads.enumerated().map { place, load in
            NodeReport(
                number: NodeNumber(place + 1), url: "", peerAddress: "", isSelf: place + 1 == asked,
                isConnected: true, isReady: load != nil, load: load ?? 0, groupsLed: 0)
        }
        return (UInt64(0)..<300).map { number -> Int in
            let user = UserID(high: 0, low: number)
            return Int(Homes(among: nodes).home(of: user, isSigningIn: isSigningIn)?.number ?? 0)
        }
    }

    @Test("Light load and even load move nobody")
    func steady() {
        #expect(Set(homes([0, 0, 0])) == [1, 2, 3])
        #expect(homes([0.2, 0, 0]) == homes([0, 0, 0]))
        #expect(homes([1, 0.8, 0.9]) == homes([0, 0, 0]))
        #expect(homes([1, 1, nil]) == homes([0, 0, nil]))
    }

    @Test("New clients pass an overloaded node as if it were down, and stay where they went")
    func overloaded() {
        #expect(homes([0.9, 0.2, 0.2]) == homes([nil, 0, 0]))
        #expect(homes([0.9, 0.2, 0.2], at: 2, isSigningIn: false) == homes([nil, 0, 0]))
    }

    @Test("Clients return by degrees as the load falls")
    func gradualReturn() {
        let loads: [Double] = [0.26, 0.24, 0.22, 0.19]
        let returned: [Int] = loads.map { load in
            homes([load, 0, 0], at: 2, isSigningIn: false).count { $0 == 1 }
        }
        let usual = homes([0, 0, 0]).count { $0 == 1 }
        #expect(returned.first == 0)
        #expect(returned.last == usual)
        #expect(returned == Set(returned).sorted())
    }

    @Test("An overloaded node keeps the clients that it has")
    func noStampede() {
        #expect(homes([0.9, 0.2, 0.2], isSigningIn: false) == homes([0, 0, 0]))
    }
}
