import Logging
import NodeCore

/// How many threads of each kind a server starts on a machine.
struct ThreadPlan: Sendable {
    /// The machine, with the cores that the settings name.
    let machine: Machine
    let eventLoops: Int
    let pools: PoolSizes

    init(_ configuration: ServerConfiguration, on found: Machine) {
        machine = Machine(cores: configuration.cores ?? found.cores, megabytes: found.megabytes)
        // The lanes of the node need the other half.
        eventLoops = configuration.eventLoops ?? min(max(1, machine.cores / 2), 64)
        pools = PoolSizes(cores: machine.cores, megabytes: machine.megabytes)
    }

    /// Tells the operator what was chosen.
    func log(to logger: Logger) {
        let figures = [
            "cores": machine.cores, "machineMegabytes": machine.megabytes, "eventLoops": eventLoops,
            "readLanes": pools.reads, "searchLanes": pools.searches, "hashLanes": pools.hashes,
            "uploadLanes": pools.uploads, "uploadBatchLanes": pools.uploadBatches,
            "fileReadLanes": pools.fileReads, "fileWriteLanes": pools.fileWrites,
            "liveLanes": pools.hasLiveLane ? 1 : 0,
        ]
        logger.notice("threads follow the machine", metadata: figures.mapValues { "\($0)" })
    }
}
