import ChatModel
import Foundation
import WireProtocol

/// An answer that the command shows to people.
protocol ShownAnswer {
    /// With users' text as they wrote it; ``Admin/Target`` escapes it for the terminal.
    var lines: [String] { get }
}

/// A page of a list.
protocol ListPage {
    associatedtype Item

    var items: [Item] { get }
    var cursor: String? { get }
    var isPartial: Bool { get }
}

extension ListView: ListPage {}

extension ConversationList: ListPage {
    var items: [ConversationFacts] { conversations }
    var isPartial: Bool { partial == true }
}

extension MemberList: ListPage {
    var items: [MemberFacts] { members }
    var isPartial: Bool { false }
}

extension ClientCall {
    /// Reads the body of a good answer, or throws one line for the operator.
    func output(of body: Data) throws -> Output {
        guard let output = try? decode(Array(body), .json) else {
            throw CommandFailure.foreignAnswer
        }
        return output
    }
}

extension CommandFailure {
    static let foreignAnswer = CommandFailure(
        "the answer is not that of a Magpie server: check --url")
}
