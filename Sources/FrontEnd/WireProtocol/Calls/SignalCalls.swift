package import ChatModel
internal import FoundationEssentials

/// What the browsers in a call ask of the server. None of it is stored.
package enum SignalCalls {
    /// What to pass on, and to whom.
    package struct Signal: Sendable {
        /// Nil for all members, or with `isForSelf` for the sender's own devices.
        package let to: CallPeer?
        package let isForSelf: Bool
        package let data: [UInt8]
    }

    /// The way into a node's relay.
    package struct Relay: Sendable {
        package let username: String
        package let credential: String
        package let expiresMs: Milliseconds
        /// A base URL; empty for the address in use.
        package let node: String
        /// Nil for the port of that URL.
        package let port: Int?

        package init(
            username: String, credential: String, expiresMs: Milliseconds, node: String, port: Int?
        ) {
            (self.username, self.credential, self.expiresMs) = (username, credential, expiresMs)
            (self.node, self.port) = (node, port)
        }
    }

    /// A participant with more peers to check is refused.
    private static let peersMax = 8

    package static let sendSignal = Endpoint<(ConversationID, EntrySequence, Signal), Void>(
        .post, "/v1/conversations/:conversation/entries/:seq/call/signals", .user,
        id: "sendCallSignal", takes: .all(InPath.conversation, InPath.seq, signal),
        gives: .noContent)

    package static let takeSeat = Endpoint<
        (ConversationID, EntrySequence, [CallPeer]),
        (peers: [CallPeer], isRelayOnly: Bool, relay: Relay)
    >(
        .post, "/v1/conversations/:conversation/entries/:seq/call/seat", .user,
        id: "takeCallSeat", takes: .all(InPath.conversation, InPath.seq, peers),
        gives: .ok(WireCallSeat.self) { seat, wire, _ in
            wire.peers = seat.peers.map(WireCallPeer.init)
            (wire.isRelayOnly, wire.relay) = (seat.isRelayOnly, WireCallRelay(seat.relay))
        })

    package static let testCall = Endpoint<Void, Relay>(
        .post, "/admin/test-call", .operators, id: "testCall", takes: .nothing,
        gives: .ok(WireCallRelay.self) { relay, wire, _ in wire = WireCallRelay(relay) }
    ).audited("test a call")

    private static let signal: RequestCodec<Signal> = InBody.message(WireSignalRequest.self) {
        wire, _ in
        if wire.hasTo, wire.toSelf { throw ServiceError.invalid("toSelf", "it excludes to") }
        let most = wire.hasTo ? CallSignal.bytesMax : CallSignal.broadcastBytesMax
        guard wire.data.count <= most else {
            throw ServiceError(.tooLarge, field: "data", "longer than \(most) bytes")
        }
        return Signal(
            to: wire.hasTo ? try wire.to.peer("to") : nil, isForSelf: wire.toSelf,
            data: [UInt8](wire.data))
    }

    private static let peers: RequestCodec<[CallPeer]> = InBody.message(
        WireCallSeatRequest.self, ifEmpty: .optional
    ) { wire, _ in
        guard wire.peers.count <= peersMax else {
            throw ServiceError.invalid("peers", "more than \(peersMax)")
        }
        return try wire.peers.enumerated().map { try $1.peer("peers[\($0)]") }
    }
}

extension WireCallPeer {
    fileprivate init(_ peer: CallPeer) {
        self.init()
        (user, device) = (peer.user.description, peer.device.description)
    }

    fileprivate func peer(_ field: String) throws(ServiceError) -> CallPeer {
        CallPeer(
            user: try FieldReader.identifier(user, field + ".user"),
            device: try FieldReader.identifier(device, field + ".device"))
    }
}

extension WireCallRelay {
    fileprivate init(_ relay: SignalCalls.Relay) {
        self.init()
        (username, credential, expiresMs) = (relay.username, relay.credential, relay.expiresMs)
        (node, port) = (relay.node, UInt32(clamping: relay.port ?? 0))
    }
}

extension WireSignal {
    init(_ signal: CallSignal) {
        self.init()
        (conversation, seq) = (signal.conversation.description, signal.seq)
        (user, device) = (signal.from.user.description, signal.from.device.description)
        (toDevice, data) = (signal.toDevice?.description ?? "", Data(signal.data))
    }

    func signal() throws(ServiceError) -> CallSignal {
        CallSignal(
            conversation: try FieldReader.identifier(conversation, "signal.conversation"), seq: seq,
            from: CallPeer(
                user: try FieldReader.identifier(user, "signal.user"),
                device: try FieldReader.identifier(device, "signal.device")),
            toDevice: toDevice.isEmpty
                ? nil : try FieldReader.identifier(toDevice, "signal.toDevice"),
            data: [UInt8](data))
    }
}
