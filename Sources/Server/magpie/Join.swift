import ArgumentParser
import ChatModel
import Foundation
import MagpieServer
import Platform

/// `magpie join`: from an empty machine to a node that has the cluster's data.
struct Join: AsyncParsableCommand, SettingScope {
    static let settings: [Setting] = Setting.ofJoins
    static let hasOtherSources: Bool = true
    static let configuration = CommandConfiguration(
        commandName: "join",
        abstract: "Make this machine a node of a running server or cluster.",
        discussion: """
            "magpie admin invite-node" on one of its nodes prints this command. It generates the \
            node's key, has the cluster admit it, writes the settings, starts the node and shows \
            the progress of the copy. If it is interrupted, run it again.

            With the package, run it as root: it writes /etc/magpie/magpie.yaml and starts the \
            service. With --data it writes magpie.yaml in that directory, or to the file named by \
            --config, and then keeps running like "magpie serve".

            Examples:
              magpie join 10.0.0.1:9080 CODE --domain chat2.example.org
              magpie join 10.0.0.1:9080 CODE --public-url https://chat2.example.org
              magpie join 10.0.0.1:9080 CODE --data ./data --peer 10.0.0.2:9080
            """)

    @Argument(help: "The peer address of the inviting node.") var address: String
    @Argument(help: "The code of the invitation.") var code: [String]
    @Option(
        help: """
            Where other nodes reach this machine, HOST or HOST:PORT. (default: the address from \
            which it reaches the cluster, and port 9080)
            """)
    var peer: String?
    @OptionGroup var site: Admin.SiteOptions
    @OptionGroup(title: "Settings to write") var options: SettingOptions<Join>

    func run() async throws {
        guard let code = JoinCode(code.joined()) else {
            throw CommandFailure(
                "the invitation's code is mistyped or cut off: copy the whole command that "
                    + "'magpie admin invite-node' printed")
        }
        var source = options.source
        let (path, isService) = try settingsFile(source)
        let disk = SettingsOnDisk(path: path)
        let old = try disk.read()
        source.file = old == nil ? nil : path
        source.environment["MAGPIE_CONFIG"] = nil
        var settings = try reportingMistakes {
            try JoinSettings(source, path: path, text: old ?? "")
        }
        let service = isService ? InstalledService(data: settings.data) : nil
        func save(_ settings: inout JoinSettings) throws {
            try settings.applyOptions()
            guard settings.text != old else { return }
            try service?.markRestartDue()
            try disk.write(settings.text, over: old)
            say("wrote \(path)")
        }
        if let node = try Joiner.node(in: settings.data, joinedWith: code) {
            say(
                "this machine was admitted as node \(node) before. If that node has been removed "
                    + "since, move \(settings.data) away and get a new invitation")
            try save(&settings)
            if settings.text != old {
                say("if the node's URL has changed, store it with 'magpie admin replace-node'")
            }
        } else {
            try await join(with: code, &settings, as: service, saving: save)
        }
        let progress = JoinProgress(directory: settings.data, service: service)
        guard let service else {
            let command = "magpie serve --config \(path.shellWord)"
            say("the node starts; next time, start it with: \(command)")
            say("that fails if the disk is lost, where --data alone would begin an empty server")
            Task { try await progress.follow() }
            StopSignals.prepareServer()
            source.file = path
            return try await Serve.serve(source)
        }
        if service.server == nil || service.isRestartDue { try service.start() }
        say("the service runs, also if you end this command")
        try await progress.follow()
    }

    private func join(
        with code: JoinCode, _ settings: inout JoinSettings, as service: InstalledService?,
        saving save: (inout JoinSettings) throws -> Void
    ) async throws {
        let joiner = try Joiner(
            inviter: NodeAddress(peer: address), code: code, directory: settings.data)
        let own = if let peer { try NodeAddress(peer: peer) } else { try await joiner.ownAddress() }
        let url = try settings.chooseURL(at: own)
        var rehearsal = settings
        try rehearsal.applyOptions()
        try await joiner.trial(at: own, url: url, site: site.change)
        func asNode(_ body: () throws -> Void) throws { try service?.asItsUser(body) ?? body() }
        try asNode(joiner.storeKey)
        let welcome = try await joiner.join(at: own, url: url, site: site.change)
        say("admitted as node \(welcome.node), at \(own.text) for nodes and \(url) for clients")
        try asNode { for note in try settings.inherit(welcome.settings) { say(note) } }
        try save(&settings)
        try asNode { try joiner.finish(welcome) }
    }

    /// The file to write, and whether it is that of the package's service.
    private func settingsFile(_ source: ServerSettings.Source) throws -> (String, isService: Bool) {
        if let file = source.file ?? source.environment["MAGPIE_CONFIG"]?.nonEmpty {
            return (URL(fileURLWithPath: file).path, false)
        }
        let data = try reportingMistakes { try source.read() }.resolved.data
        guard data.isEmpty else {
            return (URL(fileURLWithPath: data).appending(path: JoinSettings.file).path, false)
        }
        guard (try? InstalledService(data: "").requireInstalled()) != nil else {
            throw ValidationError("the package is not installed, so name a directory with --data")
        }
        guard geteuid() == 0 else {
            throw CommandFailure("this needs root to start the service: run it with sudo")
        }
        return (InstalledService.settings, true)
    }
}
