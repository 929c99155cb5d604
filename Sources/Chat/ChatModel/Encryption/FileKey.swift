/// What opens an encrypted file and proves it genuine. Only clients have it.
package struct FileKey: Equatable, Sendable {
    /// 32 random bytes, for this file and its thumbnail.
    package var secret: [UInt8]
    /// The SHA-256 of the hashes of the file's pieces.
    package var digest: [UInt8]
    /// The same of its thumbnail, if it has one.
    package var thumbnailDigest: [UInt8]?

    package init(secret: [UInt8], digest: [UInt8], thumbnailDigest: [UInt8]? = nil) {
        self.secret = secret
        self.digest = digest
        self.thumbnailDigest = thumbnailDigest
    }
}
