import Foundation
import Testing

@testable import MagpieServer

@Suite struct SettingTests {
    @Test("Names follow from the key, and none is taken twice")
    func names() {
        #expect(Setting.named("diskBudget")?.variable == "MAGPIE_DISK_BUDGET")
        #expect(Setting.named("publicUrl")?.flag == "public-url")
        #expect(Set(Setting.all.map(\.key)).count == Setting.all.count)
        #expect(Set(Setting.all.compactMap(\.flag)).count == Setting.all.count - 1)
    }

    @Test("The reference has a row for each setting")
    func reference() throws {
        let page = URL(fileURLWithPath: #filePath).deletingLastPathComponent()
            .appendingPathComponent("../../../../docs/operate/configuration.md")
        let text = try String(contentsOf: page, encoding: .utf8)
        for setting in Setting.all {
            let names = (setting.flag.map { "`--\($0)` " } ?? "") + "| `\(setting.variable)`"
            #expect(text.contains("| `\(setting.key)` | \(names) |"), "\(setting.key)")
        }
    }

    @Test(
        "Values are understood, or refused with what to write",
        arguments: [
            ("data", "~/magpie", NSHomeDirectory() + "/magpie"), ("data", "a~", "a~"),
            ("data", "~bob/x", nil), ("data", "$HOME/x", nil),
            ("publicUrl", "HTTPS://a.org/x", "https://a.org/x"), ("publicUrl", "ftp://a", nil),
            ("publicUrl", "https://", nil), ("publicUrl", "https:///x", nil),
            ("memory", "64", "64"), ("memory", "6.4e1", "64"), ("memory", "64.5", nil),
            ("memory", "063", nil), ("memory", "0x40", nil), ("memory", "512MB", nil),
            ("memory", "63", nil), ("memory", "1e400", nil), ("memory", "inf", nil),
            ("rateLimits", "on", "true"), ("rateLimits", "FALSE", "false"),
            ("rateLimits", "1", nil),
            ("registration", "Closed", "closed"), ("registration", "close", nil),
            ("logLevel", "warning", "warning"), ("logLevel", "warn", nil),
            ("origins", "null", "null"),
            ("origins", "capacitor://localhost", "capacitor://localhost"),
            ("origins", "*", nil), ("origins", "https://*.a.org", nil),
            ("trustedProxies", "10.0.0.0/8", "10.0.0.0/8"), ("trustedProxies", "localhost", nil),
            ("domains", "Chat.Example.org", "chat.example.org"), ("domains", "*.example.org", nil),
            ("domains", "https://a.org", nil), ("domains", "10.0.0.1", nil),
            ("domains", "a..b", nil),
            ("domains", "größe.de", nil), ("plainListen", "Off", "off"), ("acmeEmail", "", nil),
        ])
    func values(key: String, text: String, expected: String?) throws {
        let layer = SettingsLayer(flags: [key: [text]])
        let value = layer.values[key].map { "\($0)" }
        #expect((value?.isEmpty == true ? nil : value) == expected)
        #expect(layer.mistakes.count == (expected == nil ? 1 : 0))
    }

    @Test("Defaults and examples are what their settings take")
    func defaults() throws {
        for setting in Setting.all {
            let value = try #require(setting.defaultValue ?? setting.sample, "\(setting.key)")
            let json = String(
                decoding: try JSONEncoder().encode([setting.key: value]), as: UTF8.self)
            let layer = SettingsLayer(text: json, of: "f")
            #expect(layer.mistakes.isEmpty && layer.values[setting.key] == value)
        }
    }

    @Test("Each setting changes a property of its own, and no other")
    func properties() throws {
        let defaults = try ServerSettings.Source().read().resolved
        for setting in Setting.all {
            var changed = defaults
            setting.write(try #require(unusualValue(of: setting), "\(setting.key)"), &changed)
            let changes = changed.changes(from: defaults)
            #expect(changes.reloadable + changes.needRestart == [setting.key])
        }
    }

    @Test("A property that cannot be nil has a default, so that no blank reaches the server")
    func blanks() {
        let blank = ServerConfiguration()
        let keys = Setting.all.filter { setting in
            let type = Mirror(reflecting: blank[keyPath: setting.property]).displayStyle
            return setting.defaultValue == nil && type != .optional
        }.map(\.key)
        // The server asks whether these three are empty.
        #expect(keys == ["data", "oidcIssuer", "oidcClientId"])
    }

    /// A value that the setting takes, and that is not its default.
    private func unusualValue(of setting: Setting) -> SettingValue? {
        if let sample = setting.sample { return sample }
        var texts = ["on", "off", "10.0.0.1:1", "10.0.0.0/8", "https://a.org", "a.org", "a=b"]
        if case .choice(let words) = setting.form { texts = words }
        if case .number(let range, _) = setting.form { texts = ["\(range.upperBound)"] }
        return texts.map { SettingsLayer(flags: [setting.key: [$0]]) }
            .filter(\.mistakes.isEmpty).compactMap { $0.values[setting.key] }
            .first { $0 != setting.defaultValue }
    }

    @Test("The configuration files of earlier releases mean what they meant")
    func earlierFiles() throws {
        let json = #"""
            {"cluster":{"name":"local","nodes":[{"number":1,"peer":"127.0.0.1:9081",
            "url":"http:\/\/127.0.0.1:8081"}],"number":1,"peerListen":"0.0.0.0:9081","tls":null},
            "data":"\/srv\/m\u00e4gpie","diskBudget":2048,
            "listen":"::1:8081","memory":256,"origins":["https:\/\/a.org"],"presenceTtl":60,
            "publicUrl":"http:\/\/127.0.0.1:8081","rateLimits":false,"scrub":0}
            """#
        let layer = SettingsLayer(text: json, of: "f")
        #expect(layer.mistakes.isEmpty)
        #expect(
            layer.values == [
                "data": "/srv/mägpie", "diskBudget": 2048, "listen": "[::1]:8081", "memory": 256,
                "origins": ["https://a.org"], "presenceTtl": 60,
                "publicUrl": "http://127.0.0.1:8081",
                "rateLimits": false, "scrub": 0,
                "cluster": [
                    "name": "local", "number": 1, "peerListen": "0.0.0.0:9081",
                    "nodes": [
                        ["number": 1, "peer": "127.0.0.1:9081", "url": "http://127.0.0.1:8081"]
                    ],
                ],
            ])
    }
}
