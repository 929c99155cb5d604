import ArgumentParser
import Foundation
import MagpieServer
import WireProtocol

/// `magpie health`: asks `/readyz` where there is no other HTTP client, as in a container.
struct Health: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "health",
        abstract: "Check whether a server is ready for clients.",
        discussion: """
            Finds the server as magpie admin does, with or without HTTPS, and requests /readyz. \
            The exit code is 0 if it serves clients. Otherwise it is 1, and one line says why.

            Examples:
              magpie health
              magpie health --data ./data
              magpie health --url https://chat.example.org
            """)

    @OptionGroup var access: OperatorAccess.Options

    func run() async throws {
        let answer = String(
            decoding: try await access.find().body(of: HealthCalls.ready()), as: UTF8.self)
        // A web server that answers every path is not a node that is ready.
        guard answer.hasPrefix("ready") else {
            throw CommandFailure("the answer to /readyz is not Magpie's; check --url")
        }
        print(answer.trimmingCharacters(in: .newlines).escaped)
    }
}
