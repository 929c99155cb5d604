import ChatModel

/// The questions of one feature, over the same snapshot as the questions that all features share.
protocol FeatureQueries {
    associatedtype View: RowView
    var chat: ChatQueries<View> { get }
}

extension FeatureQueries {
    var view: View { chat.view }
    var limits: Limits { chat.limits }
    var shards: ShardMap { chat.shards }
    var lists: ListCache? { chat.lists }
}

extension ChatQueries {
    package var admission: AdmissionQueries<View> { AdmissionQueries(chat: self) }
    package var blobs: BlobQueries<View> { BlobQueries(chat: self) }
    package var bots: BotQueries<View> { BotQueries(chat: self) }
    package var callSeats: CallSeatQueries<View> { CallSeatQueries(chat: self) }
    package var chores: ChoreQueries<View> { ChoreQueries(chat: self) }
    package var cluster: ClusterQueries<View> { ClusterQueries(chat: self) }
    package var deletion: DeletionQueries<View> { DeletionQueries(chat: self) }
    package var encryption: EncryptionQueries<View> { EncryptionQueries(chat: self) }
    package var exports: ExportQueries<View> { ExportQueries(chat: self) }
    package var feeds: FeedQueries<View> { FeedQueries(chat: self) }
    package var imports: ImportQueries<View> { ImportQueries(chat: self) }
    package var inbox: InboxQueries<View> { InboxQueries(chat: self) }
    package var inventory: InventoryQueries<View> { InventoryQueries(chat: self) }
    package var list: ListQueries<View> { ListQueries(chat: self) }
    package var mentions: MentionQueries<View> { MentionQueries(chat: self) }
    package var oldData: OldDataQueries<View> { OldDataQueries(chat: self) }
    package var programs: ProgramQueries<View> { ProgramQueries(chat: self) }
    package var push: PushQueries<View> { PushQueries(chat: self) }
    package var relations: RelationQueries<View> { RelationQueries(chat: self) }
    package var reports: ReportQueries<View> { ReportQueries(chat: self) }
    package var retention: RetentionQueries<View> { RetentionQueries(chat: self) }
    package var search: SearchQueries<View> { SearchQueries(chat: self) }
    package var secondFactor: SecondFactorQueries<View> { SecondFactorQueries(chat: self) }
    package var threads: ThreadQueries<View> { ThreadQueries(chat: self) }
}
