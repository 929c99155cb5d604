import Foundation
package import SimulatedPlatform

extension SimulatedFileSystem {
    /// Cuts the power and restarts. If a planned cut has struck already, its seed counts.
    package func powerCycle(seed: UInt64) {
        crash(seed: seed)
        restart()
    }

    /// What a power cut would leave now; this disk goes on.
    package func crashedCopy(seed: UInt64) -> SimulatedFileSystem {
        let disk = copy()
        disk.powerCycle(seed: seed)
        return disk
    }

    /// Paths with this suffix, sorted.
    package func paths(ending: String) -> [String] { paths.filter { $0.hasSuffix(ending) } }

    /// Paths of the files that contain `bytes` anywhere, sorted.
    package func paths(holding bytes: some Sequence<UInt8>) -> [String] {
        let needle = Data(bytes)
        return paths.filter { Data(contents($0) ?? []).range(of: needle) != nil }
    }
}

extension CrashPlan {
    /// Power cuts at every `step`th of `count` operations, with the moments in turn; in the long
    /// run at every moment of every operation. `seed` maps an operation to the seed of its cut.
    package static func sweep(
        _ count: Int, from first: Int, step: Int, seed: (Int) -> Int
    ) -> [CrashPlan] {
        let step = isLong ? 1 : step
        return stride(from: first % step, to: count, by: step).flatMap { index in
            let all = Moment.allCases
            let moments = isLong ? all : [all[index % all.count]]
            return moments.map { CrashPlan(index: index, moment: $0, seed: UInt64(seed(index))) }
        }
    }
}
