import Bytes
import ChatEngine
import ChatModel
import NodeCore
import NodeFeatures
import Replication
import Routing
import Session
import WireProtocol

/// Decides who may signal in a call and use its relay.
///
/// Participants ask every few seconds, and a call should outlast an election. So this node's rows
/// are enough to allow a seat. Only a refusal waits for fresh ones.
final class VoiceCallSeats: Feature, VoiceCallPort {
    private let shards: Shards
    private let signals: VoiceCallSignals
    private let secrets: ClusterSecrets
    private let quotas: Quotas
    private let names: Names
    private let node: NodeNumber
    private let isOffered: Bool
    private let port: Int?

    init(
        shards: Shards, signals: VoiceCallSignals, secrets: ClusterSecrets, quotas: Quotas,
        names: Names, node: NodeNumber, isOffered: Bool, port: Int?
    ) {
        (self.shards, self.signals, self.secrets, self.quotas) = (shards, signals, secrets, quotas)
        (self.names, self.node, self.isOffered, self.port) = (names, node, isOffered, port)
    }

    func addRoutes(to routes: inout FeatureRoutes) {
        guard isOffered else {
            return routes.table.refuse(
                [
                    SignalCalls.sendSignal.operation, SignalCalls.takeSeat.operation,
                    SignalCalls.testCall.operation,
                ], with: .callsAreOff)
        }
        routes.table.on(SignalCalls.sendSignal) { [self] call, answer in
            let (id, seq, signal) = call.input
            send(signal, from: CallSeat(id, seq, call.identity), answer: answer)
        }
        routes.table.on(SignalCalls.takeSeat) { [self] call, answer in
            let (id, seq, peers) = call.input
            take(CallSeat(id, seq, call.identity), beside: peers, answer: answer)
        }
        routes.table.on(SignalCalls.testCall) { [self] call, answer in
            let seat = CallSeat(
                testOf: call.asker?.user ?? .server, device: call.asker?.device ?? Identity.noDevice
            )
            shards.later { [self] in answer(.success(relay(for: seat))) }
        }
    }

    private func send(
        _ request: SignalCalls.Signal, from seat: CallSeat, answer: @escaping Answer<Void>
    ) {
        let (id, user) = (seat.conversation, seat.user)
        let addressee = request.isForSelf ? user : request.to?.user
        // What goes to all members costs as much as 10 KiB for one.
        let cost = addressee == nil ? 10 : 1 + request.data.count / 1_024
        if let refusal = quotas.signalRefusal(user, cost: cost) {
            return shards.refuse(answer, refusal)
        }
        let signal = CallSignal(
            conversation: id, seq: seat.seq, from: seat.peer, toDevice: request.to?.device,
            data: request.data)
        let found: Answer<[UserID]?> = unlessRefused(answer) { [signals] hearers in
            signals.send(signal, to: hearers)
            answer(.success(()))
        }
        check([seat], for: .user(user), found) { [names] queries in
            try Self.require(seat, queries)
            let users =
                try addressee.map { [$0] } ?? queries.smallAudience(of: id, asker: user)?.members
            return try users.map {
                try queries.callSeats.hearers(of: user, in: id, among: $0, names)
            }
        }
    }

    private func take(
        _ seat: CallSeat, beside peers: [CallPeer],
        answer: @escaping Answer<(peers: [CallPeer], isRelayOnly: Bool, relay: SignalCalls.Relay)>
    ) {
        if let refusal = quotas.signalRefusal(seat.user, cost: 1) {
            return shards.refuse(answer, refusal)
        }
        let (id, seq) = (seat.conversation, seat.seq)
        let seats = peers.map {
            CallSeat(conversation: id, seq: seq, user: $0.user, device: $0.device)
        }
        let found: Answer<([CallPeer], Bool)> = unlessRefused(answer) { [self] in
            answer(.success(($0.0, $0.1, relay(for: seat))))
        }
        check(seats + [seat], for: .user(seat.user), found, allowsAll: { $0.0 == peers }) {
            [names] queries in
            try Self.require(seat, queries)
            let staying = try peers.filter {
                try queries.callSeats.objection(to: $0, in: id, seq) == nil
                    && !queries.callSeats.isBlock(between: seat.user, $0.user, names)
            }
            return (staying, try queries.callSeats.isRelayOnly(id))
        }
    }

    private func relay(for seat: CallSeat) -> SignalCalls.Relay {
        let expiresMs = shards.wallMs + CallSeat.credentialLifeMs
        let username = seat.username(expiresMs: expiresMs)
        return SignalCalls.Relay(
            username: username, credential: password(for: username), expiresMs: expiresMs,
            node: signals.relay(of: seat.conversation, seat.seq).url, port: port)
    }

    // MARK: For the relay

    func password(for username: String) -> String {
        Hex.encode(secrets.secret(for: "call \(username)").prefix(16))
    }

    func otherNode(of seat: CallSeat) -> String? {
        let relay = signals.relay(of: seat.conversation, seat.seq)
        return relay.node == node ? nil : relay.url
    }

    func allowed(among seats: [CallSeat], answer: @escaping Answer<Set<CallSeat>>) {
        @Sendable func refused(_ seats: [CallSeat], _ queries: Queries) throws -> [CallSeat] {
            try queries.collect(seats) { try Self.isAllowed($0, queries) ? nil : $0 }.values
        }
        // Only the shards of doubtful seats are asked, so that an election elsewhere delays none.
        let doubted: Answer<[CallSeat]> = unlessRefused(answer) { [shards] doubtful in
            if doubtful.isEmpty { return answer(.success(Set(seats))) }
            shards.readAdmitted(Self.freshness(doubtful), for: .node, answer) {
                Set(seats).subtracting(try refused(doubtful, $0))
            }
        }
        shards.readAdmitted(.any, for: .node, doubted) { try refused(seats, $0) }
    }

    // MARK: Checking

    /// Answers what `body` finds in the rows as they are, unless it refuses anything. Then it runs
    /// again on fresh rows, and if those cannot be had, the answer is `unavailable`.
    private func check<Value: Sendable>(
        _ seats: [CallSeat], for asker: Asker, _ answer: @escaping Answer<Value>,
        allowsAll: @escaping @Sendable (Value) -> Bool = { _ in true },
        _ body: @escaping @Sendable (Queries) throws -> Value
    ) {
        let first: Answer<Value> = { [shards] result in
            if case .success(let value) = result, allowsAll(value) { return answer(result) }
            let second: Answer<Value> = {
                answer($0.mapError { $0.code == .noQuorum ? .shardIsDown : $0 })
            }
            shards.readAdmitted(Self.freshness(seats), for: asker, second, body)
        }
        shards.readAdmitted(.any, for: asker, first, body)
    }

    private static func freshness(_ seats: [CallSeat]) -> Freshness {
        .of(seats.flatMap { [$0.conversation.slot, $0.user.slot] })
    }

    private static func require(_ seat: CallSeat, _ queries: Queries) throws {
        let seats = queries.callSeats
        if let objection = try seats.objection(to: seat.peer, in: seat.conversation, seat.seq) {
            throw objection
        }
    }

    private static func isAllowed(_ seat: CallSeat, _ queries: Queries) throws -> Bool {
        let seats = queries.callSeats
        guard seat.isTest else {
            return try seats.objection(to: seat.peer, in: seat.conversation, seat.seq) == nil
        }
        // The operator's token belongs to no account.
        if seat.user == .server { return true }
        return try seats.objection(to: seat.peer) == nil && queries.account(seat.user).isOperator
    }
}

extension CallSeat {
    fileprivate init(_ id: ConversationID, _ seq: EntrySequence, _ identity: Identity) {
        self.init(conversation: id, seq: seq, user: identity.user, device: identity.device)
    }

    fileprivate var peer: CallPeer { CallPeer(user: user, device: device) }
}
