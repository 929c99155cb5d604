/// One HTTP request that moves one of the ``NumberedFiles``.
struct Transfer {
    let number: Int
    let path: String
    let isUpload: Bool
    /// The request line and the header fields, without the length and the empty line.
    let head: [UInt8]
    let stamp: [UInt8]

    /// A GET downloads the file, and any other method uploads it.
    init(_ method: String, _ path: String, number: Int, fields: [String] = []) {
        self.number = number
        self.path = path
        isUpload = method != "GET"
        let lines = ["\(method) \(path) HTTP/1.1", "Host: 127.0.0.1"] + fields + [""]
        head = Array(lines.joined(separator: "\r\n").utf8)
        stamp = NumberedFiles.stamp(number)
    }
}
