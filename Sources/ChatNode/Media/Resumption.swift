import ChatModel
import Session

/// One request's hold on a resumable upload.
struct Resumption: ResumePort {
    let node: ChatNode
    let upload: ResumableUpload
    /// It bounds the memory of pieces on their way.
    let seat: UploadSeats.Seat
    let state: UploadState

    func append(_ bytes: [UInt8], at offset: UInt64, answer: @escaping Answer<UploadState>) {
        upload.append(bytes, at: offset, on: node, answer: answer)
    }
}

/// An upload whose file is registered. Any node knows it.
struct FinishedUpload: ResumePort {
    private let node: ChatNode
    let state: UploadState

    init(_ node: ChatNode, _ record: BlobRecord) {
        self.node = node
        state = UploadState(node.view(of: record))
    }

    func append(_ bytes: [UInt8], at offset: UInt64, answer: @escaping Answer<UploadState>) {
        if offset != state.size { return node.refuse(answer, .otherOffset(state.size)) }
        node.later { answer(bytes.isEmpty ? .success(state) : .failure(.beyondEnd)) }
    }
}
