import ChatModel

extension Command {
    /// The level from which apply takes the command. Below it, the command is refused and writes
    /// no row. A wrapped command is checked when its turn comes.
    var level: ShardLevel {
        if needsNewRules { return .newest }
        return switch self {
        case .message(_, _, _, let change): change.level
        case .people(let command): command.level
        case .markPart, .setRule(_, _, .openPast): .previous
        case .imported(_, .open(let conversation)) where conversation.isOpen: .previous
        case .imported(_, .messages(let all)) where all.contains(where: \.isInThread): .previous
        case .setMap(let map): map.hasJoins ? .previous : map.layout == nil ? .first : .third
        case .split, .program, .withBots, .encryption, .setLastSeenBatch,
            .retention(_, .indexImports), .retention(_, .expireImports):
            .third
        case .useDevice, .retireBlob, .setFate, .setKey, .setRule, .setGroupProfile, .push,
            .retention, .imported:
            .second
        default: .first
        }
    }
}

extension MessageChange {
    fileprivate var level: ShardLevel {
        switch self {
        case .send(let content) where content.isInThread: .previous
        case .annotate: .second
        default: content?.isEncrypted == true ? .third : .first
        }
    }
}

extension PeopleCommand {
    fileprivate var level: ShardLevel {
        switch self {
        case .secondFactor, .server(.requireSecondFactor), .account(_, .setEncryptionOffered):
            .previous
        case .setOwn(_, _, let change?):
            change.unreadFrom != nil ? .previous : change.isSorting ? .third : .second
        case .server(.report(_, let report)): report.copy == nil ? .second : .third
        case .leave, .nameOwner, .eraseReported, .indexMentions, .moveMentionCursor, .delete,
            .purge, .server(.expireReportCopies), .server(.requireInvitation),
            .server(.delayRetention):
            .third
        default: .second
        }
    }
}
