import ChatModel
import Foundation
import MagpieClient
import NIOCore
import WireProtocol

/// One node of Magpie or three. People are dealt to the nodes.
///
/// Hashing a thousand passwords takes minutes, so large scenes consist of guests, who have none.
/// Guests cannot write to each other; the people of a direct scene have passwords.
final class MagpieChatServer: ChatServer {
    private let setting: ChatSetting
    private let nodes: MagpieNodes
    private let users: [MagpieLink.User]

    init(_ program: String, nodes count: Int, _ setting: ChatSetting) throws {
        self.setting = setting
        let nodes = try MagpieNodes(
            program, count: count, directory: setting.directory, port: setting.port,
            loop: setting.loop)
        self.nodes = nodes
        let (scene, clients, pools) = (setting.scene, nodes.clients, nodes.pools)
        do {
            if scene.kind == .direct {
                users = try setting.loop.wait { try await Self.acquaint(scene.people, clients) }
            } else {
                let owner = try setting.loop.wait { try await clients[0].register(named: "owner") }
                try nodes.makeOperator("owner")
                users = try setting.loop.wait {
                    try await Self.gather(scene.people, owner.token, clients[0], pools)
                }
            }
        } catch {
            nodes.stop()
            throw EngineError("accounts and conversations: \(error)")
        }
    }

    var processes: [ChildProcess] { [nodes.process] }

    /// Registers people, each of whom opens a direct conversation with each other one.
    private static func acquaint(
        _ count: Int, _ clients: [APIClient]
    ) async throws -> [MagpieLink.User] {
        let accounts = try await (0..<count).map(atOnce: 4) { person in
            try await clients[person % clients.count].register(named: "user\(person)")
        }
        return try await (0..<count).map(atOnce: 32) { person in
            let (api, token) = (clients[person % clients.count], accounts[person].token)
            var conversations: [ConversationID] = []
            for other in accounts.indices where other != person {
                let change = ChangeRequest.createDirect(peer: accounts[other].user)
                let view = try await api.send(
                    ConversationCalls.createConversation(change, nil), token: token
                ).view
                conversations.append(view.state.conversation)
            }
            return MagpieLink.User(token: token, conversations: conversations)
        }
    }

    /// An operator creates a group and invites everybody else as a guest.
    private static func gather(
        _ count: Int, _ owner: String, _ api: APIClient, _ pools: [HTTPClient]
    ) async throws -> [MagpieLink.User] {
        struct Invite: Decodable { let code: String }
        struct Guest: Decodable { let token: String }
        let group = try await api.createGroup(with: [], token: owner)
        let terms = #"{"conversation":"\#(group)","uses":0,"guestUntilMs":86400000}"#
        let invite: Invite = try await pools[0].post("/v1/invites", terms, token: owner)
        let guests: [Guest] = try await (1..<count).map(atOnce: 32) { person in
            let body = #"{"invite":"\#(invite.code)","displayName":"user\#(person)"}"#
            return try await pools[person % pools.count].post("/v1/guests", body)
        }
        let members = try await api.send(ConversationCalls.getConversation(group), token: owner)
            .memberCount
        guard members == count else {
            throw EngineError("the group has \(members) members instead of \(count)")
        }
        return ([owner] + guests.map(\.token)).map {
            MagpieLink.User(token: $0, conversations: [group])
        }
    }

    func makeLink(
        _ index: Int, attempt: Int, on loop: any EventLoop, report: @escaping (LinkEvent) -> Void
    ) -> Link {
        let person = index % users.count
        let port = setting.port + person % nodes.servers.count
        let link = ReceivingLink(
            user: users[person], port: port, seed: UInt64(person), report: report)
        link.connect(port: port, on: loop)
        return link
    }

    func archived(last: UInt64) throws -> [UInt8] {
        var seen: Set<ConversationID> = []
        let readers = users.map { user in
            MagpieLink.User(
                token: user.token,
                conversations: user.conversations.filter { seen.insert($0).inserted })
        }
        return try nodes.readBack(readers, last: last, from: 0)
    }

    func stop() { nodes.stop() }
}

extension HTTPClient {
    /// Posts JSON and decodes the answer, which must be a success.
    func post<Answer: Decodable>(
        _ path: String, _ body: String, token: String? = nil
    ) async throws -> Answer {
        let reply = try await call(HTTPCall("POST", path, token: token, body: Array(body.utf8)))
        guard (200..<300).contains(reply.status) else {
            throw EngineError("\(path): \(String(decoding: reply.body, as: UTF8.self))")
        }
        return try JSONDecoder().decode(Answer.self, from: Data(reply.body))
    }
}
