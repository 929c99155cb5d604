import Configuration
import WebPush

/// The settings that begin with `push`; ``Setting/all`` says what each means.
struct PushSettings: Equatable, Sendable {
    let isOn: Bool
    let contact: String?
    let hosts: [HostAndPort]
    let authorityFile: String?

    init(_ values: ConfigReader) throws {
        isOn = try values.requiredBool(forKey: "push")
        contact = values.string(forKey: "pushContact")
        hosts = try values.requiredStringArray(forKey: "pushHosts").compactMap(HostAndPort.init)
        authorityFile = values.string(forKey: "pushAuthority")
    }
}
