import ChatModel
import Logging
import Routing
import WireProtocol

/// Tells whoever starts a server that has no account, and asks for invitations, how to get in.
struct FirstAccount: Sendable {
    let routes: Routes
    let settings: ServerConfiguration
    let logger: Logger

    /// The link makes an operator, so the log names only the command that prints one.
    func announce(at url: String, showing show: (@Sendable (String) -> Void)?) {
        guard settings.registration != .open else { return }
        routes.call(SignInCalls.getRegistration, (), by: nil) { state in
            guard (try? state.get())?.isEmpty == true else { return }
            logger.notice(
                "nobody has an account yet: 'magpie admin invite first' prints a link for yours")
            guard let show else { return }
            routes.call(InvitationCalls.inviteFirstAccount, (), by: nil) { result in
                guard case .success(let made) = result else { return }
                show(made.invitation.id.link(at: settings.outsideURL ?? url))
            }
        }
    }
}
