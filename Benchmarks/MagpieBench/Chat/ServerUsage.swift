/// What a server's processes and the machine used during a measurement.
struct ServerUsage: Sendable {
    /// A suite may extend it to work that the measurement has left behind.
    var cpuSeconds: Double
    private let before: ServerMeter
    private let after: ServerMeter
    private let seconds: Double

    init(from before: ServerMeter, to after: ServerMeter, seconds: Double) {
        (self.before, self.after, self.seconds) = (before, after, seconds)
        cpuSeconds = after.cpuSeconds - before.cpuSeconds
    }

    /// The costs of each of `count` things, the servers' processor time first. The disk's figures
    /// are the whole machine's, and other processes include the kernel's threads.
    func figures(per thing: String, count: Int, time: String = "processor time") -> [Figure] {
        let count = Double(max(1, count))
        let client = after.clientCPUSeconds - before.clientCPUSeconds
        let others = max(0, after.othersCPUSeconds - before.othersCPUSeconds)
        let bytes = Double(after.device.bytes &- before.device.bytes)
        let flushes = Double(after.device.flushes &- before.device.flushes)
        return [
            Figure(time, "µs per \(thing)", cpuSeconds * 1e6 / count),
            Figure("written", "B per \(thing)", bytes / count),
            Figure("disk flushes per \(thing)", "", flushes / count),
            Figure("memory", "MiB", Double(after.residentBytes) / 0x1p20),
            Figure("load generator's µs per \(thing)", "", client * 1e6 / count),
            Figure("cores used by other processes", "", others / seconds),
        ]
    }
}
