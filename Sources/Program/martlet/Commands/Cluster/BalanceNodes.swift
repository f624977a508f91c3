import ArgumentParser
import ClusterHealth
import ClusterTools
import DisplayText
import KafkaClient
import KafkaMessages

struct BalanceNodes: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "balance", abstract: "Spread replicas, bytes and leaders evenly over the nodes and racks.",
        discussion: """
            In this order, it replaces the replicas of dead nodes, leaves no rack with a majority, relieves filling disks, and spreads \
            each topic's replicas, the bytes and each topic's leaders. Shares follow the size of the disks. Clients keep working. \
            Partitions that were placed manually stay where they are.

            The controller carries the moves out, so they continue if you interrupt the command. Run it again to see the progress. \
            Nothing moves while a node is down or drained, lacks a rack that the others have, or runs another release. If that lasts \
            for --timeout, the command exits with status 1. The setting auto.balance.mode=balance keeps a cluster balanced without it.

            EXAMPLES
              martlet cluster balance --dry-run
              martlet cluster balance
              martlet cluster balance --cancel
            """)

    @OptionGroup var cluster: ClusterOptions

    @Flag(help: "Only show each move, and its reason.") var dryRun = false

    @Flag(help: "Return when the run has begun.") var noWait = false

    @Flag(help: "End the run, and send its unfinished moves back.") var cancel = false

    @Flag(help: "Also move manual placements. They no longer count as manual afterwards.") var includeManual = false

    @Option(name: .shortAndLong, help: "table or json.") var output: OutputFormat = .table

    private struct Move: Encodable {
        var topic: String
        var partition: Int32
        var from: [Int32]
        var to: [Int32]
        var copiedBytes: Int64
        var reason: String
    }

    /// The plan at the start of the command.
    private struct Result: Encodable {
        var executed: Bool
        var finished: Bool
        var moveCount: Int32
        var copiedBytes: Int64
        var voters: [Int32]
        var manualPartitions: Int32
        var obstacles: [String]
        var moves: [Move]
    }

    private struct Cancellation: Encodable {
        var cancelled: Bool
        var partitionsMovingBack: Int
    }

    func validate() throws {
        guard !cancel || !(dryRun || noWait || includeManual) else { throw ValidationError("--cancel takes no other flag of this command") }
    }

    func run() async throws {
        try await cluster.withClient { client in
            let balancer = BalanceClient(client, timeout: cluster.timeout, note: Console.note)
            if cancel { return try report(cancellation: try await balancer.cancel()) }
            let plan = try await balancer.plan(
                includesManual: includeManual, movesMax: dryRun || output == .json ? .max : 0, refusal: "the cluster cannot be balanced now"
            )
            if output == .table { show(plan) }
            if !dryRun { try await balancer.start(includesManual: includeManual) }
            if !dryRun, !noWait { try await balancer.awaitEnd() }
            try report(plan)
        }
    }

    private func show(_ plan: BalanceClusterReply) {
        let list = ReassignmentOptions.list
        if !plan.moves.isEmpty {
            Console.table(
                ["TOPIC", "PARTITION", "FROM", "TO", "COPIES", "REASON"],
                plan.moves.map {
                    [$0.topic, "\($0.partition)", list($0.fromNodes), list($0.toNodes), roundedSize($0.copiedBytes), $0.reason.plain()]
                })
        }
        if plan.moveCount > 0 {
            let unlisted = dryRun && plan.moves.count < plan.moveCount ? "; only the first \(plan.moves.count) are listed" : ""
            Console.line("partitions to move: \(plan.moveCount), copying \(roundedSize(plan.copiedBytes))\(unlisted)")
        }
        if plan.plannedVoters != plan.voters {
            Console.line(
                "the metadata and the coordinators move from nodes \(list(plan.voters)) to \(list(plan.plannedVoters)), which survive more")
        }
        if plan.runningCount > 0 { Console.line("partitions already moving: \(plan.runningCount)") }
        if plan.manualCount > 0 {
            Console.note("partitions that stay as they were placed manually: \(plan.manualCount) (--include-manual)")
        }
        for obstacle in plan.obstacles { Console.note("warning: \(obstacle.plain())") }
    }

    private func report(_ plan: BalanceClusterReply) throws {
        let isIdle = plan.moveCount + plan.runningCount == 0 && plan.plannedVoters == plan.voters
        switch output {
        case .json:
            let moves = plan.moves.map {
                Move(
                    topic: $0.topic, partition: $0.partition, from: $0.fromNodes, to: $0.toNodes, copiedBytes: $0.copiedBytes,
                    reason: $0.reason)
            }
            try Console.json(
                Result(
                    executed: !dryRun, finished: !dryRun && (!noWait || isIdle), moveCount: plan.moveCount, copiedBytes: plan.copiedBytes,
                    voters: plan.plannedVoters, manualPartitions: plan.manualCount, obstacles: plan.obstacles, moves: moves))
        case .table where isIdle: Console.line("no partition needs to move")
        case .table where dryRun: Console.note("nothing was changed: omit --dry-run to apply")
        case .table where noWait: Console.line("the run has begun; `martlet cluster balance` shows its progress")
        case .table: Console.line("the cluster is balanced")
        }
    }

    private func report(cancellation count: Int?) throws {
        guard output == .table else { return try Console.json(Cancellation(cancelled: count != nil, partitionsMovingBack: count ?? 0)) }
        Console.line(count.map { "the run is cancelled; partitions moving back: \($0)" } ?? "no run is in progress")
    }
}
