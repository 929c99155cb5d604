internal import ChatModel
internal import EncryptionCore

/// Asks the server for identities, and remembers each that it offers.
///
/// One call runs at a time. Otherwise a late answer could make old keys pass for the newest.
final class IdentityWatch: Sendable {
    private let memory: Memory
    private let server: any KeyServer
    private let turns: Turns<UserID> = Turns()

    init(_ memory: Memory, _ server: any KeyServer) {
        self.memory = memory
        self.server = server
    }

    /// The account's identities, newest first.
    func own() async throws -> [OwnIdentity] {
        try await noting {
            let all = Array(try await server.ownIdentities().prefix(OwnIdentity.keptMax))
            guard let newest = all.first else { return all }
            memory.changeSeen(of: memory.user) {
                $0.note(newest.identity, after: all.map(\.identity))
            }
            return all
        }
    }

    /// The server's word on the identities of these users. Throws if one has none. Other identities
    /// that `keyEpochs` list for them count as replaced.
    func identities(
        of users: [UserID], after keyEpochs: [ValidKeyEpoch] = []
    ) async throws -> [UserID: PublicIdentity] {
        try await noting {
            let given = try await server.identities(of: users)
            var identities: [UserID: PublicIdentity] = [:]
            for user in users {
                guard let bytes = given.first(where: { $0.user == user })?.identity else {
                    continue
                }
                // Checking points takes time, and wrapping a key checks the point again.
                let pin = memory.read { $0.pins[user] }
                guard
                    let identity = pin?.bytes == bytes ? pin : try? PublicIdentity(checking: bytes)
                else {
                    throw ServiceError(.conflict, "the identity of the user \(user) is not valid")
                }
                identities[user] = identity
                let earlier = [pin] + keyEpochs.reversed().map { $0.record.identity(of: user) }
                memory.changeSeen(of: user) {
                    $0.note(bytes, after: earlier.compactMap { $0?.bytes })
                }
            }
            if let user = users.first(where: { identities[$0] == nil }) {
                throw ServiceError(.conflict, "the user \(user) has not set up encryption")
            }
            return identities
        }
    }

    private func noting<Value>(_ work: () async throws -> Value) async throws -> Value {
        let value = try await turns.take(memory.user, work)
        // A full disk must not hide messages. The next write fails until the memory is saved.
        try? await memory.save()
        return value
    }
}
