import ChatModel
import NodeCore
import Session

/// One request's hold on a resumable upload.
struct Resumption: ResumePort {
    let upload: ResumableUpload
    /// It bounds the memory of pieces on their way.
    let seat: UploadSeats.Seat
    let state: UploadState

    func append(_ bytes: [UInt8], at offset: UInt64, answer: @escaping Answer<UploadState>) {
        upload.append(bytes, at: offset, answer: answer)
    }
}

/// An upload whose file is registered. Any node knows it.
struct FinishedUpload: ResumePort {
    private let shards: Shards
    let state: UploadState

    init(_ file: BlobView, _ shards: Shards) {
        self.shards = shards
        state = UploadState(file)
    }

    func append(_ bytes: [UInt8], at offset: UInt64, answer: @escaping Answer<UploadState>) {
        if offset != state.size { return shards.refuse(answer, .otherOffset(state.size)) }
        shards.later { answer(bytes.isEmpty ? .success(state) : .failure(.beyondEnd)) }
    }
}
