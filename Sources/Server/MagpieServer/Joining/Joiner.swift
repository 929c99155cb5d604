import Bytes
package import ChatModel
import Foundation
import NodeCore
import NodeDirectory
import PeerLink
import Platform

/// The new machine's side of a join. Each step can be repeated after a kill:
///
///     trial ──▶ the key is stored ──▶ admission ──▶ the settings ──▶ the roster
///
/// Nothing is written before the trial has passed. The cluster knows a machine that asks again by
/// its key, and the roster shows that all steps are done.
package struct Joiner: Sendable {
    /// What the cluster has given a machine.
    package struct Welcome: Sendable {
        let roster: Roster
        let generation: UInt64
        /// The inviting node's settings.
        package let settings: SharedSettings

        /// The new node's number.
        package var node: UInt16 { roster.node }
    }

    private static let attemptsMax: Int = 10

    private let inviter: String
    private let code: JoinCode
    private let directory: String
    private let nodeKey: [UInt8]
    private let call: JoinCall

    /// Throws unless the directory is empty, or holds only what an unfinished join has left.
    package init(inviter: NodeAddress, code: JoinCode, directory: String) throws {
        (self.inviter, self.code, self.directory) = (inviter.text, code, directory)
        try Departure(from: directory, LinuxFileSystem()).requireNone()
        let own = ["lost+found", NodeKeys.folder, Roster.file, JoinSettings.file]
        let found = try LinuxFileSystem().listIfPresent(directory).filter { name in
            !own.contains { [$0, $0 + ".new", $0 + ".next", $0 + ".bak"].contains(name) }
        }
        if let name = found.first {
            throw ConfigurationError(
                "\(directory) is not empty (it has \(name.escaped)), and a node joins without "
                    + "data of its own: stop any server that uses it and move it away, or choose "
                    + "another --data")
        }
        nodeKey = try NodeKeys(in: directory).nodeKey() ?? NodeKeys.makeNodeKey()
        call = JoinCall(as: try PeerIdentity(pem: nodeKey, authorities: []))
    }

    /// The number of the node in a directory, if it has joined with this code.
    package static func node(in directory: String, joinedWith code: JoinCode) throws -> UInt16? {
        try Roster.read(in: directory, LinuxFileSystem())
            .flatMap { $0.invitation == code.invitation ? $0.node : nil }
    }

    /// The address from which this machine reaches the cluster, with the usual port.
    package func ownAddress() async throws -> NodeAddress {
        do {
            return try NodeAddress(peer: await call.ownHost(towards: inviter))
        } catch let failure as JoinCall.Failure {
            throw explain(failure)
        }
    }

    /// Finds out whether the machine could join. It changes nothing, here or there.
    package func trial(at address: NodeAddress, url: String, site: SiteChange) async throws {
        _ = try await call.listening(at: address) {
            try await ask(question(address, url, site, isTrial: true))
        }
    }

    /// Stores the key, which must outlive a kill once the cluster knows it.
    package func storeKey() throws {
        try LinuxFileSystem().makeDirectory(directory)
        try NodeKeys(in: directory).store(nodeKey: nodeKey)
    }

    /// Has the cluster list the machine.
    package func join(at address: NodeAddress, url: String, site: SiteChange) async throws
        -> Welcome
    {
        let answer = try await ask(question(address, url, site, isTrial: false))
        guard let roster = answer.roster.flatMap({ Roster(decoding: Array($0)) }),
            let settings = answer.settings
        else { throw explain(.stranger) }
        return Welcome(roster: roster, generation: answer.generation ?? 0, settings: settings)
    }

    /// Makes the directory that of a node.
    package func finish(_ welcome: Welcome) throws {
        try NodeKeys(in: directory).store(generation: welcome.generation)
        try welcome.roster.write(in: directory, LinuxFileSystem())
    }

    private func question(_ address: NodeAddress, _ url: String, _ site: SiteChange, isTrial: Bool)
        -> JoinQuestion
    {
        JoinQuestion(
            release: Release.version, isTrial: isTrial, invitation: code.invitation,
            proof: Data(code.proof), peer: address.text, url: url, region: site.region,
            zone: site.zone, standby: site.isStandby)
    }

    /// Two joins at once change the same map, so one of them has to ask again.
    private func ask(_ question: JoinQuestion) async throws -> JoinAnswer {
        let bytes = Array(try JSONEncoder().encode(question))
        guard bytes.count <= JoinCall.questionBytesMax else {
            throw ConfigurationError("the node's URL, address or labels are too long: shorten them")
        }
        var reason = "the node at \(inviter) takes no joins now"
        for attempt in 0..<Self.attemptsMax {
            if attempt > 0 { try await ContinuousClock().sleep(for: .milliseconds(500)) }
            let reply: [UInt8]
            do {
                reply = try await call.ask(bytes, at: inviter, expecting: code.fingerprint)
            } catch {
                throw explain(error)
            }
            guard let answer = try? JSONDecoder().decode(JoinAnswer.self, from: Data(reply)) else {
                continue
            }
            guard let refusal = answer.refusal?.escaped else { return answer }
            guard answer.isPassing == true else { throw ConfigurationError(refusal) }
            reason = refusal
        }
        throw ConfigurationError(
            "\(reason). See 'magpie admin status' there, and run this command again")
    }

    private func explain(_ failure: JoinCall.Failure) -> ConfigurationError {
        switch failure {
        case .unreachable:
            ConfigurationError(
                "no node answers at \(inviter): see that it runs, and that its firewall lets this "
                    + "machine reach that port. If it is lost, get an invitation from another node")
        case .stranger:
            ConfigurationError(
                "what answers at \(inviter) is not the node that made this invitation, so nothing "
                    + "was sent to it: check the address, or get another invitation")
        }
    }
}
