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
        /// `<!here>`, `<!subteam^ID|label>`, `<!date^…|label>`
        case special(String, label: String?)
    }

    /// Who the message is from.
    package enum Author {
        /// Links show their address.
        case person
        /// Links show their label alone.
        case program
    }

    /// Returns what stands for a reference; nil leaves it as it is written.
    package typealias Resolve = (Reference, _ isInCode: Bool) -> String?

    let author: Author
    let resolve: Resolve

    package init(for author: Author, resolve: @escaping Resolve) {
        (self.author, self.resolve) = (author, resolve)
    }

    /// Takes linear time.
    package func convert(_ text: String, from dialect: Dialect) -> String {
        var conversion = Conversion(text, dialect, self)
        return conversion.run()
    }

    func link(_ label: String?, to address: String) -> String {
        author == .person
            ? Markup.link(label, to: address) : Markup.labelledLink(label, to: address)
    }

    /// A link that Slack may have made by itself: it turns `setup.py` into a link to
    /// `http://setup.py`, even in code.
    func slackLink(_ label: String?, to address: String, isInCode: Bool) -> String {
        if isInCode {
            if let label, Markup.spells(label, address) { return label }
            return Markup.link(label, to: address)
        }
        if author == .person, let label, address == "http://" + label { return label }
        return link(label, to: address)
    }

    /// Text that its sender has declared free of markup.
    func literal(_ text: String) -> String { author == .person ? text : Markup.literal(text) }
}
