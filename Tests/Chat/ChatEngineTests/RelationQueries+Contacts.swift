import ChatModel

@testable import ChatEngine

extension RelationQueries {
    /// The contacts among `others`, whatever they block or hide.
    func contacts(of user: UserID, among others: Set<UserID>) throws -> Set<UserID> {
        try answer(CompanyQuestion(user: user, others: others, areContacts: true))
    }
}
