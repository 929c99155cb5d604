import AsyncHTTPClient
import Backup
import Bytes
import Foundation
import NIOCore
import NIOHTTP1
import Outbound
import Platform
import Synchronization

/// The calls of an S3 service. Each blocks, and any thread may make them.
final class S3Client: Sendable {
    private static let triesMax = 5
    /// These failures may pass although their status is 4xx. AWS's own clients repeat them too.
    private static let passingCodes: Set = [
        "RequestTimeout", "RequestTimeoutException", "PriorRequestNotComplete", "BadDigest",
        "SlowDown", "Throttling", "ThrottlingException", "RequestThrottled",
        "RequestLimitExceeded", "BandwidthLimitExceeded",
    ]

    /// The address without its options, for messages.
    let place: String
    private let bucket: S3Bucket
    private let client: OutboundClient
    private let hasMetVersions = Atomic(false)

    init(_ address: String, variables: [String: String]) throws {
        bucket = try S3Bucket(address, variables: variables)
        place = String(PlaceRecord.place(of: address))
        var configuration = try HTTPClient.Configuration.bounded(
            authorityFile: variables["AWS_CA_BUNDLE"])
        // Nothing is read while a piece goes up a slow line.
        configuration.timeout.read = .minutes(5)
        client = OutboundClient(configuration, group: HTTPClient.defaultEventLoopGroup)
    }

    deinit { client.syncShutdown() }

    /// Whether a deletion has left a delete marker, and no rule is said to remove what lies below.
    var keepsRemoved: Bool { hasMetVersions.load(ordering: .relaxed) && !bucket.expiresVersions }

    /// The names that begin so. The list may end early, once it has a name that `isEnough`.
    func list(prefix: String, until isEnough: (String) -> Bool = { _ in false }) throws -> [String]
    {
        var names: [String] = []
        var tokens: Set<String> = []
        var query = ["list-type": "2", "prefix": bucket.prefix + prefix]
        while true {
            let page = String(decoding: try ask(.GET, nil, query: query) ?? [], as: UTF8.self)
            guard page.contains("<ListBucketResult") else {
                throw BackupError("\(bucket.endpoint) does not answer like an S3 service")
            }
            let found = Self.values("Key", in: page).map {
                String($0.dropFirst(bucket.prefix.count))
            }
            names += found
            let token = Self.values("NextContinuationToken", in: page).first ?? ""
            let isTruncated = Self.values("IsTruncated", in: page).first?.lowercased()
            guard isTruncated?.contains("true") ?? !token.isEmpty, !found.contains(where: isEnough)
            else { return names }
            // A list with names missing would pass for a place that has lost objects.
            guard !token.isEmpty, tokens.insert(token).inserted else {
                throw BackupError(
                    "\(place): \(bucket.endpoint) breaks a list off without a new continuation "
                        + "token; use a service that supports ListObjectsV2")
            }
            query["continuation-token"] = token
        }
    }

    /// The body of the answer; nil when there is no such object. What may pass is tried again.
    func ask(
        _ method: HTTPMethod, _ name: String?, query: [String: String] = [:], body: [UInt8] = []
    ) throws -> [UInt8]? {
        var failure = ""
        for tries in 0..<Self.triesMax {
            if tries > 0 { Blocking.pause(.milliseconds(250 << tries)) }
            let (url, fields) = bucket.request(
                method.rawValue, name, query: query, body: body,
                nowMs: LinuxClock().wallMilliseconds())
            do {
                let (status, headers, answer) = try Blocking.wait { [client] in
                    try await client.ask(
                        method, url, headers: HTTPHeaders(fields),
                        body: method == .PUT ? body : nil,
                        within: .minutes(30), bytesMax: BackupFormat.objectBytesMax)
                }
                if method == .DELETE, headers.first(name: "x-amz-delete-marker") == "true" {
                    hasMetVersions.store(true, ordering: .relaxed)
                }
                if (200..<300).contains(status) { return answer }
                let text = String(decoding: answer.prefix(4_096), as: UTF8.self)
                let code = Self.values("Code", in: text).first ?? "\(status)"
                if status == 404, name != nil, method != .PUT, code != "NoSuchBucket" { return nil }
                failure =
                    "answers \(code): \(Self.values("Message", in: text).first ?? "no reason")"
                let mayPass = status >= 500 || status == 408 || status == 429
                guard mayPass || Self.passingCodes.contains(code) else { break }
            } catch {
                failure = "cannot be reached: \(error)"
            }
        }
        throw BackupError("\(place): \(bucket.endpoint) \(failure)".escaped)
    }

    /// The texts of all elements of a name. `XMLParser` would tie the program to one version of
    /// libxml2, for five fields.
    private static func values(_ element: String, in xml: String) -> [String] {
        let named: [Substring: String] = [
            "quot": "\"", "apos": "'", "lt": "<", "gt": ">", "amp": "&",
        ]
        return xml.components(separatedBy: "<\(element)>").dropFirst().map { rest in
            let text = String(rest.prefix { $0 != "<" })
            guard text.utf8.contains(UInt8(ascii: "&")) else { return text }
            return text.replacing(/&(#x?)?(\w+);/) { found in
                let number = found.1.flatMap { UInt32(found.2, radix: $0 == "#" ? 10 : 16) }
                return number.flatMap(Unicode.Scalar.init).map(String.init) ?? named[found.2]
                    ?? String(found.0)
            }
        }
    }
}
