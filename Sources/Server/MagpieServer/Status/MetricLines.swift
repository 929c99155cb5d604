/// Lines of the Prometheus format under their names.
struct MetricLines {
    var text = ""
    private var name = ""

    mutating func start(_ name: String, _ help: String, _ kind: String = "gauge") {
        self.name = name
        text += "# HELP magpie_\(name) \(help)\n# TYPE magpie_\(name) \(kind)\n"
    }

    mutating func add(_ value: UInt64, _ labels: String) {
        text += "magpie_\(name){\(labels)} \(value)\n"
    }

    mutating func ratio(_ name: String, _ help: String, _ value: Double) {
        start(name, help)
        text += "magpie_\(name) \(value)\n"
    }

    /// A time in Prometheus's own unit.
    mutating func seconds(_ name: String, _ help: String, _ value: Double, kind: String = "gauge") {
        start(name, help, kind)
        text += "magpie_\(name) \(value)\n"
    }

    mutating func count(_ name: String, _ help: String, _ value: some BinaryInteger) {
        add(name, help, value, kind: "counter")
    }

    mutating func add(
        _ name: String, _ help: String, _ value: some BinaryInteger, kind: String = "gauge"
    ) {
        start(name, help, kind)
        text += "magpie_\(name) \(value)\n"
    }
}
