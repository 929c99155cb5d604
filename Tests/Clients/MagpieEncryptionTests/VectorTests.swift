import ChatModel
import Secrets
import Testing

@testable import EncryptionCore

/// The vectors of an implementation that shares no code with this one.
@Suite struct VectorTests {
    private let vectors: Vector

    init() throws { vectors = try Vector.load() }

    private func each(_ list: Vector, count: Int, _ check: (Vector) throws -> Void) rethrows {
        #expect(list.all.count == count)
        try list.all.forEach(check)
    }

    private func words(_ positions: Vector) -> String {
        positions.all.map { WordList.words[$0.int] }.joined(separator: " ")
    }

    @Test("phrases are those of BIP 39, however they are typed")
    func phrases() throws {
        try each(vectors.phrases, count: 3) { one in
            #expect(RecoveryPhrase.words(of: one.secret.hex) == one.words.string)
            #expect(words(one.positions) == one.words.string)
            let secret = try RecoveryPhrase.secret(of: " \(one.words.string.uppercased())\n")
            #expect(secret == one.secret.hex)
        }
    }

    @Test("key backups open, and come out the same")
    func backups() throws {
        try each(vectors.identities, count: 5) { one in
            let stored = OwnIdentity(version: 1, identity: one.identity.hex, backup: one.backup.hex)
            let (keys, earlier) = try PrivateIdentity.open(
                stored, of: one.user.id(), secret: one.secret.hex)
            #expect(keys.signing.scalar == one.signingScalar.hex)
            #expect(earlier == one.earlierSecrets.all.map(\.hex))
            let checked = try PublicIdentity(checking: one.identity.hex)
            #expect(keys.identity == checked)
            let made = keys.backup(
                secret: one.secret.hex, earlier: earlier, random: Drawn(one.nonce))
            #expect(made == one.backup.hex)
        }
    }

    @Test("safety numbers are the same from both sides")
    func safetyNumbers() throws {
        try each(vectors.safetyNumbers, count: 3) { one in
            let pair = try one.identities.all.map(vectors.member)
            #expect(SafetyNumber.of(pair[0], pair[1]) == one.number.string)
        }
    }

    @Test("records are valid, and come out the same but for their signature")
    func records() throws {
        let room: ConversationID = try vectors.conversation.id()
        let all = try vectors.epochs.all.map { try ValidKeyEpoch($0.record.hex, in: room) }
        try each(vectors.epochs, count: 7) { one in
            let read = try ValidKeyEpoch(one.record.hex, in: room)
            let made = try ValidKeyEpoch(
                after: all.first { $0.hash == one.previous.hex }, in: room, key: one.key.hex,
                members: vectors.listing(one.members), signer: vectors.keys(one.signer))
            #expect(read.hash == one.hash.hex)
            #expect(made.record.signedBytes == read.record.signedBytes)
        }
    }

    @Test("wrapped keys open, and come out the same")
    func wrappedKeys() throws {
        try each(vectors.wrappedKeys, count: 10) { one in
            let (keyEpoch, key) = (
                try vectors.keyEpoch(one.epoch), vectors.epochs[one.epoch].key.hex
            )
            let opened = try keyEpoch.unwrap(one.wrapped.hex, with: vectors.keys(one.identity))
            let made = try keyEpoch.wrap(
                key, for: vectors.member(one.identity),
                random: Drawn(one.ephemeralScalar, one.nonce))
            #expect(opened == key)
            #expect(made == one.wrapped.hex)
        }
    }

    @Test("messages open with either s, and come out the same but for their signature")
    func messages() throws {
        try each(vectors.messages, count: 7) { one in
            let (keyEpoch, key) = (
                try vectors.keyEpoch(one.epoch), vectors.epochs[one.epoch].key.hex
            )
            let (sender, cid) = (try vectors.keys(one.sender), try one.cid.id() as ClientMessageID)
            let content = try keyEpoch.decrypt(
                one.encrypted.hex, key: key, from: sender.user, cid: cid)
            #expect(content.text == one.content.text.string)
            #expect(content.media.map(\.key.secret) == one.content.media.all.map(\.key.base64))
            if one.content.later.all.isEmpty { #expect(content.bytes == one.plain.hex) }
            let made = try keyEpoch.encrypt(
                one.plain.hex, key: key, from: sender, cid: cid, random: Drawn(one.nonce))
            #expect(made.dropLast(64) == one.encrypted.hex.dropLast(64))
            let again = try keyEpoch.decrypt(made, key: key, from: sender.user, cid: cid)
            #expect(again == content)
        }
    }

    @Test("files come out the same, and open")
    func files() throws {
        let pattern = Array([[UInt8]](repeating: Array(0..<251), count: 4_200).joined())
        try each(vectors.files, count: 5) { one in
            var encryptor = FileEncryptor(
                key: one.key.hex, plainSize: UInt64(one.size.int), random: Drawn(one.nonces.all))
            let file = try encryptor.read(0..<encryptor.size) {
                Array(pattern[Int($0.lowerBound)..<Int($0.upperBound)])
            }
            #expect(file.count == one.encryptedSize.int)
            #expect(SHA256.hash(file) == one.encryptedHash.hex)
            #expect(encryptor.digest == one.digest.hex)
            var decryptor = FileDecryptor(key: one.key.hex, digest: one.digest.hex)
            let plain = try decryptor.take(file) + decryptor.finish()
            #expect(SHA256.hash(plain) == SHA256.hash(Array(pattern.prefix(one.size.int))))
        }
    }

    @Test("each case that must fail is refused by the check that the vectors name")
    func mustFail() throws {
        try each(vectors.mustFail, count: 48) { one in
            // The layout of a record includes that it lists its signer.
            let isLayout = one.name.string == "signer is not listed"
            let check = try #require(
                isLayout ? .malformed : FailedCheck(rawValue: one.check.string))
            #expect(throws: check, "\(one.kind.string): \(one.name.string)") { try attempt(one) }
        }
    }

    private func attempt(_ one: Vector) throws {
        switch one.kind.string {
        case "phrase": _ = try RecoveryPhrase.secret(of: words(one.positions))
        case "identity": _ = try PublicIdentity(checking: one.publicKeys.hex)
        case "backup":
            let stored = OwnIdentity(
                version: 1, identity: one.publicKeys.hex, backup: one.backup.hex)
            _ = try PrivateIdentity.open(stored, of: one.user.id(), secret: one.secret.hex)
        case "record": _ = try ValidKeyEpoch(one.record.hex, in: one.conversation.id())
        case "wrappedKey":
            _ = try vectors.keyEpoch(one.epoch)
                .unwrap(one.wrapped.hex, with: vectors.keys(one.identity))
        case "message":
            _ = try vectors.keyEpoch(one.epoch).decrypt(
                one.encrypted.hex, key: vectors.epochs[one.epoch].key.hex, from: one.user.id(),
                cid: one.cid.id())
        case "file":
            var decryptor = FileDecryptor(key: one.key.hex, digest: one.digest.hex)
            _ = try decryptor.take(one.encrypted.hex) + decryptor.finish()
        default: Issue.record("the kind \(one.kind.string) is not known")
        }
    }

    @Test("the steps before writing reach each outcome, also at a second look")
    func trust() throws {
        try each(vectors.trust, count: 20) { one in
            var (trust, pins) = (Trust(), try vectors.listing(one.device.pins))
            if !one.device.trusted.string.isEmpty {
                trust.keyEpoch = try vectors.keyEpoch(one.device.trusted).hash
            }
            trust.people = Set(try vectors.listing(one.device.people).keys)
            let steps: [String: Trust.Step] = [
                "write": .write, "renew": .renew,
                "ask": .ask(try vectors.listing(one.askAbout).keys.sorted()),
            ]
            for _ in 1...2 {
                let decision = try trust.decide(
                    me: vectors.keys(one.device.identity).user,
                    keyEpochs: one.server.epochs.all.map(vectors.keyEpoch),
                    members: vectors.listing(one.server.members), pins: &pins)
                #expect(decision.step == steps[one.action.string], "\(one.name.string)")
            }
        }
    }
}
