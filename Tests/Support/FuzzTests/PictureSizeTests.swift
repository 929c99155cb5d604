import Bytes
import Fuzz
import Testing

/// How large pictures are.
@Suite struct PictureSizeTests {
    @Test("Every format that browsers show names its size", arguments: PictureSamples.all.indices)
    func formats(index: Int) {
        let (name, bytes) = PictureSamples.all[index]
        #expect(PictureSize(of: bytes) == PictureSize(width: 640, height: 480), "\(name)")
        // Where the beginning ends before the size there is none, and nothing else happens.
        let shortest = bytes.indices.first { PictureSize(of: Array(bytes[..<$0])) != nil }
        #expect(shortest ?? bytes.count > 9, "\(name)")
    }

    @Test("What is no picture has no size", arguments: ["", "BM", "RIFF", "<svg width='9'/>"])
    func none(text: String) {
        #expect(PictureSize(of: Array(text.utf8)) == nil)
    }
}
