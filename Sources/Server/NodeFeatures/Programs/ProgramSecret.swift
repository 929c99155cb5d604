import Bytes
import ChatEngine
import ChatModel
import NodeCore
import Platform
import Secrets
import Session

/// What a program proves itself with: the id of its account and 128 random bits.
///
/// The rows have only a hash of it, as the id of the account's one device.
struct ProgramSecret {
    private static let tokenPrefix = "xoxb-"
    private static let appTokenPrefix = "xapp-"

    let user: UserID
    private let bits: [UInt8]

    /// A new one.
    init(of user: UserID, _ random: any RandomSource) {
        (self.user, bits) = (user, random.bytes(16))
    }

    /// Reads a ``text``.
    init?(_ text: some StringProtocol) {
        guard text.utf8.count == 64, let bytes = Hex.decode(text),
            let user = UserID(bytes: bytes.prefix(16))
        else { return nil }
        (self.user, bits) = (user, Array(bytes.dropFirst(16)))
    }

    /// Reads either of a bot's tokens.
    init?(token: String) {
        guard token.hasPrefix(Self.tokenPrefix) || token.hasPrefix(Self.appTokenPrefix) else {
            return nil
        }
        self.init(token.dropFirst(Self.tokenPrefix.count))
    }

    /// 64 hexadecimal digits.
    var text: String { Hex.encode(user.bytes + bits) }

    var device: DeviceID { DeviceID(hash: SHA256.hash(user.bytes + bits)) }

    func botSecrets(_ names: Names) -> BotSecrets {
        BotSecrets(
            token: Self.tokenPrefix + text, appToken: Self.appTokenPrefix + text,
            signingSecret: names.signingSecret(of: device))
    }
}

extension Names {
    /// The key with which a bot's events are signed. It changes with the bot's token.
    func signingSecret(of device: DeviceID) -> String {
        Hex.encode(secret(for: "signing \(device)").prefix(16))
    }
}

extension Identity {
    /// A program's proof does not expire, but a socket must have an end.
    init(program user: UserID, device: DeviceID, nowMs: Milliseconds) {
        self.init(user: user, device: device, expiresAtMs: nowMs + 365 * 86_400_000)
        isProgram = true
    }
}

extension Asker {
    /// Whoever shows a secret that only the rows can check. As one asker, made-up secrets cannot
    /// take the turns of others.
    static let unproven = Asker.network("")
}

extension BotEndpoint {
    /// Where a bot's events are posted; nil without a URL or a token.
    init?(of bot: UserID, _ queries: Queries, _ names: Names) throws {
        guard let url = try queries.programs.botSettings(bot)?.eventsURL,
            let device = try queries.devices(bot).first, let name = try queries.user(bot)?.username
        else { return nil }
        self.init(name: name, url: url, signingSecret: names.signingSecret(of: device.id))
    }
}
