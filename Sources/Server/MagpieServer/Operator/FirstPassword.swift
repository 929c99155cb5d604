/// `POST /admin/users`: how the owner of the new account signs in.
package struct FirstPassword: Codable, Sendable {
    /// The user name, as the server has stored it.
    package let username: String
    /// The password, which the server shows only this once.
    package let password: String
}
