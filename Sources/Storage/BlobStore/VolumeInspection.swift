package import Platform

/// One volume as a tool sees it: read only, so nothing is cut or written again as at a start.
package struct VolumeInspection {
    /// The volume's id, from its file name.
    package let id: UInt64
    private let file: any File
    private let scan: VolumeScan

    /// The id that a file name stands for; nil for other files, unfinished uploads included.
    package static func id(ofName name: String) -> UInt64? {
        VolumeName.parse(name).flatMap { $0.isUpload ? nil : $0.id }
    }

    /// Reads the record headers.
    package init(_ file: any File, id: UInt64) throws(BlobError) {
        self.id = id
        self.file = file
        scan = try onDisk { () throws(DiskError) in try VolumeScanner.scan(file, id: id) }
    }

    /// The blobs whose headers are valid, in the order of their offsets.
    package var blobs: [(hash: BlobHash, location: BlobLocation)] { scan.blobs }

    /// Places that were durable and hold no valid header.
    package var corruption: [Corruption] { scan.corruption }

    /// Bytes after the last valid record. They are a torn write, and the next start removes them.
    package func tornBytes() throws(BlobError) -> UInt64 {
        let size = try onDisk { () throws(DiskError) in try file.size() }
        return scan.header == nil || scan.isUnreadable || size < scan.end ? 0 : size - scan.end
    }

    /// Calls `visit` with each page of a blob, after checking it.
    package func read(_ location: BlobLocation, visit: ([UInt8]) throws -> Void) throws {
        let salt = scan.header?.salt ?? 0
        for index in 0..<BlobFormat.pages(location.length) {
            try visit(VolumePage.read(index..<index + 1, of: location, salt: salt, in: file))
        }
    }
}
