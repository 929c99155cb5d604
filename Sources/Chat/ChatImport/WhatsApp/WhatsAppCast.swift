import ChatText

/// Finds out what the labels before the colons of a chat are. Most are people. But iOS writes
/// notices under the name of the group or of a person, and Android has notices with a colon.
///
/// A label in doubt is a person, and a line in doubt is that person's text.
struct WhatsAppCast: Sendable {
    private struct Label {
        let name: String
        /// Its first entry that is no notice in itself.
        var first: (line: Int, header: WhatsAppHeader)?
        /// It has text or files that cannot be a notice.
        var hasSpoken = false
        var hasEncryptionNotice = false
        /// One of its marked lines has the word "group".
        var tellsOfGroup = false
        /// It opens a quotation that each of its lines closes.
        var isQuoting: Bool
    }

    /// The names of the people by their identifiers. `settle` fills this and the following.
    private(set) var people: [String: String] = [:]
    private(set) var conversation = Conversation(key: "", title: "")

    /// One of `people`, who has written nothing.
    private var silentPartner: String?
    private var labels: [String: Label] = [:]
    /// The label of the notice that opens the chat, and whether that notice tells of the label.
    private var opener: (id: String, isSubject: Bool)?
    /// The mark of the phone's language, if the chat opens with one.
    private var mark: Unicode.Scalar?
    private var hasQuotingNotice = false
    private var hasGroupNotice = false
    /// Whether a notice stands anywhere but at the start.
    private var hasLaterNotice = false

    /// Takes the next entry. False if it is a notice, as far as that is known yet.
    mutating func add(_ entry: WhatsAppEntry, _ content: WhatsAppContent) -> Bool {
        guard let spelling = entry.label else {
            note(entry.text, isFirst: entry.isFirst)
            return false
        }
        let (id, name) = Self.identify(spelling)
        var label =
            labels[id] ?? Label(name: name, isQuoting: WhatsAppEntry.quoteCount(in: name) % 2 == 1)
        defer { labels[id] = label }
        if label.isQuoting { label.isQuoting = WhatsAppEntry.quoteCount(in: entry.text) % 2 == 1 }
        guard isNotice(entry, content, under: name) else {
            label.first = label.first ?? (entry.line, entry.header)
            if content.mark == nil { label.hasSpoken = true }
            if !label.hasSpoken, WhatsAppPhrases.group.matches(content.text) {
                label.tellsOfGroup = true
            }
            return !label.isQuoting
        }
        if content.omission == .systemLine { label.hasEncryptionNotice = true }
        if entry.isFirst {
            (opener, mark) = ((id, Self.tells(content.text, of: name)), content.mark)
        }
        note(entry.text.replacing(name, with: ""), isFirst: entry.isFirst)
        return false
    }

    /// Decides, after the last entry. `named` is the title in a name that WhatsApp gave to the
    /// export, and `archive` the name that it has in any case.
    mutating func settle(named: String?, archive: String?) {
        var authors = labels.filter { $0.value.first != nil }
        for (id, label) in authors where isSentence(label) {
            authors[id] = nil
            note(label.name, isFirst: false)
        }
        let group = groupLabel(among: authors, named: named)
        if let group { authors[group] = nil }
        let title = title(group: group, authorCount: authors.count, named: named)
        let isPartner = title.map { authors[WhatsAppEntry.id(of: $0)] != nil }
        conversation.isDirect =
            !hasQuotingNotice && isPartner != false
            && (!hasGroupNotice || isPartner == true && named != nil)
        let isGroupOfIOS = opener != nil && !(conversation.isDirect && authors.count == 2)
        conversation.title = title ?? (isGroupOfIOS ? archive : nil) ?? ""
        let first = authors.compactMap { id, label in label.first.map { (id: id, entry: $0) } }
            .sorted { $0.entry.line < $1.entry.line }.prefix(2)
        people = authors.mapValues(\.name)
        var ids = first.map(\.id)
        if let title, isPartner == false, isSilentPartner(title) {
            ids.append(WhatsAppEntry.id(of: title))
            (people[WhatsAppEntry.id(of: title)], conversation.isDirect) = (title, true)
            silentPartner = ids.last
        }
        conversation.key = WhatsAppKeys.key(
            from: first.first?.entry.header, authors: ids, title: title ?? "")
        labels = [:]
    }

    /// The identifier of the person who wrote an entry; nil for a notice.
    func author(of entry: WhatsAppEntry, _ content: WhatsAppContent) -> String? {
        guard let (id, name) = entry.label.map(Self.identify), people[id] != nil,
            id != silentPartner,
            !isNotice(entry, content, under: name)
        else { return nil }
        return id
    }

    /// Whether the export shows no name for a person. Only such identifiers begin with a tilde.
    static func isNameless(_ id: String) -> Bool { id.utf8.first == UInt8(ascii: "~") }

    private static func identify(_ label: String) -> (id: String, name: String) {
        if let name = WhatsAppEntry.name(label) { return (WhatsAppEntry.id(of: name), name) }
        let signs = label.unicodeScalars.map { String($0.value, radix: 16) }.joined(separator: ".")
        return label.visible.nonEmpty.map { ($0, $0) } ?? ("~" + signs, "Unknown")
    }

    private func isNotice(_ entry: WhatsAppEntry, _ content: WhatsAppContent, under name: String)
        -> Bool
    {
        if content.omission == .systemLine { return true }
        guard content.mayBeNotice else { return false }
        if entry.isFirst { return true }
        // On a left-to-right phone, only people begin with the other mark.
        guard content.mark == "\u{200E}" || mark != "\u{200E}" else { return false }
        return Self.tells(content.text, of: name)
            || WhatsAppPhrases.personalNotice.matches(WhatsAppPhrases.plain(content.text))
    }

    /// Whether a title names the partner of the only author. A group has notices of its creation or
    /// of joining it, and a chat with oneself has the author's name with a word behind it.
    private func isSilentPartner(_ title: String) -> Bool {
        people.count == 1 && !hasLaterNotice && !hasGroupNotice && !hasQuotingNotice
            && !people.values.contains { title.hasPrefix($0 + " ") }
    }

    /// Whether a text has the name as words of their own, outside quotes.
    static func tells(_ text: String, of name: String) -> Bool {
        guard text.utf8.count < 1_000, let text = WhatsAppEntry.name(text) else { return false }
        return text.ranges(of: name).contains { range in
            let (before, after) = (text[..<range.lowerBound], text[range.upperBound...])
            return before.last?.isCased != true && after.first?.isCased != true
                && WhatsAppEntry.quoteCount(in: String(before)) % 2 == 0
        }
    }

    private mutating func note(_ notice: String, isFirst: Bool) {
        hasLaterNotice = hasLaterNotice || !isFirst
        hasQuotingNotice = hasQuotingNotice || WhatsAppEntry.quoteCount(in: notice) > 0
        hasGroupNotice = hasGroupNotice || WhatsAppPhrases.group.matches(notice)
    }

    /// Whether a label is the first half of a notice: `Ann added you to a group in the community`,
    /// `Ann changed the subject to "Plan`. People have names such as `Ann from the group`.
    private func isSentence(_ label: Label) -> Bool {
        let (text, words) = (label.name, label.name.split(separator: " "))
        let (isOfGroup, isOfCommunity) =
            (WhatsAppPhrases.group.matches(text), WhatsAppPhrases.community.matches(text))
        let isWordless = text.unicodeScalars.count(where: \.properties.isIdeographic) >= 4
        if label.isQuoting, words.count >= 3 || isOfGroup || isWordless { return true }
        if isOfGroup, isOfCommunity, words.count >= 6 || isWordless { return true }
        guard words.count >= 3, WhatsAppPhrases.noticeVerb.matches(text) else { return false }
        if isOfGroup || isOfCommunity || WhatsAppPhrases.topic.matches(text) { return true }
        return (1..<words.count - 1).contains { count in
            let actor = words[..<count].joined(separator: " ")
            return (actor == "You" || labels[WhatsAppEntry.id(of: actor)] != nil)
                && WhatsAppPhrases.noticeVerb.matches(String(words[count]))
        }
    }

    /// The label under which iOS writes the notices of the group itself.
    private func groupLabel(among authors: [String: Label], named: String?) -> String? {
        // In a chat of two, it would be a partner who has only called.
        let isGroup = authors.count > 2 || hasGroupNotice || hasQuotingNotice
        let silent = labels.filter { id, label in
            !label.hasSpoken && (authors[id] == nil || isGroup || label.tellsOfGroup)
        }
        let titled = named.map(WhatsAppEntry.id).flatMap { silent[$0] == nil ? nil : $0 }
        return titled ?? silent.filter(\.value.hasEncryptionNotice).keys.min()
            ?? opener.flatMap { silent[$0.id] == nil || $0.isSubject ? nil : $0.id }
    }

    /// The name of the group or of the partner. iOS writes it more faithfully in the chat than in
    /// the name of the archive, which may also have a number behind it.
    private func title(group: String?, authorCount: Int, named: String?) -> String? {
        let first = opener.flatMap { $0.isSubject ? nil : $0.id }
        guard let label = (group ?? first).flatMap({ labels[$0] }) else { return named }
        if group != nil, label.hasEncryptionNotice { return label.name }
        guard let named else {
            return group != nil || authorCount <= 2 || label.hasEncryptionNotice ? label.name : nil
        }
        return Self.letters(named).hasPrefix(Self.letters(label.name)) ? label.name : named
    }

    private static func letters(_ name: String) -> String {
        name.lowercased().filter { $0.isLetter || $0.isNumber }
    }
}
