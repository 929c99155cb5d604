import ChatNode
import Logging
import NIOCore
import NodeCore

/// Keeps what a node has made from the cluster's key, or under it, as new as that key: its
/// certificate for clients, and its keys for peers.
struct KeyFollower: Sendable {
    let node: ChatNode
    let certificate: TLSCertificates?
    let nodeKeys: NodeKeyKeeper?
    let group: any EventLoopGroup
    let logger: Logger

    /// What the account at the certificate authority is made from.
    var accountSeed: [UInt8] { node.secrets.secret(for: "certificates") }

    /// Until the task is cancelled.
    func run() async {
        let (changes, changed) = AsyncStream<Void>.makeStream(bufferingPolicy: .bufferingNewest(1))
        node.secrets.whenChanged { changed.yield() }
        changed.yield()
        var running: Task<Void, Never>?
        for await _ in changes {
            running?.cancel()
            await running?.value
            running = Task { await follow(generation: node.secrets.generation) }
        }
        running?.cancel()
    }

    private func follow(generation: UInt64) async {
        async let renewed: Void? = nodeKeys?.renew(
            for: generation, node.admissions, node.reports, on: group, logger: logger)
        await certificate?.keep(accountSeed: accountSeed, generation: generation, on: group)
        await renewed
    }
}
