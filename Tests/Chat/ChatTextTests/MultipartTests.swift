import Bytes
import ChatText
import Testing

@Suite struct MultipartTests {
    private let form = Multipart(contentType: #"Multipart/Form-Data; charset=x; boundary="a b""#)

    private func body(_ file: [UInt8]) -> [UInt8] {
        let field = "--a b\r\ncontent-disposition: form-data; name=note\r\n\r\nhi\r\n"
        let head = "--a b\r\nContent-Disposition: form-data; name=\"f\"; filename=\"x\"\r\n\r\n"
        return Array((field + head).utf8) + file + Array("\r\n--a b--\r\n".utf8)
    }

    @Test("Parts have their names and values")
    func parts() throws {
        let bytes = body([13, 10, 45, 45])
        let parts = try #require(form).parts(in: bytes)
        #expect(parts.map(\.name) == ["note", "f"] && parts.map(\.isFile) == [false, true])
        #expect(parts.map { Array(bytes[$0.value]) } == [Array("hi".utf8), [13, 10, 45, 45]])
    }

    @Test(
        "A file comes out whole however it arrives, and never with another size", arguments: 1...60)
    func files(seed: Int) throws {
        var random = SplitMix64(seed: UInt64(seed))
        let size = [0, 1, 4_096, 8_192, 70_000][seed % 5]
        let content = (0..<size).map { _ in UInt8.random(in: 0...255, using: &random) }
        let multipart = seed % 2 == 0 ? form : nil
        let bytes = multipart == nil ? content : body(content)
        func read(announcing size: Int) -> (bytes: [UInt8], isWhole: Bool) {
            var file = FileInBody(size: UInt64(size), multipart: multipart, pieceBytes: 4_096)
            var (rest, found) = (bytes[...], [UInt8]())
            do {
                while !rest.isEmpty {
                    let part = rest.prefix(Int.random(in: 1...9_000, using: &random))
                    rest = rest.dropFirst(part.count)
                    found += try file.add(part).joined()
                }
                return (found + (try file.finish().joined()), true)
            } catch {
                return (found, false)
            }
        }
        #expect(read(announcing: size) == (content, true))
        for wrong in [size - 1, size + 1] where wrong > 0 {
            let found = read(announcing: wrong)
            #expect(!found.isWhole && found.bytes.count < wrong)
        }
    }
}
