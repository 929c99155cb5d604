/// The signs of another program that `Converter` rewrites. All others stay as they are.
package struct Dialect: OptionSet, Sendable {
    /// One bit for each kind of sign.
    package let rawValue: UInt8

    package init(rawValue: UInt8) { self.rawValue = rawValue }

    /// Slack's `<URL|label>`, `<@ID>`, `<#ID>` and `<!word>`.
    static let angles = Dialect(rawValue: 1)
    /// `&amp;`, `&lt;` and `&gt;`.
    static let entities = Dialect(rawValue: 2)
    static let emoji = Dialect(rawValue: 4)
    /// A bare `@name`.
    static let names = Dialect(rawValue: 8)
    static let headings = Dialect(rawValue: 16)
    /// `[label](URL)`, and one star for italic.
    static let inlineMarkdown = Dialect(rawValue: 32)
    /// All of CommonMark's ways to write code.
    static let commonMarkCode = Dialect(rawValue: 64)

    /// Slack's own markup, whose styles are Magpie's.
    package static let slack: Dialect = [.angles, .entities, .emoji, .names]
    /// Discord's export has emoji as characters, and its reader finds the mentions.
    package static let discord: Dialect = [.headings, .inlineMarkdown]
    /// What people type in Mattermost.
    package static let mattermost = discord.union([.emoji, .names, .commonMarkCode])
    /// What programs send as Markdown to Slack or Mattermost.
    package static let markdown = mattermost.union(.slack)
    /// Slack's `plain_text`, and the labels of links.
    static let plain: Dialect = [.entities, .emoji]
}
