import ArgumentParser
import ChatModel
import Foundation
import MagpieServer
import WireProtocol

/// `magpie setup`: from an installed package to a server that its operator can sign in to.
struct Setup: DestroyingCommand {
    static let configuration = CommandConfiguration(
        commandName: "setup",
        abstract: "Set up this machine as the chat server of a domain.",
        discussion: """
            You need your own machine with the package installed, and a DNS name that points to \
            it. Run this command as root. It checks both, writes /etc/magpie/magpie.yaml, starts \
            the service, waits for its certificate, and prints a link to create your operator \
            account. Others need an invitation. Run it again at any time: it leaves correct \
            settings alone, and asks before it replaces one. With --yes, it also continues if the \
            name does not seem to point to this machine.

            Examples:
              magpie setup chat.example.org
              magpie setup chat.example.org --email admin@example.org
              magpie setup chat.example.org --behind-proxy
              magpie setup chat.example.org --tls-certificate /etc/ssl/chat.pem \
            --tls-key /etc/ssl/private/chat.key
            """)

    @Argument(help: "The domain name at which people reach the server.")
    var domain: String

    @Option(help: "The ACME directory of the authority that certifies the domain.")
    var acmeDirectory: String?

    @Option(help: "PEM file with the authority to trust for the ACME server itself.")
    var acmeAuthority: String?

    @Option(help: "Your contact address for the certificate authority.")
    var email: String?

    @Option(help: "A certificate of your own with its chain, PEM.")
    var tlsCertificate: String?

    @Option(help: "The private key of that certificate, PEM.")
    var tlsKey: String?

    @Flag(help: "Serve plain HTTP to a proxy on this machine, which has the certificate.")
    var behindProxy = false

    @OptionGroup var consent: Consent

    private var wantsACME: Bool { acmeDirectory != nil || acmeAuthority != nil || email != nil }

    func validate() throws {
        if let objection = DomainCheck.objection(to: domain) {
            throw ValidationError("\(domain): \(objection)")
        }
        if let email, email.split(separator: "@", omittingEmptySubsequences: false).count != 2 {
            throw ValidationError("--email \(email): expected somebody@example.org")
        }
        guard (tlsCertificate == nil) == (tlsKey == nil) else {
            throw ValidationError("--tls-certificate and --tls-key go together")
        }
        guard [wantsACME, tlsCertificate != nil, behindProxy].count(where: { $0 }) <= 1 else {
            throw ValidationError(
                "choose one: a certificate by ACME, one of your own, or --behind-proxy")
        }
    }

    func survey() async throws -> Destruction {
        guard geteuid() == 0 else {
            throw CommandFailure("this needs root: sudo magpie setup \(domain)")
        }
        let path = InstalledService.settings
        let old = try SettingsOnDisk(path: path).read()
        let name = domain.lowercased()
        let service: InstalledService
        var settings: SetupSettings
        do {
            settings = try SetupSettings(old ?? "", domain: name)
            service = InstalledService(data: settings.data)
            try service.requireInstalled()
            try settings.apply(try choice(service))
        } catch let error as ConfigurationError {
            throw CommandFailure("\(path): \(error)")
        }
        if settings.mode != .behindProxy { try checkName(name) }
        let isRunning = try await runningServer(service, settings) != nil
        let staying = Set(settings.text.split(whereSeparator: \.isNewline))
        let lines = SettingsOnDisk.settingLines(old ?? "").filter { !staying.contains($0) }
            .map { "\(path) loses the line \($0)" }
        return Destruction(
            losses: lines, question: "Change the settings?",
            keepsOutputClean: true,
            perform: { [settings] in
                try await setUp(service, settings, over: old, isRunning: isRunning)
            })
    }

    private func setUp(
        _ service: InstalledService, _ settings: SetupSettings, over old: String?, isRunning: Bool
    ) async throws {
        if settings.text != old {
            try service.markRestartDue()
            try SettingsOnDisk(path: InstalledService.settings).write(settings.text, over: old)
            say("wrote \(InstalledService.settings)")
        }
        let isAskedAnew = await settings.asksAuthorityAnew()
        if !isRunning || service.isRestartDue || isAskedAnew {
            try service.start()
            say("started the service" + (service.isSystemd ? "" : " without systemd"))
        }
        let launch = Launch(service: service, name: domain.lowercased(), mode: settings.mode)
        try await launch.waitUntilReady()
        try await launch.showLink()
    }

    /// The server, if it runs; throws when another program has a port that it needs.
    private func runningServer(
        _ service: InstalledService, _ settings: SetupSettings
    ) async throws -> RunningServer? {
        for round in 0..<120 {
            // In this order: whoever listens may turn out to be the server.
            let sockets = ListeningSocket.all()
            let servers = RunningServer.all()
            let server = servers.first { $0.directory == settings.data }
            let others = sockets.filter { socket in
                settings.ports.contains(socket.port)
                    && !(server?.sockets.contains(socket) ?? false)
            }
            guard let other = others.first else { return server }
            let holder = PortHolder.of(other)
            // A server that has just begun listens before it has its data directory; who is not
            // seen may have ended, or be out of sight.
            let isStarting =
                holder.map { holder in
                    holder.name == "magpie"
                        && !servers.contains { $0.process == holder.process }
                } ?? (round < 4)
            guard isStarting else { throw taken(other.port, by: holder, settings) }
            try await ContinuousClock().sleep(for: .milliseconds(500))
        }
        throw CommandFailure("the server is starting for a minute: look at \(service.logCommand)")
    }

    private func taken(
        _ port: Int, by holder: PortHolder?, _ settings: SetupSettings
    ) -> CommandFailure {
        let name = holder.map { "\($0.name) (process \($0.process))" } ?? "another program"
        let remedy =
            settings.mode == .behindProxy
            ? "stop it, or set another listen in \(InstalledService.settings)"
            : "stop it for good, as with systemctl disable --now NAME, or let it pass "
                + "the chat on: --behind-proxy"
        return CommandFailure("port \(port) is taken by \(name): \(remedy)")
    }

    /// What the command line says of certificates; nil keeps what the settings have.
    private func choice(_ service: InstalledService) throws -> SetupSettings.Choice? {
        if behindProxy { return .behindProxy }
        if let tlsCertificate, let tlsKey {
            let (certificate, key) = (
                try readable(tlsCertificate, service), try readable(tlsKey, service)
            )
            try checkPair(certificate, key)
            return .certificate(certificate, key: key)
        }
        guard wantsACME else { return nil }
        return .acme(
            directory: acmeDirectory,
            authority: try acmeAuthority.map { try readable($0, service) },
            email: email)
    }

    /// The absolute path of a file that the service will read.
    private func readable(_ path: String, _ service: InstalledService) throws -> String {
        let file = URL(fileURLWithPath: path).path
        guard FileManager.default.fileExists(atPath: file) else {
            throw CommandFailure("there is no file \(path)")
        }
        // The service does not see homes at all.
        guard !file.hasPrefix("/home/"), !file.hasPrefix("/root/"), service.canRead(file) else {
            throw CommandFailure(
                "the server's user cannot read \(file): put it into /etc/magpie, then "
                    + "chgrp magpie and chmod 640")
        }
        return file
    }

    /// Before the settings name them: a server that runs would end over files that are no good.
    private func checkPair(_ certificate: String, _ key: String) throws {
        let names: [String]
        do {
            names = try WatchedCertificate.names(certificateFile: certificate, keyFile: key)
        } catch {
            throw CommandFailure("\(error)")
        }
        let name = domain.lowercased()
        let wildcard = "*." + name.drop { $0 != "." }.dropFirst()
        if !names.contains(where: { [name, wildcard].contains($0.lowercased()) }) {
            say(
                "warning: \(certificate) is for \(list(names)), not for \(name): browsers will "
                    + "refuse it")
        }
    }

    private func checkName(_ name: String) throws {
        let problem: String
        switch DomainCheck.lookUp(name) {
        case .here: return
        case .hidden:
            return say("\(name) stands in /etc/hosts; where others find it was not checked")
        case .unknown(let addresses):
            return say(
                "\(name) is at \(list(addresses)), which is right if a router or provider sends "
                    + "ports 80 and 443 on to this machine")
        case .unanswered(let reason):
            problem =
                "\(name) could not be looked up (\(reason)): see whether this machine has a "
                + "network, and a name server in /etc/resolv.conf"
        case .missing:
            problem =
                "\(name) has no address: make an A record for it where you have the "
                + "name, with this machine's address, and try again in some minutes"
        case .elsewhere(let addresses, let own):
            problem =
                "\(name) leads to \(list(addresses)), and this machine is \(list(own)): change "
                + "the name's A and AAAA records, and try again in some minutes"
        }
        guard consent.yes else { throw CommandFailure("\(problem); --yes goes on all the same") }
        say(problem)
    }

    private func list(_ addresses: [String]) -> String { addresses.joined(separator: " and ") }
}

/// A service that has been started, on its way to its first account.
private struct Launch {
    let service: InstalledService
    let name: String
    let mode: SetupSettings.Mode

    /// Waits until clients can reach the server, and shows what it does meanwhile.
    func waitUntilReady() async throws {
        var shown: String?
        var complaint: String?
        // Authorities mostly need seconds; five minutes cover their busy days.
        for round in 0..<600 {
            if await isReady() { return }
            if let status = service.status, status != shown {
                say(status)
                shown = status
            }
            if let latest = service.complaint, latest != complaint {
                say(latest)
                complaint = latest
            }
            // A server takes a moment to appear.
            if round > 10, service.isFailed {
                throw CommandFailure(
                    "the server ends: \(service.lastWords); more: \(service.logCommand)")
            }
            // An operator's tool looks at the server now and then.
            try await ContinuousClock().sleep(for: .milliseconds(500))
        }
        let remedy =
            mode == .acme
            ? "the authority has to reach port 80 of \(name): look at firewalls" : "look at the log"
        throw CommandFailure(
            "the server does not answer yet; \(remedy), then run this again. It says: "
                + "\(service.status ?? service.lastWords); more: \(service.logCommand)")
    }

    private func isReady() async -> Bool {
        guard let server = service.server, let base = await OperatorAccess.address(of: server),
            let ready = URL(string: base + "/readyz"),
            (try? await Fetch.ask(ready, trust: .anybody, seconds: 3))?.status == 200
        else { return false }
        guard mode != .behindProxy else { return true }
        // Without a certificate there is no TLS yet.
        guard base.hasPrefix("https"), let url = URL(string: "https://\(name)/healthz"),
            let socket = server.sockets.first(where: { $0.port == 443 })
        else { return false }
        let trusted = try? await Fetch.ask(url, address: socket.reachableHost, seconds: 3)
        if trusted == nil { say("warning: browsers may not trust this certificate for \(name)") }
        return true
    }

    /// Prints the link for the first account, or how to go on if there are accounts.
    func showLink() async throws {
        guard let server = service.server, let access = await OperatorAccess(to: server) else {
            throw CommandFailure("the server has ended; see \(service.logCommand)")
        }
        let invite = InvitationCalls.inviteFirstAccount()
        let (status, body) = try await access.answer(invite)
        if mode == .behindProxy {
            print(
                """
                The server waits for your proxy at \(access.url).
                What to write into its configuration: /usr/share/doc/magpie/operate/proxies.md
                Calls need a port that bypasses it: /usr/share/doc/magpie/operate/calls.md

                """)
        } else {
            say("calls sound best if firewalls also let UDP port 443 through")
        }
        guard status != 409 else {
            print(
                """
                https://\(name) is set up. Operators invite people on its Server page.
                If no account is an operator yet, as after an upgrade, choose one:

                magpie admin user make-admin NAME
                """)
            return
        }
        guard status == 200 || status == 201 else {
            throw CommandFailure("no link for an account: \(OperatorAccess.reason(status, body))")
        }
        print(
            """
            Your server is ready. Make your account with this link, which works once, within a week:

            \(try invite.output(of: body).url)

            That account is an operator: invite others on the Server page of the web client.
            Settings are in \(InstalledService.settings), the log: \(service.logCommand)
            """)
    }
}
