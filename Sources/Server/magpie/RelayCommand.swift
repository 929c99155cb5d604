import ArgumentParser
import Foundation
import Logging
import MagpieServer
import Relay

/// `magpie relay`: serves sockets and downloads for a node that stands elsewhere.
struct RelayCommand: AsyncParsableCommand, SettingScope {
    static let settings = Setting.ofRelays
    static let hasOtherSources = false
    static let configuration = CommandConfiguration(
        commandName: "relay", abstract: "Run a relay: an edge for sockets and cached downloads.",
        discussion: """
            Clients use a relay just like a node. It keeps no accounts and no messages, and gets a \
            group's message once for all its clients. It prints "ready URL" once a node has \
            admitted it. SIGHUP reloads its token and its certificate. See \
            docs/operate/growing.md.

            Examples:
              openssl rand -hex 32 > token
              magpie serve --data ./data --relay-token-file token
              magpie relay --upstream http://127.0.0.1:8080 --token-file token \\
                  --listen :8090

              magpie relay --upstream https://chat1.example.org \\
                  --upstream https://chat2.example.org --token-file token \\
                  --domain asia.chat.example.org --cache /var/cache/magpie-relay
            """)

    @Option(
        help: ArgumentHelp(
            "A node's URL for clients. Repeat it for nodes to fall back on.", valueName: "url"),
        transform: Self.upstream)
    var upstream: [Upstream]
    @Option(
        help: ArgumentHelp("A file with this relay's token.", valueName: "path"))
    var tokenFile: String
    @Option(
        help: ArgumentHelp("The CA to trust for the nodes' HTTPS, a PEM file.", valueName: "path"))
    var upstreamAuthority: String?
    @Option(
        help: ArgumentHelp(
            "A directory for cached downloads, and for the certificates of --domain.",
            valueName: "path"))
    var cache: String?
    @Option(help: ArgumentHelp("The cache's size, in MiB. (default: 1024)", valueName: "MiB"))
    var cacheSize: Int?
    @OptionGroup var options: SettingOptions<RelayCommand>

    private static func upstream(_ text: String) throws -> Upstream {
        guard let upstream = Upstream(text) else {
            throw ValidationError(
                "expected one http or https URL, as https://chat1.example.org; "
                    + "repeat the option for more")
        }
        return upstream
    }

    func validate() throws {
        guard let cacheSize else { return }
        guard cache != nil else { throw ValidationError("--cache-size needs --cache beside it") }
        guard (0...262_144).contains(cacheSize) else {
            throw ValidationError("--cache-size: 0 to 262144 MiB")
        }
    }

    func run() async throws {
        let settings = try reportingMistakes { try options.source.read() }
        let logger = startLog(settings)
        let own = RelayServer.Options(
            upstreams: upstream, tokenFile: tokenFile, authorityFile: upstreamAuthority,
            cacheDirectory: cache, cacheMegabytes: cacheSize ?? 1_024)
        do {
            try await RelayServer(own, settings, logger: logger).run { url in
                FileHandle.standardOutput.show("ready \(url)\n")
            }
        } catch {
            logger.critical("\(error)")
            throw ExitCode(1)
        }
        logger.notice("the relay has stopped")
    }
}
