import ArgumentParser
import ChatModel
import WireProtocol

// The commands that take something from an account.
extension AdminUser {
    /// The option of the commands that dismiss an account.
    struct Keeping: ParsableArguments {
        @Flag(help: "Do not revoke the bot tokens and webhooks that the account knows.")
        var keepIntegrations = false
    }

    struct RemoveAdmin: DestroyingCommand {
        static let configuration = CommandConfiguration(
            commandName: "remove-admin",
            abstract: "Revoke an account's operator rights.",
            discussion: """
                Bot tokens and other people's invitations that it has seen stop working.

                Examples:
                  magpie admin user remove-admin bea
                  magpie admin user remove-admin bea --keep-integrations
                """)
        @OptionGroup var account: Named
        @OptionGroup var keeping: Keeping
        @OptionGroup var consent: Consent

        func survey() async throws -> Destruction {
            let held = try await Holdings(of: account)
            return Destruction(
                losses: try await held.secrets(.demote, keeping),
                question: "Take the rights from \(held.name)?", destroysData: false,
                keepsOutputClean: true,
                perform: {
                    try await account.change(
                        AccountAdminCalls.removeOperator(account.name, keeping.keepIntegrations),
                        saying: "is not an operator")
                })
        }
    }

    struct ResetPassword: DestroyingCommand {
        static let configuration = CommandConfiguration(
            commandName: "reset-password",
            abstract: "Give an account a new password, and sign its devices out.",
            discussion: """
                The password is shown only once. The account's invitations are revoked. A second \
                factor stays: see 'remove-second-factor'.

                Example:
                  magpie admin user reset-password bea
                """)
        @OptionGroup var account: Named
        @OptionGroup var consent: Consent

        func survey() async throws -> Destruction {
            let held = try await Holdings(of: account)
            guard held.account.guestUntilMs == nil, !held.account.usesProvider else {
                throw CommandFailure("guests and the provider's accounts have no password")
            }
            return Destruction(
                losses: try await ["The password of \(held.name) will be replaced."]
                    + held.devices + held.invitations(),
                question: "Reset the password?", destroysData: false, keepsOutputClean: true,
                perform: {
                    try await account.target.show(AccountAdminCalls.resetPassword(account.name))
                })
        }
    }

    struct SignOut: DestroyingCommand {
        static let configuration = CommandConfiguration(
            commandName: "sign-out",
            abstract: "Sign an account out on all devices.",
            discussion: """
                The password stays valid. The account's invitations are revoked.

                Example:
                  magpie admin user sign-out bea
                """)
        @OptionGroup var account: Named
        @OptionGroup var consent: Consent

        func survey() async throws -> Destruction {
            let held = try await Holdings(of: account)
            return Destruction(
                losses: try await held.devices + held.stay + held.invitations(),
                question: "Sign \(held.name) out?",
                destroysData: false, keepsOutputClean: true,
                perform: {
                    try await account.change(
                        AccountAdminCalls.signOutAccount(account.name),
                        saying: "is signed out on all devices")
                })
        }
    }

    struct Disable: DestroyingCommand {
        static let configuration = CommandConfiguration(
            commandName: "disable",
            abstract: "Sign an account out, and keep it from signing in.",
            discussion: """
                Its messages and groups stay. Its invitations, its webhooks and the bot tokens \
                that it has seen stop working. 'enable' lets the person in again.

                Examples:
                  magpie admin user disable bea
                  magpie admin user disable bea --keep-integrations
                """)
        @OptionGroup var account: Named
        @OptionGroup var keeping: Keeping
        @OptionGroup var consent: Consent

        func survey() async throws -> Destruction {
            let held = try await Holdings(of: account)
            return Destruction(
                losses: try await held.devices + held.stay + held.invitations()
                    + held.secrets(.disable, keeping) + held.role(),
                question: "Disable \(held.name)?", destroysData: false, keepsOutputClean: true,
                perform: {
                    try await account.change(
                        AccountAdminCalls.disableAccount(account.name, keeping.keepIntegrations),
                        saying: "is disabled and signed out")
                })
        }
    }

    struct Delete: DestroyingCommand {
        static let configuration = CommandConfiguration(
            commandName: "delete",
            abstract: "Delete an account permanently.",
            discussion: """
                Its name, picture, password and devices are deleted, and it leaves its groups. Its \
                messages stay under "Deleted account" unless you erase them, which can take \
                minutes. Nobody can take the user name again. The command says how much it will \
                delete, and asks first. In a script it needs --yes.

                Examples:
                  magpie admin user delete bea
                  magpie admin user delete bea --keep-integrations
                  magpie admin user delete bea --erase-messages --dry-run
                  magpie admin user delete bea --erase-messages --yes
                """)
        @Flag(help: "Erase all its messages, too.") var eraseMessages = false
        @OptionGroup var account: Named
        @OptionGroup var keeping: Keeping
        @OptionGroup var consent: Consent

        func survey() async throws -> Destruction {
            let held = try await Holdings(of: account, mayBeDeleted: true)
            let deletion = AccountAdminCalls.deleteAccount(
                account.name, eraseMessages, keeping.keepIntegrations)
            let what = account.name + (eraseMessages ? " and all their messages" : "")
            return Destruction(
                losses: try await held.identity + held.devices + held.invitations()
                    + held.secrets(.delete, keeping)
                    + held.conversations(erasingMessages: eraseMessages) + held.role(),
                question: "Delete \(what)? This cannot be undone.",
                keepsOutputClean: true,
                perform: {
                    // The server answers once it has been through all the account's conversations.
                    try await account.target.change(
                        deletion, seconds: 86_400, saying: "deleted \(what)")
                })
        }
    }
}
