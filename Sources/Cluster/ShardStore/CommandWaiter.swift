package import ClusterModel

/// Waits for what becomes of a command.
///
/// The store reports only failures. Once a command is applied, the store hands its waiter to the
/// state machine, which alone knows the type of the result. A waiter of up to three words, such as
/// a closure in a struct, costs no allocation.
package protocol CommandWaiter: Sendable {
    /// Says that the command was not applied, or that its outcome is unknown.
    func fail(_ error: ServiceError)
}
