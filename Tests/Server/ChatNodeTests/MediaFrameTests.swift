import Bytes
import ChatMedia
import ChatModel
import Fuzz
import Session
import TestSupport
import Testing

@testable import NodeFeatures

/// The bytes of frames about files, and of a resumable upload's terms.
@Suite struct MediaFrameTests {
    @Test("Frames are as the golden file has them, and are read back")
    func frames() throws {
        let frames = Samples.mediaFrames
        try Golden.check("media-frames.txt", lines: frames.map { Hex.encode($0.encoded()) })
        #expect(try frames.map { try MediaFrame.decode($0.encoded()) } == frames)
    }

    @Test("Terms are as the golden file has them, are read back, and are refused when cut")
    func terms() throws {
        let request = UploadRequest(
            type: "image/png", size: 300, contentHash: Array(0..<32), metadata: "filename YQ==")
        let bytes = UploadTerms(request, user: UserID(high: 1, low: 2), expiresAtMs: 1_000)
            .encoded()
        try Golden.check("upload-terms.txt", lines: [Hex.encode(bytes)])
        #expect(try UploadTerms.decode(bytes).encoded() == bytes)
        for count in bytes.indices {
            #expect(throws: DecodeError.self) { try UploadTerms.decode(Array(bytes[..<count])) }
        }
    }
}
