import Backup
import Bytes
import Encodings
import Foundation
import Secrets

/// An S3 address with the right to use it: `s3://BUCKET/FOLDER?endpoint=URL&region=NAME`. It makes
/// requests and signs them by AWS Signature Version 4.
struct S3Bucket {
    /// Empty, or ending with a slash.
    let prefix: String
    /// The address has `versions=expire`: the operator has set a rule that deletes old versions.
    let expiresVersions: Bool
    private let origin: String
    private let host: String
    /// The endpoint's own path, and the bucket where it is not a part of the host.
    private let root: String
    private let region: String
    private let (keyID, secret, token): (String, String, String?)

    /// `variables` are those of AWS's own tools; what the address says wins.
    init(_ address: String, variables: [String: String]) throws {
        let parts = URLComponents(string: address)
        let folder = (parts?.path ?? "").split(separator: "/").map { $0 + "/" }.joined()
        let options = Dictionary((parts?.queryItems ?? []).map { ($0.name, $0.value ?? "") }) { $1 }
        guard let bucket = parts?.host, !bucket.isEmpty, parts?.user == nil, parts?.port == nil,
            Set(options.keys).isSubset(of: ["endpoint", "region", "style", "versions"]),
            ["host", "path"].contains(options["style"] ?? "path"),
            options["versions"] ?? "expire" == "expire",
            PercentEncoding.encode(bucket + folder, keeping: "-._~/") == bucket + folder
        else {
            throw BackupError(
                "an S3 address is s3://BUCKET/FOLDER, perhaps with ?endpoint=https://HOST, "
                    + "&region=NAME, &style=host or path, and &versions=expire; names have only "
                    + "letters, digits and . _ -")
        }
        guard let keyID = variables["AWS_ACCESS_KEY_ID"],
            let secret = variables["AWS_SECRET_ACCESS_KEY"]
        else {
            throw BackupError(
                "S3 needs AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, as variables or in a "
                    + "credentials file")
        }
        (self.keyID, self.secret, token) = (keyID, secret, variables["AWS_SESSION_TOKEN"])
        (prefix, expiresVersions) = (folder, options["versions"] != nil)
        region =
            options["region"] ?? variables["AWS_REGION"] ?? variables["AWS_DEFAULT_REGION"]
            ?? "us-east-1"
        let given = options["endpoint"] ?? variables["AWS_ENDPOINT_URL"]
        // Certificates do not cover buckets with dots in a host's name.
        let isInHost =
            options["style"].map { $0 == "host" } ?? (given == nil && !bucket.contains("."))
        let endpoint = given ?? "s3.\(region).amazonaws.com"
        guard
            let url = URLComponents(
                string: endpoint.contains("://") ? endpoint : "https://" + endpoint),
            let scheme = url.scheme, ["http", "https"].contains(scheme), let name = url.encodedHost
        else {
            throw BackupError("the S3 endpoint \(endpoint) is no URL like https://s3.example.org")
        }
        if isInHost, name.contains(":") || name.allSatisfy({ $0.isNumber || $0 == "." }) {
            throw BackupError("style=host needs an S3 endpoint with a name, not \(endpoint)")
        }
        host = (isInHost ? bucket + "." : "") + name + (url.port.map { ":\($0)" } ?? "")
        origin = "\(scheme)://\(host)"
        let own = url.path.split(separator: "/").map { PercentEncoding.encode(String($0)) }
        // Consoles show endpoints that end with the bucket.
        let steps = (own == [bucket] ? [] : own) + (isInHost ? [] : [bucket])
        root = "/" + steps.map { $0 + "/" }.joined()
    }

    /// For messages.
    var endpoint: String { origin }

    /// A request for an object, or (nil) for the bucket. The signature covers the body's hash, so
    /// the service refuses bytes that have changed on their way.
    func request(
        _ method: String, _ name: String?, query: [String: String], body: [UInt8], nowMs: UInt64
    ) -> (url: String, headers: [(String, String)]) {
        let path = root + (name.map { prefix + $0 } ?? "")
        let query = query.sorted { $0.key < $1.key }
            .map { "\($0)=\(PercentEncoding.encode($1))" }.joined(separator: "&")
        let stamp = UTCTime(ms: nowMs).iso.filter { $0 != "-" && $0 != ":" }
        let hash = Hex.encode(SHA256.hash(body))
        var headers = [("host", host), ("x-amz-content-sha256", hash), ("x-amz-date", stamp)]
        // A bucket with Object Lock takes no object without it. The fields are signed in order.
        if method == "PUT", let checksum = MD5.hash(body) {
            headers.insert(("content-md5", Data(checksum).base64EncodedString()), at: 0)
        }
        if let token { headers.append(("x-amz-security-token", token)) }
        let signed = headers.map(\.0).joined(separator: ";")
        let canonical = [
            method, path, query, headers.map { "\($0):\($1)\n" }.joined(), signed, hash,
        ]
        let scope = [String(stamp.prefix(8)), region, "s3", "aws4_request"]
        let text = [
            "AWS4-HMAC-SHA256", stamp, scope.joined(separator: "/"),
            Hex.encode(SHA256.hash(Array(canonical.joined(separator: "\n").utf8))),
        ]
        let signature = (scope + [text.joined(separator: "\n")]).reduce(Array("AWS4\(secret)".utf8))
        {
            HMAC.sha256(key: $0, Array($1.utf8))
        }
        let proof =
            "AWS4-HMAC-SHA256 Credential=\(keyID)/\(scope.joined(separator: "/")), "
            + "SignedHeaders=\(signed), Signature=\(Hex.encode(signature))"
        return (
            origin + path + (query.isEmpty ? "" : "?" + query), headers + [("authorization", proof)]
        )
    }
}
