import Foundation

/// The encoding of a body, as its sender names it. Nothing is guessed.
package struct Charset: Sendable {
    /// Bytes that could only be guessed at.
    package struct Mismatch: Error {
        /// The cause and the remedy, for the sender.
        package let reason: String

        /// A form that was cut where its sender did not mean to.
        package static let ampersand: Mismatch = Mismatch(
            reason: "its form has a stray &; write it as %26")
    }

    /// That of the names in a ZIP archive which are not UTF-8.
    package static let codePage437: Charset = Charset(String.Encoding(rawValue: 0x8000_0400))

    private let encoding: String.Encoding?

    private init(_ encoding: String.Encoding) { self.encoding = encoding }

    /// By its name at IANA; UTF-8 without one. As in browsers, `utf8` and `cp1252` are names too,
    /// and Latin-1 stands for Windows-1252. UTF-16 is not known: forms need ASCII.
    package init(named name: String?) {
        let name = (name ?? "utf8").lowercased().replacing("cp125", with: "windows-125")
        let named = name.hasPrefix("utf") ? nil : String.Encoding(ianaName: name)
        encoding =
            ["utf8", "utf-8"].contains(name) ? .utf8 : named == .isoLatin1 ? .windowsCP1252 : named
    }

    /// The text of some bytes, without a byte order mark. ASCII is the same in any charset.
    package func decode(_ bytes: some Collection<UInt8>) throws(Mismatch) -> String {
        let isASCII = bytes.allSatisfy { $0 < 0x80 }
        guard let encoding = encoding ?? (isASCII ? .utf8 : nil) else {
            throw Mismatch(reason: "its charset is not known; send UTF-8")
        }
        // Senders mislabel UTF-8, and such bytes would decode to other letters without an error.
        if encoding != .utf8, !isASCII, String(validating: bytes, as: UTF8.self) != nil {
            throw Mismatch(reason: "it looks like UTF-8, but Content-Type names another charset")
        }
        guard let text = String(bytes: bytes, encoding: encoding), !text.utf8.contains(0) else {
            throw Mismatch(
                reason: "it is not valid \(encoding.ianaName ?? "text"); send UTF-8, or name the "
                    + "right charset in Content-Type")
        }
        return text
    }
}
