import Bytes
import ChatModel

// The fields of the rows about shards and the cluster.

extension PlacementPolicy.Survival: NamedCase {}

extension StampRow: FieldRecord {
    var fields: Fields {
        [
            "atMs": ms.asTime, "level": Int(level.rawValue), "innerMs": innerMs.asTime,
            "turn": turn, "falls": falls,
        ]
    }
}

extension ClusterKey: FieldRecord {
    var fields: Fields {
        [
            "number": number, "key": bytes.asSecret, "generation": sessions?.number,
            "sessionKey": sessions?.bytes.asSecret,
        ]
    }
}

extension NodeSettingsRow: FieldRecord {
    var fields: Fields { ["nodes": nodes] }
}

extension NodeSettings: FieldRecord {
    var fields: Fields {
        let lines = values.map { "\($0)=\($1.joined(separator: ","))" }.sorted()
        return ["node": node, "settings": lines.joined(separator: " ").asText]
    }
}

extension ClusterMap: FieldRecord {
    var fields: Fields {
        ["epoch": epoch, "nodes": nodes, "layout": layout, "invitations": invitations]
    }
}

extension NodeInvitation: FieldRecord {
    var fields: Fields {
        [
            "id": name.asWord, "issuer": issuer, "expiresAtMs": expiresAtMs.asTime,
            "replaces": replaces, "usedBy": usedBy,
        ]
    }
}

extension ClusterMap.Node: FieldRecord {
    var fields: Fields {
        [
            "number": number, "peerAddress": peerAddress.asWord, "url": url.asWord,
            "isLeaving": isLeaving, "region": site.region.asWord, "zone": site.zone.asWord,
            "isStandby": site.isStandby, "fingerprint": Hex.encode(fingerprint).asWord,
            "isJoining": isJoining,
        ]
    }
}

extension ShardLayout: FieldRecord {
    var fields: Fields {
        ["policy": policy, "voters": voters, "leaders": leaders, "sets": sets]
    }
}

extension ShardLayout.Leader: FieldRecord {
    var fields: Fields {
        ["node": node, "isPinned": isPinned]
    }
}

extension PlacementPolicy: FieldRecord {
    var fields: Fields {
        [
            "survive": survive, "leaderRegion": leaderRegion.asWord, "roundTripMs": roundTripMs,
            "gainPercent": gainPercent, "sustainMs": sustainMs, "cooldownMs": cooldownMs,
            "warmupMs": warmupMs, "isPaused": isPaused, "shardBytes": shardBytes,
            "spreadsFiles": spreadsFiles, "hasLearners": hasLearners,
            "moveBytesPerSecond": moveBytesPerSecond, "replaceAfterMs": replaceAfterMs,
            "busyPercent": busyPercent,
        ]
    }
}

extension ReplicaSet: FieldRecord {
    var fields: Fields {
        [
            "shard": shard, "firstSlot": firstSlot, "voters": voters, "movesFrom": move?.source,
            "movesTo": move?.target, "relieved": relieved,
        ]
    }
}

extension Slot: FieldRecord {
    var fields: Fields {
        ["number": rawValue, "isOfAccounts": kind == .accounts]
    }
}

extension SplitsRow: FieldRecord {
    var fields: Fields {
        // The cursor is the key of a row, which may contain a name or an invitation's code.
        return ["splits": splits, "isMovingRows": cursor != nil, "cursor": cursor?.asSecret]
    }
}

extension Split: FieldRecord {
    var fields: Fields {
        [
            "parent": parent, "child": child, "slot": slot, "isByKind": isByKind,
            "isFinished": isFinished, "turn": turn,
        ]
    }
}

extension PushCursor: FieldRecord {
    var fields: Fields {
        ["index": index, "atMs": ms.asTime]
    }
}

extension MentionCursor: FieldRecord {
    var fields: Fields {
        switch self {
        case .start: ["place": "start".asWord]
        case .within(let id, let seq):
            ["place": "within".asWord, "conversation": id, "afterSeq": seq]
        case .behind(let id): ["place": "behind".asWord, "conversation": id]
        case .end: ["place": "end".asWord]
        }
    }
}

extension RetentionPolicy: FieldRecord {
    var fields: Fields {
        ["standard": standard, "maximum": maximum]
    }
}

extension RetentionDelay: FieldRecord {
    var fields: Fields {
        ["meanwhile": meanwhile, "untilMs": untilMs.asTime]
    }
}
