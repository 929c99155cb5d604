import Bytes
package import ChatModel

/// Data that leaves or comes as a whole: backups, imports and exports. For operators, these need
/// the token: an operator's account must not read everybody's messages.
package enum TransferCalls {
    /// A client chooses one for each export, so that it can ask why the export broke off.
    package typealias AttemptID = Identifier<ExportFailure>

    /// A browser's download has no header of its own, so a ticket will do.
    package static let exportMine = Endpoint<(ConversationID?, String?), Void>(
        .get, "/v1/export", .userOrLink, id: "exportMine",
        takes: .all(InQuery.id("conversation"), InQuery.text("ticket")),
        gives: archive, or: [.notFound])

    /// One conversation or all, as a user may read them, or whole.
    package static let exportAny = Endpoint<(ConversationID?, UserID?, AttemptID?), Void>(
        .get, "/admin/export", .operatorToken, id: "exportAny",
        takes: .all(InQuery.id("conversation"), InQuery.id("user"), InQuery.id("attempt")),
        gives: archive, or: [.notFound])

    package static let getExportFailure = Endpoint<AttemptID, ExportFailure>(
        .get, "/admin/export/failures/:attempt", .operatorToken, id: "getExportFailure",
        takes: InPath.id("attempt"), gives: .json())

    /// Gives the bytes of a `BackupAnswer`.
    package static let backUp = Endpoint<BackupRequest, [UInt8]>(
        .post, "/admin/backup", .operatorToken,
        takes: binary({ try BackupRequest(unpacking: $0) }, { $0.packed }),
        gives: ResponseCodec(
            outputs: [], encode: { bytes, _ in answer(bytes) }, decode: { bytes, _ in bytes })
    ).audited { $0 == .begin ? "back up" : nil }

    package static let importBatch = Endpoint<ImportRequest, ImportAnswer>(
        .post, "/admin/import", .operatorToken,
        takes: binary({ try ImportRequest(unpacking: $0) }, { $0.packed }),
        gives: ResponseCodec(
            outputs: [], encode: { found, _ in answer(found.packed) },
            decode: { bytes, _ in try ImportAnswer(unpacking: bytes) })
    ).auditedByOutcome { _, outcome in
        guard case .success(.conversation(let id)) = outcome else { return nil }
        return AuditLine("import into \(id)")
    }

    /// An upload in the name of an imported author.
    package static let importFile = Endpoint<UserID, BlobView>(
        .post, "/admin/import/files", .operatorToken,
        takes: InQuery.id("user").required("user", "the id of the author"),
        gives: .created(MediaCalls.upload))

    private static let archive: ResponseCodec<Void> = .raw([
        API.Output(status: 200, content: ["application/zip": .bytes])
    ])

    private static func binary<Value>(
        _ decode: @escaping @Sendable ([UInt8]) throws -> Value,
        _ encode: @escaping @Sendable (Value) -> [UInt8]
    ) -> RequestCodec<Value> {
        InBody.bytes.map(
            { bytes, _ in
                guard let value = try? decode(bytes) else {
                    throw ServiceError.invalid("body", "use the server's release of magpie")
                }
                return value
            }, back: encode)
    }

    private static func answer(_ bytes: [UInt8]) -> HTTPAnswer {
        HTTPAnswer(type: "application/octet-stream", body: bytes)
    }
}

/// Why a node broke an export off.
package struct ExportFailure: Codable, API.Record {
    package var reason = ""

    package init() {}

    package init(reason: String) { self.reason = reason }
}
