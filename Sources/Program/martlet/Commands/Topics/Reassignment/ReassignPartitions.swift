import ArgumentParser
import ClusterTools
import KafkaClient

struct ReassignPartitions: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "reassign", abstract: "Move partitions to other nodes, or change their replication factor.",
        discussion: """
            Clients keep working meanwhile: a new replica copies the partition before an old one is dropped. The command checks all \
            partitions first, and changes nothing unless all of them can move.

            The move continues if you interrupt the command. Run it again to see the progress, or use --cancel to return the \
            unfinished partitions to their former replicas. If a node fails and blocks the move for --timeout, the command exits \
            with status 1.

            EXAMPLES
              martlet topics reassign orders:0 --replicas 2,3,4
              martlet topics reassign orders payments --from 1 --to 4 --dry-run
              martlet topics reassign --all --replication-factor 3
              martlet topics reassign orders --cancel
            """)

    @OptionGroup var cluster: ClusterOptions

    @Argument(help: ArgumentHelp("Topics, or some of their partitions.", valueName: "topic[:p,...]")) var topics: [TopicSelection] = []

    @Flag(help: "All topics.") var all = false

    @Option(help: ArgumentHelp("The new replicas. The first is the preferred leader.", valueName: "node,...")) var replicas: NodeList?

    @Option(name: .shortAndLong, help: "The new replication factor. The command chooses the nodes.") var replicationFactor: Int16?

    @Option(help: ArgumentHelp("Move the replicas that are on this node; needs --to.", valueName: "node")) var from: Int32?

    @Option(help: ArgumentHelp("The node that gets them.", valueName: "node")) var to: Int32?

    @Flag(help: "Cancel the reassignments in progress.") var cancel = false

    @OptionGroup var options: ReassignmentOptions

    @Option(name: .shortAndLong, help: "table or json.") var output: OutputFormat = .table

    struct NodeList: ExpressibleByArgument {
        var nodes: [Int32]

        init?(argument: String) {
            let parts = argument.split(separator: ",", omittingEmptySubsequences: false)
            nodes = parts.compactMap { Int32($0) }
            guard nodes.count == parts.count else { return nil }
        }
    }

    private struct Result: Encodable {
        var executed: Bool
        var finished: Bool
        var partitions: [ReassignmentPlan.Step]
    }

    func validate() throws {
        guard topics.isEmpty == all else { throw ValidationError("name topics, or give --all") }
        guard (from == nil) == (to == nil) else { throw ValidationError("--from and --to must be given together") }
        guard [replicas != nil, replicationFactor != nil, from != nil, cancel].count(where: { $0 }) == 1 else {
            throw ValidationError("name one of --replicas, --replication-factor, --from with --to, and --cancel")
        }
        if let from, from == to { throw ValidationError("--from and --to name the same node") }
        if let replicationFactor, replicationFactor < 1 {
            throw ValidationError("--replication-factor \(replicationFactor): expected 1 or more")
        }
    }

    private var goal: ReassignmentPlan.Goal? {
        if let from, let to { return .move(from: from, to: to) }
        return replicas.map { .replicas($0.nodes) } ?? replicationFactor.map { .replicationFactor(Int($0)) }
    }

    func run() async throws {
        let selection = all ? nil : topics
        let steps = try await cluster.withClient { client in
            guard let goal else { return try await cancelMoves(selection, client) }
            let plan = try await options.plan(goal, for: selection, client)
            if output == .table { ReassignmentOptions.show(plan.steps) }
            try await options.execute(plan, client, timeout: cluster.timeout)
            return plan.steps
        }
        let isFinished = !options.dryRun && (!options.noWait || steps.isEmpty)
        switch output {
        case .json: try Console.json(Result(executed: !options.dryRun, finished: isFinished, partitions: steps))
        case .table where steps.isEmpty: Console.line(cancel ? "no reassignment is in progress" : "no partition needs to move")
        case .table where options.dryRun: Console.note("nothing was changed: omit --dry-run to apply")
        case .table where isFinished: Console.line("\(cancel ? "reassignments cancelled" : "partitions reassigned"): \(steps.count)")
        case .table: Console.line("partitions moving: \(steps.count); `martlet topics reassignments` shows the progress")
        }
    }

    private func cancelMoves(_ selection: [TopicSelection]?, _ client: KafkaClient) async throws -> [ReassignmentPlan.Step] {
        let steps = try await client.preflight(note: Console.note) { layout throws(CommandRefusal) in
            try Self.cancellation(of: selection, in: layout)
        }
        if output == .table { ReassignmentOptions.show(steps) }
        guard !options.dryRun, !steps.isEmpty else { return steps }
        do throws(KafkaClientError) {
            try await client.reassign(Dictionary(uniqueKeysWithValues: steps.map { ($0.place, nil) }))
        } catch {
            guard error.code == .noReassignmentInProgress else { throw error }
            throw KafkaClientError.invalid("\(error): it finished first. The other reassignments were cancelled")
        }
        guard !options.noWait else { return steps }
        let cancelled = Set(steps.map(\.place))
        let watch = ReassignmentWait(subject: "partitions to move back", timeout: cluster.timeout, advice: "The cluster keeps trying")
        try await watch.wait(client, note: Console.note) { layout in
            let moving = layout.partitions.filter { cancelled.contains($0.place) && $0.move != nil }
            return ReassignmentWait.Status(
                left: moving.count, obstacle: moving.lazy.compactMap { layout.obstacle(to: $0.replicas, for: $0) }.first)
        }
        return steps
    }

    /// From the target of each reassignment in progress back to the former replicas.
    static func cancellation(of selection: [TopicSelection]?, in layout: ClusterLayout) throws(CommandRefusal) -> [ReassignmentPlan.Step] {
        var steps: [ReassignmentPlan.Step] = []
        for partition in try layout.partitions(in: selection) {
            guard let move = partition.move else { continue }
            let place = partition.place
            if let node = move.removing.first(where: { layout.nodes[$0]?.state == .leaving }) {
                throw CommandRefusal(
                    "\(place) moves because node \(node) is being decommissioned: cancel that first, with `martlet cluster activate \(node)`",
                    isTransient: true)
            }
            let former = partition.formerReplicas
            steps.append(ReassignmentPlan.Step(topic: place.topic, partition: place.partition, from: partition.replicas, to: former))
        }
        return steps
    }
}
