package import ChatModel
package import Encodings
internal import SwiftProtobuf

/// Parameters of a path. One that is malformed names nothing, so it is not found.
package enum InPath {
    package static let conversation: RequestCodec<ConversationID> = id("conversation")
    package static let user: RequestCodec<UserID> = id("user")
    /// An account's user name or id.
    package static let name: RequestCodec<String> = text("name")
    static let seq: RequestCodec<EntrySequence> = parameter("seq") {
        EntrySequence($0).flatMap { $0 > 0 ? $0 : nil }
    }

    static func id<Kind>(
        _ name: String, otherwise detail: String = "the path names nothing"
    ) -> RequestCodec<Identifier<Kind>> {
        parameter(name, otherwise: detail) { Identifier($0) }
    }

    static func text(_ name: String) -> RequestCodec<String> {
        parameter(name) { Form.text(of: $0.utf8) }
    }

    @_optimize(none)
    private static func parameter<Value>(
        _ name: String, otherwise detail: String = "the path names nothing",
        _ parse: @escaping @Sendable (String) -> Value?
    ) -> RequestCodec<Value> {
        RequestCodec { request, _ in
            guard let value = request.pathParameter(name).flatMap(parse) else {
                throw ServiceError(.notFound, detail)
            }
            return value
        } encode: { value, request in
            // A text's dots are encoded too, since proxies resolve `..` in a path.
            let text = (value as? String).map { PercentEncoding.encode($0, keeping: "") }
            request.path.replace(":" + name, with: text ?? "\(value)")
        }
    }
}

/// Parameters of a query. A client leaves out those that are nil or false.
package enum InQuery {
    /// A page of a list.
    static let paging: RequestCodec<Listing> = paging(in: .fields(of: Listing()))
    /// A page of a list, or the items whose names match.
    static let matching: RequestCodec<Listing> = paging(
        in: RequestCodec.fields(of: Listing()).with(\.query, text("query", default: "")))
    static let limit: RequestCodec<Int> = limit(default: Limits().pageDefault) { $0.pageMax }
    static let cursor: RequestCodec<String?> = text("cursor")
    /// A cursor for which an empty one counts as none.
    static let place: RequestCodec<String?> = cursor.map(
        { text, _ in text == "" ? nil : text }, back: { $0 })

    /// Where a page of entries lies.
    static let anchor: RequestCodec<PageAnchor> =
        RequestCodec
        .all(number("before"), number("after"), number("around"))
        .map { seqs, _ in
            let anchors: [PageAnchor?] = [
                seqs.0.map { .before($0) }, seqs.1.map { .after($0) }, seqs.2.map { .around($0) },
            ]
            let given = anchors.compactMap(\.self)
            guard given.count <= 1 else {
                throw ServiceError.invalid("before", "it excludes after and around")
            }
            return given.first ?? .newest
        } back: { anchor in
            switch anchor {
            case .newest: (nil, nil, nil)
            case .before(let seq): (seq, nil, nil)
            case .after(let seq): (nil, seq, nil)
            case .around(let seq): (nil, nil, seq)
            }
        }

    /// The first value of a name. `parse` gives nil for a text that is refused with `problem`.
    @_optimize(none)
    package static func parameter<Value>(
        _ name: String, _ schema: API.Schema = .text, problem: String = "",
        parse: @escaping @Sendable (String) -> Value?
    ) -> RequestCodec<Value?> {
        RequestCodec(input: .query(name, schema)) { request, _ in
            guard let text = request.query[name] else { return nil }
            guard let value = parse(text) else { throw ServiceError.invalid(name, problem) }
            return value
        } encode: { value, request in
            if let value { request.query.append(name + "=" + PercentEncoding.encode("\(value)")) }
        }
    }

    /// Any text, also an empty one.
    package static func text(_ name: String) -> RequestCodec<String?> { parameter(name) { $0 } }

    /// A text that has a default.
    package static func text(
        _ name: String, _ schema: API.Schema = .text, default standard: String
    ) -> RequestCodec<String> {
        parameter(name, schema) { $0 }
            .map { text, _ in
                text ?? standard
            } back: {
                $0 == standard ? nil : $0
            }
    }

    /// An empty value counts as none.
    package static func number(_ name: String) -> RequestCodec<UInt64?> {
        text(name, .number, default: "")
            .map { _, request in
                try request.query.number(name)
            } back: {
                $0?.description ?? ""
            }
    }

    /// Nil if it is absent.
    package static func optionalFlag(_ name: String) -> RequestCodec<Bool?> {
        parameter(name, .flag, problem: "true or false") { Bool($0) }
    }

    /// A flag that has a default.
    package static func flag(_ name: String, default standard: Bool = false) -> RequestCodec<Bool> {
        optionalFlag(name).map { flag, _ in
            flag ?? standard
        } back: {
            $0 == standard ? nil : $0
        }
    }

    static func id<Kind>(
        _ name: String, problem: String = "is no UUID"
    ) -> RequestCodec<Identifier<Kind>?> {
        parameter(name, .id, problem: problem) { Identifier($0) }
    }

    /// All values of a parameter that is repeated.
    static func texts(_ name: String, _ schema: API.Schema) -> RequestCodec<[String]> {
        RequestCodec(input: .query(name, schema)) { request, _ in
            request.query.all(name)
        } encode: { texts, request in
            request.query += texts.map { name + "=" + PercentEncoding.encode($0, keeping: "-,") }
        }
    }

    /// Ids that are separated by commas, or in a parameter that is repeated.
    static func users(_ name: String) -> RequestCodec<[UserID]?> {
        texts(name, .list(.id)).map { texts, request in
            if texts.isEmpty { return nil }
            let (parts, max) = (texts.flatMap { $0.split(separator: ",") }, request.limits.pageMax)
            guard parts.count <= max else { throw ServiceError.invalid(name, "more than \(max)") }
            let ids = parts.compactMap { UserID($0) }
            guard ids.count == parts.count else {
                throw ServiceError.invalid(name, "is not a list of UUIDs")
            }
            return ids
        } back: { ids in
            ids.map { [$0.map(\.description).joined(separator: ",")] } ?? []
        }
    }

    static func limit(
        default standard: Int, max: @escaping @Sendable (Limits) -> Int
    ) -> RequestCodec<Int> {
        var limit: RequestCodec<Int> = number("limit").map { given, request in
            guard let given else { return standard }
            let most = max(request.limits)
            guard let limit = Int(exactly: given), (1...most).contains(limit) else {
                throw ServiceError.invalid("limit", "must be 1…\(most)")
            }
            return limit
        } back: {
            UInt64(clamping: $0)
        }
        limit.input = .query("limit", .integer(1...max(Limits())))
        return limit
    }

    private static func paging(in listing: RequestCodec<Listing>) -> RequestCodec<Listing> {
        listing.with(\.cursor, place).with(\.limit, limit)
    }
}

/// The body of a request.
package enum InBody {
    /// Bytes of any type.
    package static let bytes: RequestCodec<[UInt8]> = RequestCodec(
        input: .body(["application/octet-stream": .bytes]), decode: { $1 },
        encode: { bytes, request in request.body = { _ in bytes } })

    /// What a request without a body means.
    enum Empty {
        case refused
        /// A message without fields.
        case blank
        /// The same, and the document says so.
        case optional
    }

    /// A message of the schema, in the encoding that `Content-Type` names.
    @_optimize(none)
    static func message<Wire: SwiftProtobuf.Message>(
        _ type: Wire.Type, ifEmpty empty: Empty = .refused
    ) -> RequestCodec<Wire> {
        var input = API.Input.body(["application/json": .message(Wire.schema)])
        input.body?.isRequired = empty != .optional
        return RequestCodec(input: input) { request, bytes in
            let type = request.header("Content-Type")
            guard let encoding = WireEncoding(contentType: type, body: bytes) else {
                throw ServiceError(
                    .unsupportedMediaType, "bodies are application/json or application/x-protobuf")
            }
            if bytes.isEmpty, empty != .refused { return Wire() }
            return try FieldReader.parse(Wire.self, bytes, encoding, what: "body")
        } encode: { wire, request in
            request.body = { WireCodec.encode(wire, $0) }
        }
    }

    /// A value that `read` takes from a message, and that a client's `write` puts into one.
    @_optimize(none)
    static func message<Wire: SwiftProtobuf.Message, Value>(
        _ type: Wire.Type, ifEmpty empty: Empty = .refused,
        read: @escaping @Sendable (Wire, any ServedRequest) throws -> Value,
        write: @escaping @Sendable (Value, inout Wire) -> Void = { _, _ in noClient() }
    ) -> RequestCodec<Value> {
        message(type, ifEmpty: empty).map(read) { value in Wire.with { write(value, &$0) } }
    }
}

extension SwiftProtobuf.Message {
    static var schema: WireSchema {
        let name = protoMessageName.split(separator: ".").last ?? ""
        guard let schema = WireSchema(rawValue: String(name)) else {
            preconditionFailure("Tools/generate-protobuf writes a schema for every message")
        }
        return schema
    }
}

extension Form {
    /// The first value of that name, when it counts.
    package func number(_ name: String) throws(ServiceError) -> UInt64? {
        guard let text = self[name], !text.isEmpty else { return nil }
        guard text.utf8.allSatisfy({ (0x30...0x39).contains($0) }), let value = UInt64(text) else {
            throw ServiceError.invalid(name, "is not a whole number")
        }
        return value
    }
}
