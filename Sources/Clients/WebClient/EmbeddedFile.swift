import FoundationEssentials

/// A file of the web client, built into the program so that a node needs nothing beside it.
package struct EmbeddedFile: Sendable {
    /// The path below the folder `Web`.
    package let path: String
    package let bytes: [UInt8]
    package let gzip: [UInt8]

    /// Decodes all files. `Tools/EmbedWebClient` generates `encoded` from the folder `Web`.
    package static var all: [EmbeddedFile] {
        encoded.map { EmbeddedFile(path: $0.0, bytes: decode($0.1), gzip: decode($0.2)) }
    }

    private static func decode(_ base64: String) -> [UInt8] {
        guard let bytes = Data(base64Encoded: base64) else {
            preconditionFailure("the build embeds files in Base64")
        }
        return [UInt8](bytes)
    }
}
