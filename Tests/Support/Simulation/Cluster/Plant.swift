#if PlantedBugs
    import Bytes
#endif

/// Bugs that are planted to prove that the checkers see: each must be found within 200 seeds.
///
/// Some are faulty seams; the others are compiled into the product under the package trait
/// `PlantedBugs` alone, so that no release ever holds them.
package enum Plant: String, Sendable, Codable, CaseIterable {
    case skipSync = "skip-sync"
    case unsyncedTail = "unsynced-tail"
    case forgetVote = "forget-vote"
    case forgetReleasedVote = "forget-released-vote"
    case commitOldTerm = "commit-old-term"
    case cutRot = "cut-rot"
    case snapshotWithoutDedup = "snapshot-without-dedup"
    case earlyRead = "early-read"
    case answerByIndex = "answer-by-index"
    case earlyAcknowledgement = "early-acknowledgement"
    case splitCut = "split-cut"
    case localTime = "local-time"
    case returningFeed = "returning-feed"
    case unflushedInstall = "unflushed-install"
    case acceptOldEpoch = "accept-old-epoch"
    case findErased = "find-erased"
    case forgetEdit = "forget-edit"
    case searchAfterLeaving = "search-after-leaving"
    case trustOldIndex = "trust-old-index"
    case skipLeaseWait = "skip-lease-wait"
    case ignoreBlock = "ignore-block"
    case lateSend = "late-send"
    case shareBytes = "share-bytes"
    case skipStocktaking = "skip-stocktaking"
    case dropCondemned = "drop-condemned"
    case earlyUploadAnswer = "early-upload-answer"
    case learnerCounts = "learner-counts"
    case votersInOneZone = "voters-in-one-zone"
    case promoteWithoutFiles = "promote-without-files"
    case ownerStartsEmpty = "owner-starts-empty"
    case positionOvertakes = "position-overtakes"
    case relayKeepsRevoked = "relay-keeps-revoked"
    case cacheSkipsCheck = "cache-skips-check"
    case writeBehindSplit = "write-behind-split"
    case childBeforeCut = "child-before-cut"
    case barrierOnParent = "barrier-on-parent"
    case wideSnapshot = "wide-snapshot"
    case shortDueList = "short-due-list"
    case dropBeforeConfirmed = "drop-before-confirmed"
    case confirmOldEpoch = "confirm-old-epoch"
    case absentIsNo = "absent-is-no"
    case reclaimOnSilence = "reclaim-on-silence"
    case reusedReplica = "reused-replica"
    case switchWithoutMissed = "switch-without-missed"

    /// What is wrong with it.
    package var summary: String {
        switch self {
        case .skipSync: "a sync returns at once and makes nothing durable"
        case .unsyncedTail: "recovery does not sync the tail that it then acts on"
        case .forgetVote: "a restarted replica has forgotten its vote"
        case .forgetReleasedVote: "a vote goes with the segment that holds it"
        case .commitOldTerm: "an entry of an older term is decided by counting copies"
        case .cutRot: "the log is cut at any bad checksum"
        case .snapshotWithoutDedup: "a shard snapshot leaves out which messages are known"
        case .earlyRead: "a new leader answers reads before it has decided anything"
        case .answerByIndex: "a change is acknowledged when another leader's entry took its place"
        case .earlyAcknowledgement: "a follower acknowledges before its disk has"
        case .splitCut: "a cut leaves one keyspace out"
        case .localTime: "apply takes the time of its own clock"
        case .returningFeed: "the feed of one who was put out keeps the conversation"
        case .unflushedInstall: "a snapshot is installed under rows of the memtable"
        case .acceptOldEpoch: "a leader takes commands that were sent under an older map"
        case .findErased: "the search index keeps what was erased"
        case .forgetEdit: "the search index does not hear of edits"
        case .searchAfterLeaving: "one who was put out still searches what is said after"
        case .trustOldIndex: "a search index that is behind the tables is taken for whole"
        case .skipLeaseWait: "closing an account is acknowledged while other nodes hold leases"
        case .ignoreBlock: "apply accepts the messages of a blocked user"
        case .lateSend: "apply takes a send whose files were reclaimed since their look-up"
        case .shareBytes: "equal uploads share their bytes"
        case .skipStocktaking: "a node keeps the files that were deleted while it was away"
        case .dropCondemned: "bytes go when their file is condemned, before a backup has them"
        case .earlyUploadAnswer: "an upload is acknowledged when a copy has only begun"
        case .learnerCounts: "a learner's copy counts towards an upload's majority"
        case .votersInOneZone: "the planner fills one zone with voters before the next"
        case .promoteWithoutFiles: "a learner gets a vote before it has the files"
        case .ownerStartsEmpty: "a restarted owner of presence forgets who is connected"
        case .positionOvertakes: "a feed position passes the events that wait for a relay"
        case .relayKeepsRevoked: "a node leaves it to a relay to end a signed-out socket"
        case .cacheSkipsCheck: "a relay serves a cached file without asking its node"
        case .writeBehindSplit: "a parent applies commands for the slots of its child"
        case .childBeforeCut: "a child votes before a durable cut names it"
        case .barrierOnParent: "a barrier on the parent counts for its child"
        case .wideSnapshot: "a parent's snapshot covers the slots of its children"
        case .shortDueList: "a file is deleted by due times that omit a child"
        case .dropBeforeConfirmed: "a copy is dropped before all its holders have the file"
        case .confirmOldEpoch: "a node confirms a file under another map than the asker's"
        case .absentIsNo: "a row of a shard that is down counts as absent"
        case .reclaimOnSilence: "a shard that is down counts as showing no file"
        case .reusedReplica: "a dropped replica returns under its old name"
        case .switchWithoutMissed: "sockets are not told of a gap between two sources"
        }
    }

    /// True when the simulator's own seams make it.
    var isSeam: Bool { self == .skipSync || self == .unsyncedTail }

    /// True when this build can have it.
    package var isAvailable: Bool {
        #if PlantedBugs
            true
        #else
            isSeam
        #endif
    }

    /// Turns a bug of the product on for the whole process, or all off.
    static func plant(_ plant: Plant?) {
        #if PlantedBugs
            PlantedBug.plant(plant?.bug)
        #endif
    }

    #if PlantedBugs
        private var bug: PlantedBug? {
            switch self {
            case .skipSync, .unsyncedTail: nil
            case .forgetVote: .forgetVote
            case .forgetReleasedVote: .forgetReleasedVote
            case .commitOldTerm: .commitOldTerm
            case .cutRot: .cutRot
            case .snapshotWithoutDedup: .snapshotWithoutDedup
            case .earlyRead: .earlyRead
            case .answerByIndex: .answerByIndex
            case .earlyAcknowledgement: .earlyAcknowledgement
            case .splitCut: .splitCut
            case .localTime: .localTime
            case .returningFeed: .returningFeed
            case .unflushedInstall: .unflushedInstall
            case .acceptOldEpoch: .acceptOldEpoch
            case .findErased: .findErased
            case .forgetEdit: .forgetEdit
            case .searchAfterLeaving: .searchAfterLeaving
            case .trustOldIndex: .trustOldIndex
            case .skipLeaseWait: .skipLeaseWait
            case .ignoreBlock: .ignoreBlock
            case .lateSend: .lateSend
            case .shareBytes: .shareBytes
            case .skipStocktaking: .skipStocktaking
            case .dropCondemned: .dropCondemned
            case .earlyUploadAnswer: .earlyUploadAnswer
            case .learnerCounts: .learnerCounts
            case .votersInOneZone: .votersInOneZone
            case .promoteWithoutFiles: .promoteWithoutFiles
            case .ownerStartsEmpty: .ownerStartsEmpty
            case .positionOvertakes: .positionOvertakes
            case .relayKeepsRevoked: .relayKeepsRevoked
            case .cacheSkipsCheck: .cacheSkipsCheck
            case .writeBehindSplit: .writeBehindSplit
            case .childBeforeCut: .childBeforeCut
            case .barrierOnParent: .barrierOnParent
            case .wideSnapshot: .wideSnapshot
            case .shortDueList: .shortDueList
            case .dropBeforeConfirmed: .dropBeforeConfirmed
            case .confirmOldEpoch: .confirmOldEpoch
            case .absentIsNo: .absentIsNo
            case .reclaimOnSilence: .reclaimOnSilence
            case .reusedReplica: .reusedReplica
            case .switchWithoutMissed: .switchWithoutMissed
            }
        }
    #endif
}
