import ArgumentParser
package import ChatModel
import WireProtocol

extension AdminUser {
    struct RemoveSecondFactor: DestroyingCommand {
        static let configuration: CommandConfiguration = CommandConfiguration(
            commandName: "remove-second-factor",
            abstract: "Turn an account's second factor off, and sign its devices out.",
            discussion: """
                Use it for somebody who has lost both their authenticator app and their spare \
                codes. Make sure first that the person who asks owns the account.

                Example:
                  magpie admin user remove-second-factor bea
                """)
        @OptionGroup var account: Named
        @OptionGroup var consent: Consent

        func survey() async throws -> Destruction {
            let held = try await Holdings(of: account)
            guard held.account.hasSecondFactor else {
                throw CommandFailure("\(held.name) has no second factor")
            }
            return Destruction(
                losses: try await ["The password alone will open the account of \(held.name)."]
                    + held.devices + held.invitations(),
                question: "Remove the second factor?", keepsOutputClean: true,
                perform: {
                    try await account.target.change(
                        SecondFactorCalls.removeSecondFactor(account.name),
                        saying: "\(account.name) has no second factor now")
                })
        }
    }
}

extension SecondFactorRequirement: ExpressibleByArgument {
    /// The words for `--help`.
    package static var allValueStrings: [String] { allCases.map(\.name) }

    package init?(argument: String) { self.init(name: argument) }
}
