package import Bytes
import ChatModel

// The fields of the entries of a conversation.

extension StoredEntry: FieldRecord {
    package var fields: RowFields {
        let (type, body) = typeAndBody
        let origin: RowFields = [
            "type": type.asWord, "atMs": entry.atMs.asTime, "from": entry.from, "m": entry.m,
            "cid": entry.cid,
        ]
        let chain: RowFields = [
            "edits": edits > 0 ? edits : nil, "previous": previous > 0 ? previous : nil,
        ]
        return origin.adding(chain).adding(body)
    }

    private var typeAndBody: (String, RowFields) {
        switch entry.body {
        case .message(let message): ("message", message.fields.adding(message.content.fields))
        case .edit(let target, let content): ("edit", content.fields.adding(["target": target]))
        case .erase(let target): ("erase", ["target": target])
        case .membership(let user, let change, let role):
            ("membership", ["user": user, "change": change, "role": role])
        case .settings(let title, let rule): ("settings", ["title": title?.asText, "rule": rule])
        case .groupProfile(let profile): ("groupProfile", profile.fields)
        case .annotation(let target, .reaction(let emoji, let isRemoved)):
            ("reaction", ["target": target, "emoji": emoji.asText, "isRemoved": isRemoved])
        case .annotation(let target, .pin(let isRemoved)):
            ("pin", ["target": target, "isRemoved": isRemoved])
        case .annotation(let target, .callEnd(let end)):
            ("callEnded", end.fields.adding(["target": target]))
        case .retention(let choice): ("retention", ["choice": choice])
        case .expiry(let expiry): ("expiry", expiry.fields)
        case .encryption(let change):
            ("encryption", change.fields)
        }
    }
}

extension Message: FieldRecord {
    package var fields: RowFields {
        [
            "revision": revision, "isErased": isErased, "editedAtMs": editedAtMs?.asTime,
            "replyToUser": replyToUser,
        ]
    }
}

extension MessageContent: FieldRecord {
    package var fields: RowFields {
        let hash = encrypted.flatMap { EncryptedMessage($0) }.map { [UInt8]($0.keyEpochHash) }
        return [
            "replyTo": replyTo, "thread": thread, "mentions": mentions, "media": media,
            "encryptedBytes": encrypted?.count, "keyEpochHash": hash?.asHex,
            "call": call, "text": encrypted == nil ? text.asText : nil,
        ]
    }
}

extension VoiceCall: FieldRecord {
    package var fields: RowFields {
        ["rings": rings, "hasVideo": hasVideo, "end": end, "endSeq": end == nil ? nil : endSeq]
    }
}

extension VoiceCallEnd: FieldRecord {
    package var fields: RowFields { ["lengthMs": lengthMs, "participants": participants] }
}

extension ThreadLink: FieldRecord {
    package var fields: RowFields { ["root": root, "isAlsoInConversation": isAlsoInConversation] }
}

extension MediaReference: FieldRecord {
    package var fields: RowFields {
        [
            "blob": blob, "name": name.asText, "type": type.asText, "size": size,
            "width": look.width, "height": look.height, "thumbnail": look.thumbnail,
            "previewBytes": look.preview?.count,
        ]
    }
}

extension GroupRule: FieldRecord {
    package var fields: RowFields {
        switch self {
        case .openHistory(let isOn): ["openHistory": (isOn ? "on" : "off").asWord]
        case .open(let isOn): ["open": (isOn ? "on" : "off").asWord]
        case .adminsOnly(let isOn): ["adminsOnly": (isOn ? "on" : "off").asWord]
        case .membersReply(let isOn): ["membersReply": (isOn ? "on" : "off").asWord]
        case .openPast: ["openPast": "on".asWord]
        }
    }
}
