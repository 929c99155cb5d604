import ChatModel
import Foundation
import MagpieClient
import NIOCore
import WireProtocol

/// One node of Magpie or three. People are dealt to the nodes.
///
/// Hashing a thousand passwords takes minutes, so the group and the idle scene consist of guests,
/// who have none. Guests cannot write to each other, so the working day has weak hashes instead. It
/// signs in only with tokens.
final class MagpieChatServer: ChatServer {
    private let setting: ChatSetting
    private let nodes: MagpieNodes
    private let users: [MagpieLink.User]
    private var names: MagpieDayLink.Names = .init(users: [], conversations: [])

    init(_ program: String, nodes count: Int, _ setting: ChatSetting) throws {
        self.setting = setting
        let weak = ["--password-hashing", "weak"]
        let nodes = try MagpieNodes(
            program, count: count, directory: setting.directory, port: setting.port,
            loop: setting.loop, launch: .init(options: setting.scene.kind == .day ? weak : []))
        self.nodes = nodes
        let (scene, clients, pools) = (setting.scene, nodes.clients, nodes.pools)
        do {
            if scene.kind == .direct || scene.kind == .day {
                let members =
                    scene.day?.members
                    ?? (0..<scene.people).flatMap { one in (0..<one).map { [$0, one] } }
                (users, names) = try setting.loop.wait {
                    try await Self.acquaint(scene.people, members, clients)
                }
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

    var processes: [ChildProcess] { nodes.processes }

    /// Registers people, and creates a conversation for each list of members.
    private static func acquaint(
        _ count: Int, _ members: [[Int]], _ clients: [APIClient]
    ) async throws -> ([MagpieLink.User], MagpieDayLink.Names) {
        let accounts = try await (0..<count).map(atOnce: 4) { person in
            try await clients[person % clients.count].register(named: "user\(person)")
        }
        let conversations = try await members.indices.map(atOnce: 32) { index in
            let (api, token) = (clients[index % clients.count], accounts[members[index][0]].token)
            let others = members[index].dropFirst().map { accounts[$0].user }
            if others.count > 1 { return try await api.createGroup(with: others, token: token) }
            let change = ChangeRequest.createDirect(peer: others[0])
            return try await api.send(
                ConversationCalls.createConversation(change, nil), token: token
            ).view.state.conversation
        }
        var own = [[ConversationID]](repeating: [], count: count)
        for (conversation, people) in zip(conversations, members) {
            for person in people { own[person].append(conversation) }
        }
        let names = MagpieDayLink.Names(
            users: accounts.map { "\($0.user)" }, conversations: conversations.map { "\($0)" })
        return (zip(accounts, own).map { .init(token: $0.token, conversations: $1) }, names)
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

    func makeLink(
        for client: DayClient, attempt: Int, on loop: any EventLoop,
        report: @escaping (LinkEvent) -> Void
    ) -> Link {
        let node = client.person % nodes.servers.count
        let link = MagpieDayLink(
            client, token: users[client.person].token, names: names, pool: nodes.pools[node],
            port: setting.port + node, report: report)
        link.connect(port: setting.port + node, on: loop)
        return link
    }

    func archived(last: UInt64) throws -> [UInt8] {
        var seen: Set<ConversationID> = []
        let readers = users.map { user in
            MagpieLink.User(
                token: user.token,
                conversations: user.conversations.filter { seen.insert($0).inserted })
        }
        return try nodes.readBack(readers, last: last, from: 0, text: setting.scene.text)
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
