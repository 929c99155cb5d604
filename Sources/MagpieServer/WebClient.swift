import Bytes
import Gateway
import NIOCore

/// The web client's files, built into the program, so that every node serves it with nothing
/// beside it.
enum WebClient {
    /// The files by path.
    static let files: [String: StaticFile] = {
        var files: [String: StaticFile] = [:]
        for (name, bytes) in content {
            files["/" + name] = StaticFile(
                bytes: ByteBuffer(bytes: bytes),
                gzip: Gzip.compress(bytes).map { ByteBuffer(bytes: $0) }, type: type(of: name),
                tag: String(Checksum.xxh3(bytes), radix: 36))
        }
        return files
    }()

    private static let content: [(String, [UInt8])] = [
        ("app.js", PackageResources.app_js),
        ("icon.svg", PackageResources.icon_svg),
        ("index.html", PackageResources.index_html),
        ("style.css", PackageResources.style_css),
        ("chat/begin.js", PackageResources.begin_js),
        ("chat/composer.js", PackageResources.composer_js),
        ("chat/details.js", PackageResources.details_js),
        ("chat/group.js", PackageResources.group_js),
        ("chat/list.js", PackageResources.list_js),
        ("chat/message.js", PackageResources.message_js),
        ("chat/mine.js", PackageResources.mine_js),
        ("chat/pane.js", PackageResources.pane_js),
        ("chat/search.js", PackageResources.search_js),
        ("chat/summary.js", PackageResources.summary_js),
        ("data/api.js", PackageResources.api_js),
        ("data/conversation.js", PackageResources.conversation_js),
        ("data/draft.js", PackageResources.draft_js),
        ("data/look.js", PackageResources.look_js),
        ("data/relations.js", PackageResources.relations_js),
        ("data/session.js", PackageResources.session_js),
        ("data/socket.js", PackageResources.socket_js),
        ("data/store.js", PackageResources.store_js),
        ("parts/controls.js", PackageResources.controls_js),
        ("parts/dialog.js", PackageResources.dialog_js),
        ("parts/dom.js", PackageResources.dom_js),
        ("parts/listing.js", PackageResources.listing_js),
        ("parts/menu.js", PackageResources.menu_js),
        ("parts/pages.js", PackageResources.pages_js),
        ("parts/times.js", PackageResources.times_js),
        ("people/finder.js", PackageResources.finder_js),
        ("people/friends.js", PackageResources.friends_js),
        ("people/groups.js", PackageResources.groups_js),
        ("people/invitations.js", PackageResources.invitations_js),
        ("people/invited.js", PackageResources.invited_js),
        ("people/person.js", PackageResources.person_js),
        ("people/provider.js", PackageResources.provider_js),
        ("people/settings.js", PackageResources.settings_js),
        ("people/welcome.js", PackageResources.welcome_js),
        ("server/accounts.js", PackageResources.accounts_js),
        ("server/reports.js", PackageResources.reports_js),
        ("server/server.js", PackageResources.server_js),
    ]

    private static func type(of name: String) -> String {
        switch name.split(separator: ".").last {
        case "html": "text/html; charset=utf-8"
        case "css": "text/css; charset=utf-8"
        case "js": "text/javascript; charset=utf-8"
        case "svg": "image/svg+xml"
        default: "application/octet-stream"
        }
    }
}
