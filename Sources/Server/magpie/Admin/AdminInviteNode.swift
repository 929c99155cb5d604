import ArgumentParser
import Bytes
import Foundation
import MagpieServer
import Platform
import WireProtocol

extension Admin {
    /// Prints the command with which a new machine joins.
    struct InviteNode: DestroyingCommand {
        static let configuration = CommandConfiguration(
            commandName: "invite-node",
            abstract: "Print the command that joins a new machine to this server or cluster.",
            discussion: """
                Run it on the machine of any node. Run the printed command on the new machine; it \
                works once. The first time, a single server restarts itself to listen for other \
                nodes, on port 9080 unless --peer says otherwise. It takes three nodes to survive \
                the loss of one.

                Examples:
                  magpie admin invite-node
                  magpie admin invite-node --peer 10.0.0.1:9080
                  magpie admin invite-node --replace 2
                  magpie admin invite-node --list
                  magpie admin invite-node --revoke 5f3a9c01
                """)
        @OptionGroup var target: Target
        @Option(help: "For a single server: where other nodes reach it, HOST or HOST:PORT.")
        var peer: String?
        @Option(
            name: .customLong("node-url"),
            help: "For a single server: where clients reach it, unless its settings say so.")
        var nodeURL: String?
        @Option(
            help: "How long the invitation works, such as 30min or 2d. (default: 1h)",
            transform: TimeSpan.init)
        var expires: TimeSpan?
        @Option(help: "The lost node that the new machine replaces.") var replace: UInt16?
        @Flag(help: "List the invitations instead.") var list: Bool = false
        @Option(help: "Revoke the invitation with this name instead.") var revoke: String?
        @OptionGroup var consent: Consent

        private static let usualLifeMs: UInt64 = 3_600_000

        func validate() throws {
            let invites = peer != nil || nodeURL != nil || expires != nil || replace != nil
            guard [invites, list, revoke != nil].count(where: \.self) <= 1 else {
                throw ValidationError("--list and --revoke go with no other option")
            }
            guard expires?.milliseconds ?? 0 <= JoiningStatus.lifeMsMax else {
                throw ValidationError("--expires: at most 30 days")
            }
        }

        func survey() async throws -> Destruction {
            let access = try await target.access.find()
            let joining = ClusterCalls.joining()
            let answer = try await access.answer(joining)
            if answer.status == 404, access.token != nil {
                throw CommandFailure("this server's release takes no joins: upgrade it first")
            }
            let body = try access.accepted(answer)
            let status = try joining.output(of: body)
            var plan = Destruction(
                losses: [], question: "Restart the server?", destroysData: false,
                keepsOutputClean: true, perform: { target.print(status, json: body) })
            if let revoke {
                plan.perform = {
                    try await target.change(
                        ClusterCalls.revokeNodeInvite(revoke.lowercased()),
                        saying: "the invitation is revoked")
                }
            }
            if list || revoke != nil { return plan }
            guard let server = access.server else {
                throw CommandFailure(
                    "an invitation needs a key in the node's data directory: run this on its "
                        + "machine, as root or as the user who runs it")
            }
            let address = try newAddress(status)
            if let address {
                plan.losses = [
                    "The server restarts, to listen for other nodes at \(address.text). Clients "
                        + "reconnect by themselves."
                ]
            }
            plan.perform = {
                var ready = access
                if let address {
                    ready = try await restart(access, server, at: address)
                    markSettings(of: server)
                }
                try await invite(through: ready, server)
            }
            return plan
        }

        /// Where the server is to listen for other nodes, unless it does so already.
        private func newAddress(_ status: JoiningStatus) throws -> NodeAddress? {
            let address = try (peer ?? status.peer).map(NodeAddress.init) ?? .ofThisMachine()
            let isSame = address.text == status.peer && [nil, status.url].contains(nodeURL)
            if isSame { return nil }
            guard status.nodeCount == 1 else {
                throw CommandFailure(
                    "--peer and --node-url are this node's own addresses, which the others know "
                        + "already. Give those of the new machine to 'magpie join'")
            }
            if let replace { throw CommandFailure("this server has no node \(replace) to replace") }
            return address
        }

        /// Has the server listen at an address, and waits until it serves again.
        private func restart(_ access: OperatorAccess, _ server: RunningServer, at: NodeAddress)
            async throws -> OperatorAccess
        {
            try await access.ask(ClusterCalls.listen(at.text, nodeURL))
            say("the server restarts")
            // The new run has the same process id, and other sockets.
            for _ in 0..<1_200 where kill(server.process, 0) == 0 {
                try await ContinuousClock().sleep(for: .milliseconds(250))
                let running = RunningServer.all().first { $0.process == server.process }
                guard let running, !running.sockets.contains(where: server.sockets.contains),
                    let access = await OperatorAccess(to: running),
                    (try? await access.body(of: HealthCalls.ready())) != nil
                else { continue }
                return access
            }
            throw CommandFailure("the server has not come back: look at its log")
        }

        /// Keeps the machine from starting a new server under the old name once its disk is lost.
        private func markSettings(of server: RunningServer) {
            let file = SettingsOnDisk(path: InstalledService.settings)
            if let old = try? file.read(), var settings = try? SettingsText(old),
                settings["data"] == .text(server.directory),
                (try? settings.set("joined", .text("true"))) != nil,
                (try? file.write(settings.text, over: old)) != nil
            {
                return
            }
            say(
                "Add \"joined: true\" to this server's settings, or \"--joined on\" to its "
                    + "options. It then refuses to start empty if its disk is lost.")
        }

        private func invite(through access: OperatorAccess, _ server: RunningServer) async throws {
            let lifeMs = expires?.milliseconds ?? Self.usualLifeMs
            let request = ClusterCalls.inviteNode(lifeMs, replace)
            var answer = try await access.answer(request)
            // The cluster may just have changed its map, or not yet miss a node that has stopped.
            for _ in 0..<6 where answer.status == 409 {
                try await ContinuousClock().sleep(for: .milliseconds(400))
                answer = try await access.answer(request)
            }
            let status = try request.output(of: access.accepted(answer))
            guard let invitation = status.invitations.first, let peer = status.peer,
                let id = UInt32(invitation.name, radix: 16),
                let fingerprint = status.fingerprint.flatMap(Hex.decode),
                let key = NodeKeys(in: server.directory).invitationKey(ownedBy: server.user)
            else {
                throw CommandFailure("\(server.directory)/\(NodeKeys.folder) cannot be read")
            }
            let expiresAtMs = invitation.expiresAtMs.value
            let code = JoinCode(
                invitation: id, expiresAtMs: expiresAtMs, fingerprint: fingerprint, key: key)
            let command = "magpie join \(peer.shellWord) \(code.text)"
            guard !target.json else {
                let fields = [
                    "command": command, "name": invitation.name, "expiresAtMs": "\(expiresAtMs)",
                ]
                return print(try OperatorJSON.text(of: fields))
            }
            say(
                "Invitation \(invitation.name) works once, until \(shownTime(expiresAtMs)).\n"
                    + "Keep it secret: it gives a machine all data.\nRun this on the new machine, "
                    + "as root if it has the package, or else with --data DIRECTORY"
                    + (status.url?.hasPrefix("https:") == true
                        ? ".\nAdd --domain NAME, or --public-url https://NAME behind a proxy:"
                        : ":")
                    + "\n")
            print(command.escaped)
        }
    }
}

extension JoiningStatus: ShownAnswer {
    var lines: [String] {
        if invitations.isEmpty { return ["no invitations"] }
        let nowMs = UInt64(Date.now.timeIntervalSince1970 * 1_000)
        return ["name      by node  expires               state"]
            + invitations.map { invitation in
                let endMs = invitation.expiresAtMs.value
                let open = "open" + (invitation.replaces.map { ", replaces node \($0)" } ?? "")
                return column(invitation.name, 10) + column("\(invitation.issuer)", 9)
                    + column(shownTime(endMs), 22)
                    + (invitation.usedBy.map { "used by node \($0)" }
                        ?? (endMs <= nowMs ? "expired" : open))
            }
    }
}
