/// What the front end needs from a node, one port for each feature. Sockets get only ``sockets``;
/// HTTP routes and operators' calls use the others, too.
///
/// Every call of a port returns at once. Its answer comes exactly once, on another thread and never
/// inline. A full queue answers `unavailable` with a time to retry.
package struct NodePorts: Sendable {
    /// Live sessions, and what the node says about itself.
    package let sockets: any SocketPort
    /// New accounts.
    package let registrations: any RegistrationPort
    /// Devices, tokens and tickets.
    package let signIns: any SignInPort
    /// Names, pictures and passwords.
    package let profiles: any ProfilePort
    /// Friends, blocks, invitations and open groups.
    package let people: any PeoplePort
    /// What operators do about people.
    package let operators: any OperatorPort
    /// Messages and other changes to conversations.
    package let changes: any ChangePort
    /// Lists, members, marks and pages.
    package let conversations: any ConversationPort
    /// Search in messages.
    package let searches: any SearchPort
    /// Who is online.
    package let presence: any PresencePort
    /// Files on their way in.
    package let uploads: any UploadsPort
    /// Files on their way out.
    package let downloads: any DownloadPort
    /// Rows and files for a backup.
    package let backups: any BackupPort
    /// History from other programs.
    package let imports: any ImportPort
    /// Archives of conversations.
    package let exports: any ExportPort
    /// People's public keys and key backups.
    package let identities: any IdentityPort
    /// The keys of encrypted conversations.
    package let keyEpochs: any KeyEpochPort

    package init(
        sockets: any SocketPort, registrations: any RegistrationPort, signIns: any SignInPort,
        profiles: any ProfilePort, people: any PeoplePort, operators: any OperatorPort,
        changes: any ChangePort, conversations: any ConversationPort, searches: any SearchPort,
        presence: any PresencePort, uploads: any UploadsPort, downloads: any DownloadPort,
        backups: any BackupPort, imports: any ImportPort, exports: any ExportPort,
        identities: any IdentityPort, keyEpochs: any KeyEpochPort
    ) {
        self.sockets = sockets
        self.registrations = registrations
        self.signIns = signIns
        self.profiles = profiles
        self.people = people
        self.operators = operators
        self.changes = changes
        self.conversations = conversations
        self.searches = searches
        self.presence = presence
        self.uploads = uploads
        self.downloads = downloads
        self.backups = backups
        self.imports = imports
        self.exports = exports
        self.identities = identities
        self.keyEpochs = keyEpochs
    }
}
