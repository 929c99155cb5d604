import ChatText

/// The forms and files that bots send as `multipart/form-data`.
package enum FuzzMultipart {
    /// Parts lie in order within the body, and a file has its size or is refused. The first byte is
    /// that size.
    package static func body(_ input: [UInt8]) -> FuzzTarget.Outcome {
        var input = FuzzInput(input)
        let (size, bytes) = (Int(input.byte()), input.rest())
        let form = Multipart(contentType: "multipart/form-data; boundary=b")
        var end = 0
        for part in form?.parts(in: bytes) ?? [] {
            precondition(part.value.lowerBound >= end, "parts do not overlap")
            end = part.value.upperBound
        }
        precondition(end <= bytes.count, "parts lie within the body")
        var file = FileInBody(size: UInt64(size), multipart: form, pieceBytes: 7)
        guard let first = try? file.add(bytes), let rest = try? file.finish() else {
            return .refused
        }
        precondition((first + rest).joined().count == size, "a file has its size")
        return .accepted
    }

    /// A field and a file.
    package static let seeds: [[UInt8]] = [
        [9]
            + ("--b\r\nContent-Disposition: form-data; name=a\r\n\r\n1\r\n--b\r\n"
            + "Content-Disposition: form-data; name=\"f\"; filename=\"x\"\r\n\r\nnine byte"
            + "\r\n--b--")
            .utf8
    ]
}
