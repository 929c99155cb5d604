/// The JSON line that says what was measured, how, and on which machine.
struct SettingLine: Codable {
    var workload = "setting"
    let lines: [String]
}
