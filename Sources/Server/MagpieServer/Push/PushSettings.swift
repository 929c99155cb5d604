import Outbound

/// The settings that begin with `push`; ``Setting/all`` says what each means.
struct PushSettings: Equatable, Sendable {
    var isOn = false
    var contact: String?
    var hosts: [HostAndPort] = []
    var authorityFile: String?
}
