/// Where backups lie: objects under names like `rows/3f/3fa4…`. Every call may block.
package protocol ObjectStore: AnyObject {
    /// For people: a path or an address.
    var place: String { get }
    /// The names of all objects in a folder, at any depth.
    func list(_ folder: String) throws -> [String]
    /// Whether it holds nothing at all.
    func isEmpty() throws -> Bool
    /// Nil when there is none.
    func read(_ name: String) throws -> [UInt8]?
    /// Stores all of the bytes or none, and checks that they have arrived.
    func write(_ name: String, _ bytes: [UInt8]) throws
    /// Makes all that was written durable.
    func flush() throws
    func remove(_ name: String) throws
    /// Keeps other writers away until ``unlock()``; throws when there is one.
    func lock() throws
    func unlock()
    /// Whether a removal has turned out only to hide the object, as in a bucket with versions.
    var keepsRemoved: Bool { get }
}

extension ObjectStore {
    /// The complete backups, oldest first. Their names need no passphrase.
    package func backups() throws -> [BackupName] {
        let objects = try list("backups") + list("copies")
        return Set(objects.compactMap { BackupName($0.drop { $0 != "/" }.dropFirst()) }).sorted()
    }

    /// Whether backups were ever begun there.
    package func isBegun() throws -> Bool {
        try BackupFormat.headers.contains { try readOrEmpty($0) != nil } || !backups().isEmpty
    }

    /// An object that the disk cannot read counts as empty, which no check takes for sound.
    func readOrEmpty(_ name: String) throws -> [UInt8]? {
        do {
            return try read(name)
        } catch let error as BackupError where error.kind == .damaged {
            return []
        }
    }
}

/// Why backups can't be made or read: one message for people.
package struct BackupError: Error, CustomStringConvertible {
    /// What others react to.
    package enum Kind: Sendable {
        case other
        /// An object is missing, or is not what was written.
        case damaged
        case noRoom
        /// Another backup is being written there.
        case inUse
    }

    /// What is wrong, where, and what to do.
    package let description: String
    /// What others react to.
    package let kind: Kind

    package init(_ description: String, _ kind: Kind = .other) {
        (self.description, self.kind) = (description, kind)
    }
}
