import Bytes
import ChatModel

// The fields of the rows about conversations and their files.

extension HeadRow: FieldRecord {
    package var fields: RowFields {
        [
            "kind": kind, "title": title.asText, "seq": seq, "m": m, "change": change, "turn": turn,
            "memberCount": memberCount, "ownerCount": ownerCount, "createdBy": createdBy,
            "lastAtMs": lastAtMs.asTime, "openSince": openSince, "isOpen": isOpen,
            "isAdminsOnly": isAdminsOnly, "letsMembersReply": letsMembersReply ? true : nil,
            "hasOnlyShortDedup": hasOnlyShortDedup,
            "driftMs": driftMs.asSigned, "keyEpoch": keyEpoch, "eras": eras.isEmpty ? nil : eras,
        ]
    }
}

extension MemberRow: FieldRecord {
    package var fields: RowFields {
        let stretches = earlier.ranges.map { range -> RowFields in
            ["firstSeq": range.lowerBound, "lastSeq": range.upperBound]
        }
        return [
            "role": role, "program": program, "joinedSeq": joinedSeq, "floor": floor,
            "joinedM": joinedM, "left": left, "hasTakenPart": hasTakenPart, "isGuest": isGuest,
            "isBarred": isBarred, "earlier": stretches,
        ]
    }
}

extension MemberRow.LeftMark: FieldRecord {
    package var fields: RowFields {
        ["seq": seq, "m": m, "memberCount": memberCount]
    }
}

extension MarkRow: FieldRecord {
    package var fields: RowFields {
        [
            "delivered": delivered, "read": read, "readM": readM, "own": own, "turn": turn,
            "ownReplies": ownReplies > 0 ? ownReplies : nil, "threadsRead": threads?.read,
            "settled": threads?.followed.settled,
            "leftThreads": followed.left.isEmpty ? nil : followed.left,
            "mentionsSettled": mentions.settled == followed.settled ? nil : mentions.settled,
            "leftMentions": mentions.left.isEmpty ? nil : mentions.left,
        ]
    }
}

extension MentionRow: FieldRecord {
    package var fields: RowFields {
        ["sinceSeq": sinceSeq, "thread": thread, "isDone": isDone ? true : nil]
    }
}

extension DedupRow: FieldRecord {
    package var fields: RowFields {
        // A short message can be guessed from its hash.
        let hash = contentHash == Self.forgotten ? nil : String(contentHash, radix: 16).asText
        return [
            "seq": seq, "m": m, "atMs": atMs.asTime, "expiryMs": expiryMs.asTime,
            "contentHash": hash,
        ]
    }
}
