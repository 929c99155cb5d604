/// A chat program whose exports can be read.
package enum Program: CaseIterable, Sendable {
    case whatsApp, telegram, slack, mattermost, discord

    /// As its makers spell it.
    package var name: String {
        switch self {
        case .whatsApp: "WhatsApp"
        case .telegram: "Telegram"
        case .slack: "Slack"
        case .mattermost: "Mattermost"
        case .discord: "Discord"
        }
    }
}
