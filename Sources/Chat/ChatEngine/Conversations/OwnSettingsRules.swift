import ChatModel
import LSMTree

/// What members set for themselves in a conversation. Only they hear of it.
struct OwnSettingsRules: Rules {
    let applier: Applier

    /// Changes a member's own settings; nil forgets them.
    func setOwn(
        _ conversation: ConversationID, _ user: UserID, _ change: OwnSettings?
    ) throws {
        let key = KeySchema.ownSettings(conversation, user)
        guard var change else { return rows.delete(.conversations, key) }
        // Those who have left keep their saved messages, so they can still give them up.
        let (head, member) =
            try change.onlyUnsaves
            ? applier.presentOrFormer(user, in: conversation) : applier.access(conversation, user)
        if head.keyEpoch != nil, change.draft?.isEmpty == false { throw ServiceError.onlyEncrypted }
        guard change.draft?.utf8.count ?? 0 <= limits.textBytes else {
            throw ServiceError(.tooLarge, field: "draft", "more than \(limits.textBytes) bytes")
        }
        try applier.checkName(change.section ?? "", "section")
        // A device whose clock is ahead must not win for ever.
        change.draftAtMs = old.lacksDraftTimes ? nil : min(change.draftAtMs ?? stampMs, stampMs)
        let before = try rows.row(.conversations, key) ?? OwnSettings()
        let after = before.merging(change)
        guard after.saved.count <= OwnSettings.savedMax else {
            throw ServiceError(
                .conflict, field: "save",
                "at most \(OwnSettings.savedMax) messages of a conversation; remove some")
        }
        for seq in Set(after.saved).subtracting(before.saved).sorted() {
            _ = try applier.targetMessage(conversation, seq, head, member)
        }
        if after == before { return }
        rows.put(.conversations, key, after)
        applier.events.append(.own(user: user, conversation, after))
        try applier.noteOwnChange(conversation, user)
    }
}

extension OwnSettings {
    fileprivate var onlyUnsaves: Bool {
        var rest = self
        (rest.unsaved, rest.revision) = ([], 0)
        return !unsaved.isEmpty && rest == OwnSettings()
    }
}
