/// Turns the markup of other programs into Magpie's, for imports, webhooks and bots.
package struct Converter {
    /// Something that a text names, and that only the caller can look up.
    package enum Reference {
        /// `<@KEY|label>`
        case person(String, label: String?)
        /// A bare `@name` outside code, without the `@`. See `UserTag.readings`.
        case name(String)
        /// `<#ID|label>`
        case channel(String, label: String?)
        /// `<!here>`, `<!subteam^ID|label>`, `<!date^…|label>`; Discord's role is `role^ID`.
        case special(String, label: String?)
    }

    /// Who the message is from.
    package enum Author {
        /// Links show their address.
        case person
        /// Links show their label alone.
        case program
    }

    /// Returns the markup that stands for a reference; nil leaves it as it is written.
    package typealias Resolve = (Reference, _ isInCode: Bool) -> String?

    /// The words with which Slack calls all members.
    static let broadcasts = ["channel", "here", "everyone"]

    let author: Author
    let resolve: Resolve

    package init(for author: Author, resolve: @escaping Resolve) {
        (self.author, self.resolve) = (author, resolve)
    }

    /// Takes linear time.
    package func convert(_ text: String, from dialect: Dialect) -> String {
        if dialect.isEmpty { return text }
        if dialect.contains(.styles) {
            var conversion = MarkdownConversion(text, dialect, self)
            return conversion.run()
        }
        var conversion = Conversion(MarkedText(text), dialect, self)
        return conversion.run()
    }

    /// What stands for a bare `@tag`.
    func mention(_ tag: String, in dialect: Dialect) -> String? {
        guard dialect.contains(.broadcasts),
            let word = UserTag.readings(of: tag).first(where: Self.broadcasts.contains)
        else { return resolve(.name(tag), false) }
        return resolve(.special(word, label: nil), false).map { $0 + tag.dropFirst(word.count) }
    }

    func link(_ label: String?, to address: String) -> String {
        author == .person
            ? Markup.link(label, to: address) : Markup.labelledLink(label, to: address)
    }

    /// A link that Slack may have made by itself: it turns `setup.py` into a link to
    /// `http://setup.py`, and a long number into one to `tel:`, even in code.
    func slackLink(_ label: String?, to address: String, isInCode: Bool) -> String {
        if isInCode || author == .person, let label, Self.dials(address, label) { return label }
        if isInCode {
            guard let label = label?.trimmed.nonEmpty else { return address }
            return Markup.spells(label, address) ? label : "\(label) (\(address))"
        }
        if author == .person, let label, address == "http://" + Markup.bare(label) { return label }
        return link(label, to: address)
    }

    /// Whether the label has the digits that the address calls. Slack may leave out the last ones.
    private static func dials(_ address: String, _ label: String) -> Bool {
        guard address.begins(with: "tel:") else { return false }
        let called = address.filter(\.isNumber)
        return !called.isEmpty && label.filter(\.isNumber).begins(with: called)
    }
}
