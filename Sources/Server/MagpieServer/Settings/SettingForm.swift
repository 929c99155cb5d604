import Yams

/// What a setting takes.
indirect enum SettingForm: Sendable {
    case text
    /// A text that is never shown.
    case secret
    /// NAME=VALUE.
    case pair
    /// A file or directory.
    case path
    /// HOST:PORT to listen on.
    case address
    /// The same, or `off`.
    case addressOrOff
    /// HOST:PORT at which others are reached.
    case peer
    /// A web address.
    case url
    /// Where a page comes from, as browsers say it.
    case origin
    /// An address, or addresses that begin alike.
    case range
    /// The name of a host.
    case domain
    /// HOST or HOST:PORT.
    case host
    /// A `mailto:` or `https:` URL.
    case contact
    case choice([String])
    case toggle
    case number(ClosedRange<Int>, of: String? = nil)
    case list(SettingForm)
    case object([Member])
    /// The same, or `false`.
    case objectOrOff([Member])

    /// What an object may have.
    struct Member: Sendable {
        var key: String
        var form: SettingForm
        var isRequired = true
    }

    /// What stands for a value in a command's help.
    var placeholder: String {
        switch self {
        case .text, .secret: "text"
        case .pair: "name=value"
        case .path: "path"
        case .address, .peer: "host:port"
        case .addressOrOff: "host:port|off"
        case .url, .origin, .contact: "url"
        case .range: "cidr"
        case .domain: "name"
        case .host: "host[:port]"
        case .choice(let words): words.joined(separator: "|")
        case .toggle: "on|off"
        case .number(_, let unit): unit ?? "number"
        case .list(let item): item.placeholder
        case .object, .objectOrOff: "object"
        }
    }

    /// What is asked for, with an example where words are not enough.
    var expectation: String {
        switch self {
        case .text, .secret: "a text"
        case .pair: "NAME=VALUE"
        case .path: "a path, as /srv/magpie"
        case .address, .peer: "HOST:PORT, as 127.0.0.1:8080"
        case .addressOrOff: "HOST:PORT, as 0.0.0.0:80, or off"
        case .url: "a URL, as https://chat.example.org"
        case .origin: "an origin, as https://chat.example.org"
        case .range: "an address or a range, as 10.0.0.0/8"
        case .domain: "a host name, as chat.example.org"
        case .host: "HOST or HOST:PORT, as push.example.org:8080"
        case .contact: "mailto:ADDRESS or an https URL, as mailto:admin@example.org"
        case .choice(let words): words.joined(separator: " or ")
        case .toggle: "true or false"
        case .number(let range, let unit):
            "a whole number\(unit.map { " of \($0)" } ?? ""), "
                + "\(range.lowerBound) to \(range.upperBound)"
        case .list(let item): "a list, each item \(item.expectation)"
        case .object(let members): "an object with \(members.map(\.key).joined(separator: ", "))"
        case .objectOrOff(let members): Self.object(members).expectation + ", or false"
        }
    }
}

/// Why a text is no value of a form.
struct SettingObjection: Error {
    /// What to write instead.
    let remedy: String

    init(_ remedy: String) { self.remedy = remedy }
}

/// What is wrong with a value, and where in it.
struct SettingMistake {
    /// The place in the file; nil when the value is not from a file.
    var mark: Mark?
    /// Members and items, counted from 1, that lead to it: `.nodes.2.url`.
    var path: String
    /// The end of a sentence that begins with the name of what is wrong.
    var words: String
}

extension SettingForm {
    /// The value that `node` stands for. Whatever is wrong in it is told to `report`; then the
    /// value is incomplete or nil.
    func value(
        of node: Node, at path: String = "", report: (SettingMistake) -> Void
    ) -> SettingValue? {
        switch (self, node) {
        case (.list(let form), .sequence(let items)):
            return .list(
                items.enumerated().compactMap { index, item in
                    form.value(of: item, at: "\(path).\(index + 1)", report: report)
                })
        case (.object(let members), .mapping(let pairs)),
            (.objectOrOff(let members), .mapping(let pairs)):
            return .object(Self.values(of: pairs, members, at: path, report: report))
        case (_, .scalar(let scalar)):
            do throws(SettingObjection) {
                return try value(of: scalar)
            } catch {
                let words = "is \(scalar.shown); \(error.remedy)"
                report(SettingMistake(mark: node.mark, path: path, words: words))
                return nil
            }
        default:
            let kind = node.sequence == nil ? "an object" : "a list"
            let words = "is \(kind); expected \(expectation)"
            report(SettingMistake(mark: node.mark, path: path, words: words))
            return nil
        }
    }

    private static func values(
        of pairs: Node.Mapping, _ members: [Member], at path: String,
        report: (SettingMistake) -> Void
    ) -> [String: SettingValue] {
        var values: [String: SettingValue] = [:]
        var missing = members.filter(\.isRequired)
        for (key, node) in pairs {
            let name = key.scalar?.string ?? ""
            guard let member = members.first(where: { $0.key == name }) else {
                let hint = Spelling.hint(for: name, among: members.map(\.key))
                report(
                    SettingMistake(
                        mark: key.mark, path: "\(path).\(name.escaped)",
                        words: "is no setting; \(hint)"))
                continue
            }
            if node.isNothing { continue }
            missing.removeAll { $0.key == name }
            values[name] = member.form.value(of: node, at: "\(path).\(name)", report: report)
        }
        for member in missing {
            report(
                SettingMistake(
                    mark: pairs.mark, path: "\(path).\(member.key)",
                    words: "is missing; expected \(member.form.expectation)"))
        }
        return values
    }
}

extension Node {
    /// Whether it is an empty value or `null`: the same as if its key were not there.
    var isNothing: Bool {
        guard let scalar, !scalar.isQuoted else { return false }
        return ["", "~", "null", "Null", "NULL"].contains(scalar.string)
    }
}

extension Node.Scalar {
    /// Whether it is text whatever it looks like.
    var isQuoted: Bool { ![.any, .plain].contains(style) }

    /// As it was written, within bounds.
    var shown: String {
        let text = (string.count > 80 ? string.prefix(80) + "…" : string).escaped
        return isQuoted || text.isEmpty ? "\"\(text)\"" : text
    }
}
