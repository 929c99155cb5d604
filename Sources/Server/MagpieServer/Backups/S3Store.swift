import Backup
import NIOHTTP1

/// Objects in an S3 bucket.
final class S3Store: ObjectStore, Sendable {
    private let client: S3Client
    private let writers: S3Lock

    init(_ address: String, variables: [String: String]) throws {
        client = try S3Client(address, variables: variables)
        writers = S3Lock(client)
    }

    var place: String { client.place }

    var keepsRemoved: Bool { client.keepsRemoved }

    func list(_ folder: String) throws -> [String] {
        try writers.keep()
        return try client.list(prefix: folder + "/")
    }

    func isEmpty() throws -> Bool {
        // Consoles make an empty object for a folder.
        func isContent(_ name: String) -> Bool { !name.isEmpty && !name.hasPrefix("locks/") }
        return try !client.list(prefix: "", until: isContent).contains(where: isContent)
    }

    func read(_ name: String) throws -> [UInt8]? {
        try writers.keep()
        return try client.ask(.GET, name)
    }

    func write(_ name: String, _ bytes: [UInt8]) throws {
        try writers.keep()
        _ = try client.ask(.PUT, name, body: bytes)
    }

    func flush() {}

    func remove(_ name: String) throws {
        try writers.keep()
        _ = try client.ask(.DELETE, name)
    }

    func lock() throws { try writers.take() }

    func unlock() { writers.release() }

    /// Unlocks from any thread, and lets no further change through.
    func abandon() { writers.abandon() }
}
