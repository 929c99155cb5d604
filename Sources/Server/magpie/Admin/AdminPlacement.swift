import ArgumentParser
import ChatModel
import MagpieServer
import WireProtocol

extension PlacementPolicy.Survival: ExpressibleByArgument {}

/// The commands of `magpie admin` that say where nodes stand and what the cluster must survive.
extension Admin {
    struct SiteOptions: ParsableArguments {
        @Option(help: "Its region: zones that lie close together, such as eu.")
        var region: String?
        @Option(help: "Its zone: machines that can fail together, such as eu-1.")
        var zone: String?
        @Flag(inversion: .prefixedNo, help: "A standby holds everything and never votes.")
        var standby: Bool?

        var change: SiteChange { SiteChange(region: region, zone: zone, isStandby: standby) }
    }

    /// Changes the labels of a node.
    struct LabelNode: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "label-node",
            abstract: "Set a node's region and zone, or make it a standby.",
            discussion: """
                Votes move if that makes the cluster more fault-tolerant. Labels that you omit \
                stay as they are, and an empty value removes a label. Write the labels into the \
                configuration files too: they apply after a restore.

                Examples:
                  magpie admin label-node --node 1 --region eu --zone eu-1
                  magpie admin label-node --node 4 --no-standby
                """)
        @OptionGroup var target: Target
        @Option(help: "The node's number.") var node: UInt16
        @OptionGroup var site: SiteOptions

        func validate() throws {
            guard site.change == SiteChange() else { return }
            throw ValidationError("give --region, --zone, --standby or --no-standby")
        }

        func run() async throws {
            try await target.change(
                ClusterCalls.labelNode(node, site.change),
                saying: "node \(node) is labelled; see: magpie admin plan")
        }
    }

    /// What the planner is asked for.
    struct Placement: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "placement",
            abstract: "Set what the cluster must survive, and where leaders and files belong.",
            discussion: "\"magpie admin plan\" shows the current placement.",
            subcommands: [SetPlacement.self])
    }

    struct SetPlacement: AsyncParsableCommand {
        enum Replicas: String, CaseIterable, ExpressibleByArgument {
            case three = "3"
            case all
        }

        enum Learners: String, CaseIterable, ExpressibleByArgument { case on, off }

        static let configuration = CommandConfiguration(
            commandName: "set",
            abstract: "Change the placement; omitted options keep their values.",
            discussion: """
                A placement that the nodes cannot meet is refused, and so is any later change of \
                nodes that would break it. docs/operate/growing.md has more.

                Examples:
                  magpie admin placement set --survive zone --leader-region eu --round-trip 80
                  magpie admin placement set --gain 20 --sustain 10min --cooldown 6h
                  magpie admin placement set --replicas 3 --move-rate 32
                  magpie admin placement set --shard-size 20000
                  magpie admin placement set --learners off --busy 60
                """)
        @OptionGroup var target: Target
        @Option(help: "The failure that a majority must survive; auto means a zone, if possible.")
        var survive: PlacementPolicy.Survival?
        @Option(help: "The region of all leaders; empty for any.")
        var leaderRegion: String?
        @Option(
            help: "The longest round trip between voters, in ms; elections wait ten of them.",
            transform: Self.milliseconds)
        var roundTrip: UInt64?
        @Option(
            help: "The gain that justifies a move, in percent of a node's capacity. (default: 10)")
        var gain: UInt64?
        @Option(help: "How long the imbalance must last. (default: 5min)", transform: TimeSpan.init)
        var sustain: TimeSpan?
        @Option(
            help: "How long a shard stays after a move. (default: 1h)", transform: TimeSpan.init)
        var cooldown: TimeSpan?
        @Option(
            help: "How long balancing ignores a node after it starts. (default: 10min)",
            transform: TimeSpan.init)
        var warmup: TimeSpan?
        @Option(
            help: "Split a shard whose rows exceed this many MB (10^6 bytes). (default: 50000)",
            transform: Self.megabytes)
        var shardSize: UInt64?
        @Option(help: "How many nodes keep each file. With 3, shards may split. (default: all)")
        var replicas: Replicas?
        @Option(help: "With off, three nodes keep each conversation and file. (default: on)")
        var learners: Learners?
        @Option(
            help: "Without learners, the apply load (%) at which a node sheds shards. (default: 70)"
        )
        var busy: UInt64?
        @Option(
            help: "How fast a node fetches files, in MB/s (10^6 bytes); 0 for its mediaRate.",
            transform: Self.megabytes)
        var moveRate: UInt64?
        @Option(
            help: "How long a node may be down before others take its files. (default: 30min)",
            transform: TimeSpan.init)
        var replaceAfter: TimeSpan?
        @Flag(help: "Let the planner move the leaders that were chosen with transfer.")
        var unpin = false

        private static func milliseconds(_ text: String) throws -> UInt64 {
            guard let digits = text.wholeMatch(of: /([0-9]+) ?(ms)?/)?.1, let count = UInt64(digits)
            else {
                throw ValidationError("expected whole milliseconds, such as 80")
            }
            return count
        }

        private static func megabytes(_ text: String) throws -> UInt64 {
            guard let match = text.lowercased().wholeMatch(of: /([0-9]+) ?(mb?|gb?)?(\/s)?/),
                let count = UInt32(match.1)
            else {
                throw ValidationError(
                    "expected up to nine digits: MB (10^6 bytes) such as 500, or GB such as 20GB")
            }
            return UInt64(count) * (match.2?.first == "g" ? 1_000_000_000 : 1_000_000)
        }

        private var change: PlacementChange {
            var change = PlacementChange()
            change.survive = survive
            change.leaderRegion = leaderRegion
            change.roundTripMs = roundTrip
            change.gainPercent = gain
            change.sustainMs = sustain?.milliseconds
            change.cooldownMs = cooldown?.milliseconds
            change.warmupMs = warmup?.milliseconds
            change.shardBytes = shardSize
            change.spreadsFiles = replicas.map { $0 == .three }
            change.hasLearners = learners.map { $0 == .on }
            change.busyPercent = busy
            change.moveBytesPerSecond = moveRate
            change.replaceAfterMs = replaceAfter?.milliseconds
            change.unpins = unpin
            return change
        }

        func validate() throws {
            if change == PlacementChange() {
                throw ValidationError("name what to change, such as --survive zone")
            }
        }

        func run() async throws {
            try await target.change(
                ClusterCalls.setPlacement(change),
                saying: "the placement is set; see: magpie admin plan")
        }
    }
}
