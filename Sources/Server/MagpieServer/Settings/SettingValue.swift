import Foundation

/// The value of a setting in the one form that the server uses, whatever it was written as.
indirect enum SettingValue: Equatable, Sendable {
    case text(String)
    case number(Int)
    case toggle(Bool)
    case list([SettingValue])
    case object([String: SettingValue])
}

extension SettingValue: CustomStringConvertible {
    /// On one line, for people.
    var description: String {
        switch self {
        case .text(let text): return text
        case .number(let number): return "\(number)"
        case .toggle(let isOn): return "\(isOn)"
        case .list(let items): return items.map(\.description).joined(separator: ", ")
        case .object:
            let encoder = JSONEncoder()
            encoder.outputFormatting = [.sortedKeys, .withoutEscapingSlashes]
            return String(decoding: (try? encoder.encode(self)) ?? Data(), as: UTF8.self)
        }
    }
}

extension SettingValue: Encodable {
    func encode(to encoder: any Encoder) throws {
        switch self {
        case .text(let text): try text.encode(to: encoder)
        case .number(let number): try number.encode(to: encoder)
        case .toggle(let isOn): try isOn.encode(to: encoder)
        case .list(let items): try items.encode(to: encoder)
        case .object(let members): try members.encode(to: encoder)
        }
    }
}

extension SettingValue: ExpressibleByStringLiteral, ExpressibleByIntegerLiteral,
    ExpressibleByBooleanLiteral, ExpressibleByArrayLiteral, ExpressibleByDictionaryLiteral
{
    init(stringLiteral text: String) { self = .text(text) }
    init(integerLiteral number: Int) { self = .number(number) }
    init(booleanLiteral isOn: Bool) { self = .toggle(isOn) }
    init(arrayLiteral items: SettingValue...) { self = .list(items) }
    init(dictionaryLiteral members: (String, SettingValue)...) {
        self = .object(Dictionary(members) { $1 })
    }
}
