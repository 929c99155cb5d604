package import ChatModel
internal import FoundationEssentials

/// End-to-end encryption: identities, key epochs and shared keys. The node checks their bytes, and
/// takes each call twice without harm.
package enum EncryptionCalls {
    /// With their key backups, newest first.
    package static let listOwnIdentities = Endpoint<Void, [OwnIdentity]>(
        .get, "/v1/me/identities", .user, id: "listOwnIdentities", takes: .nothing,
        gives: .ok(WireOwnIdentities.self) { identities, wire, _ in
            wire.identities = identities.map(WireOwnIdentity.init)
        } read: {
            $0.identities.map(\.model)
        })

    /// Gives the asker their next identity. The handler answers false for a repeat.
    package static let addIdentity = Endpoint<OwnIdentity, Bool>(
        .post, "/v1/me/identities", .user, id: "addIdentity",
        takes: InBody.message(
            WireOwnIdentity.self, read: { wire, _ in wire.model }, write: { $1 = .init($0) }),
        gives: .noContent(clientsRead: true)
    ).repeatable().auditedByOutcome { new, isNew in
        isNew == .success(false) ? nil : AuditLine("identity added", ["version": "\(new.version)"])
    }

    /// The newest identity of each user who has one.
    package static let listIdentities = Endpoint<[UserID], [UserIdentity]>(
        .get, "/v1/identities", .user, id: "listIdentities",
        takes: InQuery.users("users").required("users"),
        gives: .ok(WireUserIdentities.self) { identities, wire, _ in
            wire.identities = identities.map { one in
                var wire = WireUserIdentity()
                (wire.user, wire.identity) = (one.user.description, Data(one.identity))
                return wire
            }
        } read: { wire in
            try wire.identities.map {
                UserIdentity(
                    user: try FieldReader.identifier($0.user, "user"),
                    identity: [UInt8]($0.identity))
            }
        })

    /// The asker's key epochs above a number.
    package static let listKeyEpochs = Endpoint<(ConversationID, UInt64?), KeyEpochPage>(
        .get, "/v1/conversations/:conversation/key-epochs", .user, id: "listKeyEpochs",
        takes: .all(InPath.conversation, InQuery.number("after")),
        gives: .ok(WireKeyEpochs.self) { page, wire, _ in
            (wire.keyEpochs, wire.more) = (page.keyEpochs.map(WireKeyEpoch.init), page.hasMore)
        } read: {
            KeyEpochPage(keyEpochs: $0.keyEpochs.map(\.model), hasMore: $0.more)
        })

    /// The handler answers the number of the key epoch, or nil if it was the newest already.
    package static let beginKeyEpoch = Endpoint<(ConversationID, KeyEpoch), UInt32?>(
        .post, "/v1/conversations/:conversation/key-epochs", .user, id: "beginKeyEpoch",
        takes: .all(InPath.conversation, keyEpoch), gives: .noContent(clientsRead: nil)
    ).repeatable().auditedByOutcome { new, number in
        guard number == .success(1) else { return nil }
        return AuditLine("encryption turned on", ["conversation": "\(new.0)"])
    }

    /// Stores keys that the asker has wrapped for a member.
    package static let shareKeys = Endpoint<(ConversationID, SharedKeys), Void>(
        .post, "/v1/conversations/:conversation/shared-keys", .user, id: "shareKeys",
        takes: .all(InPath.conversation, sharedKeys), gives: .noContent
    ).repeatable().auditedByOutcome { given, outcome in
        guard case .success = outcome else { return nil }
        return AuditLine(
            "keys shared", ["conversation": "\(given.0)", "member": "\(given.1.user)"])
    }

    private static let keyEpoch: RequestCodec<KeyEpoch> = InBody.message(
        WireKeyEpoch.self, read: { wire, _ in wire.model }, write: { $1 = .init($0) })

    private static let sharedKeys = InBody.message(WireSharedKeys.self) { wire, _ in
        SharedKeys(
            user: try FieldReader.identifier(wire.user, "user"),
            keys: wire.keys.map { SharedKeys.Key(keyEpoch: $0.keyEpoch, key: [UInt8]($0.key)) })
    } write: { shared, wire in
        wire.user = shared.user.description
        wire.keys = shared.keys.map { one in
            var wire = WireSharedKey()
            (wire.keyEpoch, wire.key) = (one.keyEpoch, Data(one.key))
            return wire
        }
    }
}

extension WireOwnIdentity {
    fileprivate init(_ model: OwnIdentity) {
        self.init()
        (version, identity, backup) = (model.version, Data(model.identity), Data(model.backup))
    }

    fileprivate var model: OwnIdentity {
        OwnIdentity(version: version, identity: [UInt8](identity), backup: [UInt8](backup))
    }
}

extension WireKeyEpoch {
    fileprivate init(_ model: KeyEpoch) {
        self.init()
        (record, keys) = (Data(model.record), model.keys.map { Data($0) })
    }

    fileprivate var model: KeyEpoch {
        KeyEpoch(record: [UInt8](record), keys: keys.map { [UInt8]($0) })
    }
}
