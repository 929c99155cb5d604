import Testing

@testable import MagpieBench

/// The benchmark of files counts only right answers.
struct TransferAnswerTests {
    private let files = NumberedFiles(bytes: 64)

    /// Whether bytes that arrive `step` at a time are the whole answer to a download of file 7.
    private func accepts(_ status: Int, _ body: [UInt8], length: Int = 64, step: Int) -> Bool {
        let head = "HTTP/1.1 \(status) X\r\nDate: x\r\nContent-Length: \(length)\r\n\r\n"
        let bytes = Array(head.utf8) + body
        var answer = TransferAnswer(
            to: Transfer("GET", "/", number: 7), of: files, checksEveryByte: true)
        return stride(from: 0, to: bytes.count, by: step).allSatisfy { start in
            bytes[start...].prefix(step).withUnsafeBytes { (try? answer.take($0)) != nil }
        } && answer.isWhole
    }

    @Test(
        "only the right status, length and bytes pass, however they are cut",
        arguments: [1, 7, 999])
    func checks(step: Int) {
        let content = files.content(7)
        #expect(accepts(200, content, step: step))
        #expect(!accepts(404, content, step: step))
        #expect(!accepts(200, content + [0], step: step))
        #expect(!accepts(200, content.dropLast(), length: 63, step: step))
        for index in content.indices {
            var other = content
            other[index] ^= 1
            #expect(!accepts(200, other, step: step), "byte \(index)")
        }
    }
}
