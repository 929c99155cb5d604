import Bytes
import ChatModel
import LSMTree

/// Blobs: their records, their fates, and how many bytes each user has.
struct BlobRules: Rules {
    let applier: Applier

    func registerBlob(_ record: BlobRecord) throws {
        let key = KeySchema.blob(record.blob)
        let existing: BlobRecord? = try rows.row(.media, key)
        if existing == record { return }
        guard existing == nil, try BlobRules.fate(rows, record.blob) == nil else {
            throw ServiceError(.conflict, field: "blob", "the id is taken")
        }
        rows.put(.media, key, record)
        applier.events.append(.blob(record, isDeleted: false))
        if old.lacksFates { return }
        try setFate(record.blob, BlobFate(step: 1, .kept(sinceMs: innerMs)))
    }

    func retireBlob(_ blob: BlobID) throws {
        if try BlobRules.fate(rows, blob)?.state != .deleted {
            rows.put(.media, KeySchema.retired(blob), [])
        }
    }

    /// A blob counts for its uploader from its first step to its deletion.
    func setFate(_ blob: BlobID, _ fate: BlobFate) throws {
        guard let record: BlobRecord = try rows.row(.media, KeySchema.blob(blob)),
            try fate.step == (BlobRules.fate(rows, blob)?.step ?? 0) + 1
        else { throw ServiceError(.conflict, field: "blob", "its fate has changed meanwhile") }
        let usageKey = ShardTable.usage.key(record.uploader.bytes, in: shard)
        let before = try rows.row(.meta, usageKey, UInt64.self) ?? 0
        var usage = fate.step == 1 ? before &+ record.size : before
        rows.put(.media, KeySchema.fate(blob), fate)
        #if PlantedBugs
            if PlantedBug.dropCondemned.isOn, fate.state == .condemned {
                applier.events.append(.blob(record, isDeleted: true))
            }
        #endif
        if fate.state == .deleted {
            usage &-= record.size
            rows.delete(.media, KeySchema.blob(blob))
            rows.delete(.media, KeySchema.retired(blob))
            applier.events.append(.blob(record, isDeleted: true))
        }
        guard usage != before else { return }
        if usage == 0 { rows.delete(.meta, usageKey) } else { rows.put(.meta, usageKey, usage) }
    }

    /// Nil for a blob that was registered at level 1, until it is taken up.
    static func fate(_ view: some RowView, _ blob: BlobID) throws -> BlobFate? {
        try view.row(.media, KeySchema.fate(blob))
    }
}
