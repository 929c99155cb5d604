import ChatEngine
package import ChatModel
package import LSMTree
package import Platform

/// Decides what a node refuses because of its disk: for lack of room or of file descriptors, or
/// because a table is corrupt. Any thread may ask.
package struct DiskAdmission: Sendable {
    private static let fullRetryMs: Milliseconds = 60_000
    private static let filesRetryMs: Milliseconds = 2_000

    private let disk: DiskWatch
    private let tree: Tree

    package init(disk: DiskWatch, tree: Tree) {
        self.disk = disk
        self.tree = tree
    }

    /// Why a command must not get into the log as the disk is now; nil when it may.
    ///
    /// Erasures make room, so they are always admitted. What users add is refused first. The node's
    /// own writes, such as lists and last seen times, go on until the room is used up.
    ///
    /// A command that may read a corrupt table is refused too: once committed, it could not be
    /// applied, and the node would have to stop. Only a single node runs with such a table.
    func refusal(of command: Command, _ terms: CommandTerms) -> ServiceError? {
        if isOverCorruption(command, terms) {
            return ServiceError(
                .readOnly, "what this changes is in a damaged table: see the server's log",
                retryAfterMs: Self.fullRetryMs)
        }
        if disk.takesAll, !disk.isDirectoryGone { return nil }
        if terms.effect == .addition { return additionRefusal }
        return disk.room == .exhausted && terms.effect == .routine ? .diskIsFull : nil
    }

    /// Why users can't add anything now; nil when they can.
    package var additionRefusal: ServiceError? {
        if disk.isDirectoryGone {
            return ServiceError(
                .unavailable, "the server's data directory is gone: see its log",
                retryAfterMs: Self.fullRetryMs)
        }
        if disk.takesAll { return nil }
        let report = disk.report
        if report.room != .ample { return inodeRefusal ?? .diskIsFull }
        return report.isOutOfFiles ? Self.tooManyFiles : nil
    }

    /// Why no upload may begin although bytes are free; nil when there are inodes enough.
    package var inodeRefusal: ServiceError? {
        guard disk.report.folderWithoutInodes != nil else { return nil }
        return ServiceError(
            .readOnly, "the server's disk has no inodes left for more files; try again later",
            retryAfterMs: Self.fullRetryMs)
    }

    /// Whether the disk takes so many more bytes of an upload.
    package func admits(upload bytes: UInt64) -> Bool { disk.admits(upload: bytes) }

    /// What a client is told when the disk could not do something for want of room or descriptors;
    /// nil when something is broken.
    package static func refusal(for error: DiskError) -> ServiceError? {
        switch error.reason {
        case .noSpace: .diskIsFull
        case .tooManyFiles: tooManyFiles
        default: nil
        }
    }

    private static var tooManyFiles: ServiceError {
        ServiceError(
            .unavailable, "the server has too many files open; try again later",
            retryAfterMs: filesRetryMs)
    }

    private func isOverCorruption(_ command: Command, _ terms: CommandTerms) -> Bool {
        guard tree.hasCorruption else { return false }
        if case .cluster(.split) = command { return true }
        // The rows of a shard as a whole lie behind all slots.
        return tree.isCorrupt(Self.prefix(UInt16(Slot.count)), nil)
            || terms.partitions.all.contains(where: isOverCorruption)
    }

    /// Whether a table in quarantine may have rows of a slot.
    func isOverCorruption(_ slot: Slot) -> Bool {
        tree.hasCorruption
            && tree.isCorrupt(Self.prefix(slot.rawValue), Self.prefix(slot.rawValue + 1))
    }

    /// All keys of a partition begin with its slot, in every keyspace.
    private static func prefix(_ slot: UInt16) -> [UInt8] {
        withUnsafeBytes(of: slot.bigEndian) { [UInt8]($0) }
    }
}
