package import Bytes
import ChatModel

// The fields of the rows about shards and the cluster.

extension StampRow: FieldRecord {
    package var fields: RowFields {
        [
            "atMs": ms.asTime, "level": Int(level.rawValue), "innerMs": innerMs.asTime,
            "turn": turn, "falls": falls,
        ]
    }
}

extension NodeSettings: FieldRecord {
    package var fields: RowFields {
        let lines = values.map { "\($0)=\($1.joined(separator: ","))" }.sorted()
        return ["node": node, "settings": lines.joined(separator: " ").asText]
    }
}

extension ClusterMap: FieldRecord {
    package var fields: RowFields {
        ["epoch": epoch, "nodes": nodes, "layout": layout, "invitations": invitations]
    }
}

extension ClusterMap.Node: FieldRecord {
    package var fields: RowFields {
        let place: RowFields = [
            "number": number, "peerAddress": peerAddress.asWord, "url": url.asWord,
            "isLeaving": isLeaving,
        ]
        return place.adding(site.fields).adding([
            "fingerprint": fingerprint.asHex, "isJoining": isJoining,
        ])
    }
}

extension ShardLayout: FieldRecord {
    package var fields: RowFields {
        ["policy": policy, "voters": voters, "leaders": leaders, "sets": sets]
    }
}

extension ShardLayout.Leader: FieldRecord {
    package var fields: RowFields {
        ["node": node, "isPinned": isPinned]
    }
}

extension ReplicaSet: FieldRecord {
    package var fields: RowFields {
        [
            "shard": shard, "firstSlot": firstSlot, "voters": voters, "movesFrom": move?.source,
            "movesTo": move?.target, "relieved": relieved,
        ]
    }
}

extension Slot: FieldRecord {
    package var fields: RowFields {
        ["number": rawValue, "isOfAccounts": kind == .accounts]
    }
}

extension Split: FieldRecord {
    package var fields: RowFields {
        [
            "parent": parent, "child": child, "slot": slot, "isByKind": isByKind,
            "isFinished": isFinished, "turn": turn,
        ]
    }
}

extension MentionCursor: FieldRecord {
    package var fields: RowFields {
        switch self {
        case .start: ["place": "start".asWord]
        case .within(let id, let seq):
            ["place": "within".asWord, "conversation": id, "afterSeq": seq]
        case .behind(let id): ["place": "behind".asWord, "conversation": id]
        case .end: ["place": "end".asWord]
        }
    }
}
