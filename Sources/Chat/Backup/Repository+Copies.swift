import Bytes

/// The header and each manifest are stored more than once, because all else is useless without
/// them. A copy that 0.3.0 did not write is no fault when it is missing.
extension Repository {
    /// A sentence for each header, and each of a backup's manifests, that is missing or damaged
    /// while another copy is sound.
    package func spareFaults(of name: BackupName) throws -> [String] {
        try headerFaults() + manifestFaults(of: name)
    }

    func headerFaults() throws -> [String] {
        try BackupFormat.headers.compactMap { name in
            guard let stored = try store.readOrEmpty(name) else {
                return name == BackupFormat.freshHeader ? nil : "\(place)/\(name) is missing"
            }
            return stored == header.stored ? nil : "\(place)/\(name) is damaged"
        }
    }

    func manifestFaults(of name: BackupName) throws -> [String] {
        let hasCopy = try store.readOrEmpty(name.copy) != nil
        return try (hasCopy ? name.objects : [name.object]).compactMap(fault)
    }

    /// Returns the faults that it has mended. One copy is written each time, so that it is never
    /// among the oldest objects, which a bucket's rule of expiry takes first.
    func mendHeaders() throws -> [String] {
        let faults = try headerFaults()
        for name in BackupFormat.headers
        where try name == BackupFormat.freshHeader || store.readOrEmpty(name) != header.stored {
            try store.write(name, header.stored)
        }
        return faults
    }

    /// Returns the faults that it has mended.
    func mendManifest(_ name: BackupName) throws -> [String] {
        let bad = try name.objects.filter { try fault(of: $0) != nil }
        if bad.isEmpty { return [] }
        let (faults, bytes) = (try manifestFaults(of: name), try manifest(name).packed)
        for object in bad { try write(object, bytes) }
        return faults
    }
}
