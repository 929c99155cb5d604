/// Every limit a client can meet, in one place.
package struct Limits: Equatable, Sendable {
    /// Most bytes of a message's text.
    package var textBytes = 16_384
    /// Most bytes of one upload.
    package var mediaBytes: UInt64 = 2 << 30
    /// Most members of a group.
    package var members = 100_000
    /// Most blobs in one message.
    package var mediaPerMessage = 20
    /// Most bytes of a client's WebSocket frame.
    package var frameBytes = 65_536
    /// Most members named in one call.
    package var membersPerCall = 1_000
    /// Most mentions in one message.
    package var mentionsPerMessage = 256
    /// Most edits of one message: erasing it empties them all.
    package var editsPerMessage: UInt64 = 1_000
    /// Most bytes of a title, a display name or a file's name: 255 characters of any writing.
    package var nameBytes = 1_024
    /// Entries of a page.
    package let pageMax = 200
    /// Bytes of a page over HTTP; a longer one gets fewer entries, as on a WebSocket.
    package static let pageBytesMax = 512 << 10
    /// Entries of a page when none is asked for.
    package let pageDefault = 50
    /// Conversations in one `changed`.
    package var changedMax = 200
    /// Entries streamed per conversation on resume.
    package let resumeTailMax = 200
    /// Conversations in a resume's `have`.
    package let haveMax = 200
    /// Most members of a group whose members see each other's marks and presence.
    package var smallGroupMembers = 256
    /// Sends per user in ``sendWindowMs``.
    package var sendsPerWindow = 60
    /// The window of ``sendsPerWindow``.
    package let sendWindowMs: Milliseconds = 10_000
    /// Requests to a webhook in ``webhookWindowMs``. An outage fires many alerts at once, and few
    /// senders try again.
    package let webhookBurst = 600
    /// The window of ``webhookBurst``.
    package let webhookWindowMs: Milliseconds = 100_000
    /// Webhooks that a user makes in a day.
    package let newWebhooksPerDay = 60
    /// Sockets that a bot opens in a minute.
    package let botSocketsPerMinute = 10
    /// How often a user may be shown typing in ``sendWindowMs``.
    package let typingsPerWindow = 20
    /// How many signals of up to 1 KiB a user may send to single devices in ``sendWindowMs``.
    package let signalsPerWindow = 600
    /// Failed sign-ins per user and network and minute.
    package let failedSignInsPerMinute = 5
    /// Failed sign-ins per network in ten minutes, whoever is named: schools and offices have one
    /// address for all.
    package var failedSignInsPerNetwork = 200
    /// New accounts per network and hour.
    package let accountsPerNetwork = 1_000
    /// Calls that ring, per caller and minute.
    package let ringsPerMinute = 10
    /// Reports per user and hour.
    package let reportsPerHour = 20
    /// New identities per user and day: each makes everybody who writes to them answer a question.
    package let identitiesPerDay = 3
    /// Milliseconds of the node's work that one user may ask for at once.
    package var workMs = 2_000
    /// So long it takes until they may ask for as much again.
    package let workWindowMs: Milliseconds = 20_000
    /// False: `--rate-limits off`.
    package var isRateLimited = true
    /// By how many times these are higher than usual.
    package var rateFactor = 1
    /// How long (conversation, sender, cid) is remembered.
    package var dedupMs: Milliseconds = 30 * 24 * 3_600_000
    /// Seconds between a client's pings.
    package var heartbeatSeconds = 45
    /// So long a client may be silent. Browsers let a hidden tab ping only once a minute.
    package var silenceMs: Milliseconds = 90_000
    /// Presence time to live.
    package var presenceMs: Milliseconds = 300_000
    /// OFFLINE after a clean close.
    package var cleanCloseMs: Milliseconds = 20_000
    /// So long a device stays signed in without being used: a token's life.
    package var tokenMs: Milliseconds = 180 * 24 * 3_600_000
    /// A ticket's life.
    package let ticketMs: Milliseconds = 60_000
    /// Bytes unsent above which ephemeral frames are dropped.
    package let ephemeralBacklogBytes = 64 << 10
    /// Bytes unsent above which a conversation's queued entries become one gap.
    package let collapseBacklogBytes = 256 << 10
    /// Bytes unsent above which a socket is closed.
    package let closeBacklogBytes = 1 << 20
    /// No progress for so long closes a socket that has something unsent.
    package var stalledMs: Milliseconds = 15_000

    package init() {}
}
