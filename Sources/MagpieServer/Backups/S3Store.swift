import AsyncHTTPClient
import Backup
import Bytes
import Foundation
import NIOCore
import NIOHTTP1
import Outbound
import Platform

/// Objects in an S3 bucket.
final class S3Store: ObjectStore {
    /// A writer renews its lock five times as often.
    private static let lockMs: UInt64 = 600_000
    private static let triesMax = 5

    let place: String
    private let bucket: S3Bucket
    private let client: HTTPClient
    private let clock = LinuxClock()
    private var held: (name: String, atMs: UInt64)?

    init(_ address: String, variables: [String: String]) throws {
        bucket = try S3Bucket(address, variables: variables)
        place = String(address.prefix { $0 != "?" })
        var configuration = try HTTPClient.Configuration.bounded(
            authorityFile: variables["AWS_CA_BUNDLE"])
        // Nothing is read while a piece goes up a slow line.
        configuration.timeout.read = .minutes(5)
        client = HTTPClient(eventLoopGroupProvider: .singleton, configuration: configuration)
    }

    deinit { try? client.syncShutdown() }

    func list(_ folder: String) throws -> [String] { try list(prefix: folder + "/", isWhole: true) }

    func isEmpty() throws -> Bool {
        // Consoles make an empty object for a folder.
        try list(prefix: "", isWhole: false).allSatisfy { $0.isEmpty || $0.hasPrefix("locks/") }
    }

    func read(_ name: String) throws -> [UInt8]? { try ask(.GET, name) }

    func write(_ name: String, _ bytes: [UInt8]) throws {
        try keepLock()
        _ = try ask(.PUT, name, body: bytes)
    }

    func flush() {}

    func remove(_ name: String) throws {
        try keepLock()
        _ = try ask(.DELETE, name)
    }

    /// Each writer puts an object with the time in its name, and then looks for others. So two that
    /// come at once may both give up, but never both go on.
    func lock() throws {
        try renewLock()
        for name in try list("locks") where name != held?.name {
            guard let atMs = UInt64(name.dropFirst("locks/".count).prefix { $0 != "-" }) else {
                continue
            }
            let nowMs = clock.wallMilliseconds()
            guard max(nowMs, atMs) - min(nowMs, atMs) > Self.lockMs else {
                unlock()
                throw BackupError(
                    "\(place) is in use by another backup; if that was killed, the place is free "
                        + "at \(UTCTime(ms: atMs + Self.lockMs))", .inUse)
            }
            try remove(name)
        }
    }

    func unlock() { if let name = held.take()?.name { _ = try? ask(.DELETE, name) } }

    /// After a long pause another writer may have come, so the lock is taken anew.
    private func keepLock() throws {
        guard let ageMs = held.map({ clock.wallMilliseconds() &- $0.atMs }) else { return }
        if ageMs > Self.lockMs { try lock() } else if ageMs > Self.lockMs / 5 { try renewLock() }
    }

    private func renewLock() throws {
        let nowMs = clock.wallMilliseconds()
        let name = "locks/\(nowMs)-\(Hex.encode(word: SystemRandom().word()))"
        _ = try ask(.PUT, name)
        unlock()
        held = (name, nowMs)
    }

    private func list(prefix: String, isWhole: Bool) throws -> [String] {
        var names: [String] = []
        var query = ["list-type": "2", "prefix": bucket.prefix + prefix]
        repeat {
            let page = String(decoding: try ask(.GET, nil, query: query) ?? [], as: UTF8.self)
            guard page.contains("<ListBucketResult") else {
                throw BackupError("\(bucket.endpoint) does not answer like an S3 service")
            }
            names += Self.values("Key", in: page).map { String($0.dropFirst(bucket.prefix.count)) }
            query["continuation-token"] = Self.values("NextContinuationToken", in: page).first
        } while isWhole && query["continuation-token"] != nil
        return names
    }

    /// The body of the answer; nil when there is no such object. What may pass is tried again.
    private func ask(
        _ method: HTTPMethod, _ name: String?, query: [String: String] = [:], body: [UInt8] = []
    ) throws -> [UInt8]? {
        var failure = ""
        for tries in 0..<Self.triesMax {
            if tries > 0 { Blocking.pause(.milliseconds(250 << tries)) }
            let (url, fields) = bucket.request(
                method.rawValue, name, query: query, body: body, nowMs: clock.wallMilliseconds())
            do {
                let (status, _, answer) = try Blocking.wait { [client] in
                    try await client.ask(
                        method, url, headers: HTTPHeaders(fields),
                        body: method == .PUT ? body : nil,
                        within: .minutes(30), bytesMax: BackupFormat.objectBytesMax)
                }
                if (200..<300).contains(status) { return answer }
                let text = String(decoding: answer.prefix(4_096), as: UTF8.self)
                let code = Self.values("Code", in: text).first ?? "\(status)"
                if status == 404, name != nil, method != .PUT, code != "NoSuchBucket" { return nil }
                failure =
                    "answers \(code): \(Self.values("Message", in: text).first ?? "no reason")"
                if status < 500, status != 408, status != 429 { break }
            } catch {
                failure = "cannot be reached: \(error)"
            }
        }
        throw BackupError("\(place): \(bucket.endpoint) \(failure)".escaped)
    }

    /// The texts of all elements of a name. S3's answers need no more of XML.
    private static func values(_ element: String, in xml: String) -> [String] {
        xml.components(separatedBy: "<\(element)>").dropFirst().map { rest in
            [("&quot;", "\""), ("&apos;", "'"), ("&lt;", "<"), ("&gt;", ">"), ("&amp;", "&")]
                .reduce(String(rest.prefix { $0 != "<" })) { $0.replacing($1.0, with: $1.1) }
        }
    }
}
