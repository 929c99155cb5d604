package import ChatModel
internal import FoundationEssentials

/// The calls about identities and key epochs: the server's side. The node checks their bytes.
extension HTTPBodyDecoder {
    /// The body of `POST /v1/me/identities`.
    package static func identity(
        _ bytes: [UInt8], _ encoding: WireEncoding
    ) throws(ServiceError) -> OwnIdentity {
        try FieldReader.parse(WireOwnIdentity.self, bytes, encoding, what: "body").model
    }

    /// The body of `POST /v1/conversations/{id}/key-epochs`.
    package static func keyEpoch(
        _ bytes: [UInt8], _ encoding: WireEncoding
    ) throws(ServiceError) -> KeyEpoch {
        try FieldReader.parse(WireKeyEpoch.self, bytes, encoding, what: "body").model
    }

    /// The body of `POST /v1/conversations/{id}/shared-keys`.
    package static func sharedKeys(
        _ bytes: [UInt8], _ encoding: WireEncoding
    ) throws(ServiceError) -> SharedKeys {
        let wire = try FieldReader.parse(WireSharedKeys.self, bytes, encoding, what: "body")
        return SharedKeys(
            user: try FieldReader.identifier(wire.user, "user"),
            keys: wire.keys.map { SharedKeys.Key(keyEpoch: $0.keyEpoch, key: [UInt8]($0.key)) })
    }
}

extension HTTPAnswerEncoder {
    /// `GET /v1/me/identities`.
    package func ownIdentities(_ identities: [OwnIdentity]) -> [UInt8] {
        var wire = WireOwnIdentities()
        wire.identities = identities.map { WireOwnIdentity($0) }
        return encode(wire)
    }

    /// `GET /v1/identities`.
    package func identities(_ identities: [UserIdentity]) -> [UInt8] {
        var wire = WireUserIdentities()
        wire.identities = identities.map { one in
            var wire = WireUserIdentity()
            (wire.user, wire.identity) = (one.user.description, Data(one.identity))
            return wire
        }
        return encode(wire)
    }

    /// `GET /v1/conversations/{id}/key-epochs`.
    package func keyEpochs(_ page: KeyEpochPage) -> [UInt8] {
        var wire = WireKeyEpochs()
        (wire.keyEpochs, wire.more) = (page.keyEpochs.map { WireKeyEpoch($0) }, page.hasMore)
        return encode(wire)
    }
}

/// The same calls: the client's side.
extension HTTPBodyEncoder {
    /// `POST /v1/me/identities`.
    package static func identity(_ identity: OwnIdentity, _ encoding: WireEncoding) -> [UInt8] {
        WireCodec.encode(WireOwnIdentity(identity), encoding)
    }

    /// `POST /v1/conversations/{id}/key-epochs`.
    package static func keyEpoch(_ keyEpoch: KeyEpoch, _ encoding: WireEncoding) -> [UInt8] {
        WireCodec.encode(WireKeyEpoch(keyEpoch), encoding)
    }

    /// `POST /v1/conversations/{id}/shared-keys`.
    package static func sharedKeys(_ shared: SharedKeys, _ encoding: WireEncoding) -> [UInt8] {
        var wire = WireSharedKeys()
        wire.user = shared.user.description
        wire.keys = shared.keys.map { one in
            var wire = WireSharedKey()
            (wire.keyEpoch, wire.key) = (one.keyEpoch, Data(one.key))
            return wire
        }
        return WireCodec.encode(wire, encoding)
    }
}

extension HTTPAnswerDecoder {
    /// `GET /v1/me/identities`.
    package static func ownIdentities(
        _ bytes: [UInt8], _ encoding: WireEncoding
    ) throws(ServiceError) -> [OwnIdentity] {
        try FieldReader.parse(WireOwnIdentities.self, bytes, encoding, what: "answer")
            .identities.map(\.model)
    }

    /// `GET /v1/identities`.
    package static func identities(
        _ bytes: [UInt8], _ encoding: WireEncoding
    ) throws(ServiceError) -> [UserIdentity] {
        let wire = try FieldReader.parse(WireUserIdentities.self, bytes, encoding, what: "answer")
        return try wire.identities.map { one throws(ServiceError) in
            UserIdentity(
                user: try FieldReader.identifier(one.user, "user"), identity: [UInt8](one.identity))
        }
    }

    /// `GET /v1/conversations/{id}/key-epochs`.
    package static func keyEpochs(
        _ bytes: [UInt8], _ encoding: WireEncoding
    ) throws(ServiceError) -> KeyEpochPage {
        let wire = try FieldReader.parse(WireKeyEpochs.self, bytes, encoding, what: "answer")
        return KeyEpochPage(keyEpochs: wire.keyEpochs.map(\.model), hasMore: wire.more)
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
