import ChatModel

// Some commands are older than a part of what they can carry. These are the first levels that take
// them with what they carry.

extension MessageChange {
    var level: UInt8 {
        switch self {
        case .send(let content) where content.isOnlyText: 1
        case .send(let content) where content.isCall: 5
        case .send(let content) where content.isInThread: 4
        case .send(let content), .edit(_, let content): content.isEncrypted ? 3 : 1
        case .erase: 1
        case .annotate(_, .reaction), .annotate(_, .pin): 2
        case .annotate(_, .callEnd): 5
        }
    }
}

extension GroupRule {
    var level: UInt8 {
        switch self {
        case .openHistory, .open, .adminsOnly: 2
        case .openPast: 4
        case .membersReply: 5
        }
    }
}

extension ImportChange {
    var level: UInt8 {
        switch self {
        case .open(let conversation): conversation.isOpen ? 4 : 2
        case .messages(let messages): messages.contains(where: \.isInThread) ? 4 : 2
        }
    }
}

extension RetentionChange {
    var level: UInt8 {
        switch self {
        case .choose, .exempt, .expire, .chooseUnder: 2
        case .indexImports, .expireImports: 3
        }
    }
}

extension OwnSettings {
    var level: UInt8 { unreadFrom != nil ? 4 : isSorting ? 3 : 2 }
}

extension PushSubscription {
    var level: UInt8 { wantsNoReactions ? 5 : 2 }
}

extension ClusterMap {
    var level: UInt8 { hasJoins ? 4 : layout == nil ? 1 : 3 }
}
