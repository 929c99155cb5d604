import Bytes
import FoundationEssentials

/// The page of `report`. Style, script and data are in it, and its policy forbids every request.
enum PageTemplate {
    static func html(_ data: JSONObject) -> String {
        // A title must not end the script. The search is by bytes, because Swift joins "<" with
        // some neighbours into one character, and a browser does not.
        let inert = data.jsonText.utf8.split(
            separator: UInt8(ascii: "<"), omittingEmptySubsequences: false
        )
        .map { String(decoding: $0, as: UTF8.self) }.joined(separator: "\\u003c")
        let script = "\nconst data = \(inert);\n" + EmbeddedFile.text("report.js")
        return EmbeddedFile.text("report.html")
            .replacing("</style>", with: EmbeddedFile.text("report.css") + "</style>")
            .replacing("</script>", with: script + "</script>")
    }
}

/// The files in the folder `Web`, from which `Tools/EmbedWebClient` generates `encoded`.
enum EmbeddedFile {
    static func text(_ path: String) -> String {
        guard let file = encoded.first(where: { $0.path == path }),
            let bytes = Data(base64Encoded: file.plain)
        else { preconditionFailure("the build embeds \(path) in Base64") }
        return String(decoding: bytes, as: UTF8.self)
    }
}
