import ChatModel

// The fields of the rows about accounts.

extension Account.Status: NamedCase {}
extension Circle: NamedCase {}

extension ProfileRow: FieldRecord {
    var fields: Fields {
        [
            "name": name.asText, "displayName": displayName.asText, "avatar": avatar.asBlob,
            "isLastSeenVisible": isLastSeenVisible, "changedMs": changedMs?.asTime,
        ]
    }
}

extension DeviceRow: FieldRecord {
    var fields: Fields {
        [
            "name": name.asText, "createdAtMs": createdAtMs.asTime, "usedAtMs": usedAtMs?.asTime,
            "needsSecret": needsSecret ? true : nil,
            "secrets": secretHashes.isEmpty ? nil : secretHashes.count,
        ]
    }
}

extension Account: FieldRecord {
    var fields: Fields {
        kind.fields.adding([
            "status": status, "isOperator": isOperator, "writers": writers, "adders": adders,
            "admissions": admissions, "choreDueMs": choreDueMs?.asTime,
            "encryption": wasOfferedEncryption ? "offered".asWord : nil,
            "restriction": restriction == .undecided ? nil : "\(restriction)".asWord,
            "wasOperator": wasOperator ? true : nil, "sparesPrograms": sparesPrograms ? true : nil,
        ])
    }
}

extension Account.Kind: FieldRecord {
    var fields: Fields {
        switch self {
        case .password: ["kind": "password".asWord]
        case .guest(let group, let ms):
            ["kind": "guest".asWord, "conversation": group, "untilMs": ms.asTime]
        case .provider(let subject): ["kind": "provider".asWord, "subject": subject]
        case .bot: ["kind": "bot".asWord]
        case .webhook(let origin):
            [
                "kind": "webhook".asWord, "conversation": origin.group, "maker": origin.maker,
                "atMs": origin.atMs.asTime,
            ]
        }
    }
}

extension Admission: FieldRecord {
    var fields: Fields {
        switch ground {
        case .openGroup: ["conversation": conversation, "ground": "openGroup".asWord]
        case .invitation(let maker):
            ["conversation": conversation, "ground": "invitation".asWord, "maker": maker]
        }
    }
}

extension Grant: FieldRecord {
    var fields: Fields {
        ["token": token.asSecret, "dueMs": dueMs.asTime]
    }
}

extension SubscriptionsRow: FieldRecord {
    var fields: Fields {
        let subscriptions = byDevice.sorted { $0.key < $1.key }.map {
            $0.value.fields.adding(["device": $0.key])
        }
        return ["subscriptions": subscriptions]
    }
}

extension PushSubscription: FieldRecord {
    var fields: Fields {
        [
            "endpoint": endpoint.asSecret, "publicKey": publicKey.asSecret,
            "secret": secret.asSecret, "page": page.asText, "expiresAtMs": expiresAtMs?.asTime,
            "wantsOnlyMentions": wantsOnlyMentions, "keyNumber": keyNumber,
        ]
    }
}

extension IdentitiesRow: FieldRecord {
    var fields: Fields {
        ["identities": items]
    }
}

extension IdentitiesRow.Item: FieldRecord {
    var fields: Fields {
        [
            "version": identity.version, "publicKeyStart": Array(identity.identity.prefix(8)).asHex,
            "backup": identity.backup.asSecret, "addedAtMs": addedAtMs.asTime,
        ]
    }
}

extension SecondFactorRow: FieldRecord {
    var fields: Fields {
        [
            "isOn": isOn, "secretNumber": secretNumber, "secret": secret.asSecret,
            "spareCodes": spareHashes.count, "usedSteps": usedSteps,
            "failures": wrong.count, "failedAtMs": wrong.lastMs.asTime,
            "failuresToTurnOff": wrongToTurnOff.count > 0 ? wrongToTurnOff.count : nil,
        ]
    }
}

extension BotSettings: FieldRecord {
    var fields: Fields {
        [
            "eventsURL": eventsURL?.asSecret, "commands": commands.map(\.asText), "socket": socket,
            "knowsThreads": knowsThreads, "tokenSeenBy": tokenSeenBy, "urlChosenBy": urlChosenBy,
        ]
    }
}

extension FeedRow: FieldRecord {
    var fields: Fields {
        [
            "position": position, "head": head, "m": m, "change": change, "leftSeq": leftSeq,
            "isLarge": isLarge, "turn": turn,
        ]
    }
}

extension RelationRow: FieldRecord {
    var fields: Fields {
        ["sides": [own, other]]
    }
}

extension RelationRow.Side: FieldRecord {
    var fields: Fields {
        ["user": user, "wantsFriend": wantsFriend, "blocks": blocks, "writers": writers]
    }
}

extension Invitation: FieldRecord {
    var fields: Fields {
        [
            "maker": maker, "keyNumber": key, "conversation": terms.conversation,
            "uses": terms.uses, "used": used, "expiresMs": terms.expiresMs.asTime,
            "guestUntilMs": terms.guestUntilMs?.asTime, "isFirstAccount": terms.isFirstAccount,
            "account": terms.account, "seenBy": seenBy.isEmpty ? nil : seenBy,
        ]
    }
}

extension Report: FieldRecord {
    var fields: Fields {
        [
            "reporter": reporter, "user": user, "reason": reason.asText,
            "conversation": conversation, "seq": seq, "copy": self.copy,
        ]
    }
}

extension Report.Copy: FieldRecord {
    var fields: Fields {
        ["text": text.asText, "isQuoted": isQuoted, "endMs": endMs.asTime]
    }
}
