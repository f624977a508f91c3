import ArgumentParser
import ClusterTools
import KafkaClient

struct TransferLeaders: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "transfer", abstract: "Transfer the leadership of partitions to a node.",
        discussion: """
            The node must have a replica of each partition. It becomes their preferred leader, so they normally return to it after a restart. \
            No records move, and clients keep working. Select a topic, some of its partitions, or the partitions that another node \
            leads. To move all leadership off a node before you stop it, use `martlet cluster drain`.

            EXAMPLES
              martlet cluster transfer --to 3 --topic orders
              martlet cluster transfer --to 3 --topic orders:0,4
              martlet cluster transfer --to 3 --from 1
              martlet cluster transfer --to 3 --from 1 --count 10 --output json
            """)

    @OptionGroup var cluster: ClusterOptions

    @Option(help: ArgumentHelp("The new leader.", valueName: "node")) var to: Int32

    @Option(help: ArgumentHelp("Only partitions that this node leads.", valueName: "node")) var from: Int32?

    @Option(help: ArgumentHelp("TOPIC or TOPIC:PARTITION,...; may be repeated.", valueName: "topic")) var topic: [TopicSelection] = []

    @Option(help: "Transfer at most this many partitions.") var count: Int?

    @Option(name: .shortAndLong, help: "table or json.") var output: OutputFormat = .table

    struct Result: Encodable, Equatable {
        var node: Int32
        /// The partitions that the node now leads and did not lead before.
        var transferred: [String]
        /// The requested partitions of which the node has no replica.
        var withoutReplica: [String]
    }

    func validate() throws {
        guard from != nil || !topic.isEmpty else {
            throw ValidationError("select partitions: --topic TOPIC, or --from NODE for those that a node leads")
        }
        guard count.map({ $0 > 0 }) ?? true else { throw ValidationError("--count \(count ?? 0): expected 1 or more") }
    }

    static func check(_ node: Int32, _ layout: ClusterLayout) throws(CommandRefusal) {
        guard layout.isUp(node) else { throw CommandRefusal("node \(node) is down", isTransient: true) }
        guard layout.nodes[node]?.isWronglyAdvertised != true else {
            throw CommandRefusal("node \(node) cannot be reached at its advertised address, so it must not lead", isTransient: true)
        }
        guard let state = layout.nodes[node]?.state, state != .active else { return }
        throw CommandRefusal(
            "node \(node) is \(state.rawValue), so it leads nothing until `martlet cluster activate \(node)`", isTransient: true)
    }

    func run() async throws {
        try await cluster.withClient { client in
            if topic.isEmpty { try await client.requireAllTopics() }
            var asked: Set<TopicPartition>?
            for selection in topic { asked = (asked ?? []).union(try await selection.places(client)) }
            let view = try await client.retrying { () async throws(KafkaClientError) in try await client.cluster(topics: nil) }
            try view.requireDirectListener()
            guard view.broker(to) != nil else {
                throw ValidationError("node \(to) is not part of the cluster, or is down: see martlet cluster nodes")
            }
            // Metadata also lists the replicas that a reassignment removes. They must not become part of its target.
            let moving = try await client.layout().partitions.filter { $0.move != nil }
            let targets = Dictionary(moving.map { ($0.place, $0.replicas) }) { first, _ in first }
            let plan = LeaderTransfer(to: to, from: from, asked: asked, count: count, view, targets: targets)
            if !plan.moves.isEmpty {
                try await client.preflight(note: Console.note) { [to] layout throws(CommandRefusal) in try Self.check(to, layout) }
                if let copying = moving.first(where: { plan.moves[$0.place] != nil && $0.move?.adding.contains(to) == true }) {
                    Console.note("\(copying.place) is still moving to node \(to), so it must wait: see `martlet topics reassignments`")
                }
                try await client.moveReplicas(plan.moves)
                try await ProgressWait.wait("leadership transfers to node \(to)", client, timeout: cluster.timeout) { view in
                    var left: [Int32?: [TopicPartition]] = [:]
                    for topic in view.topics {
                        for partition in topic.partitions where partition.leader != to {
                            let place = TopicPartition(topic.name, partition.index)
                            if plan.moves[place] != nil { left[partition.leader, default: []].append(place) }
                        }
                    }
                    for case (let leader?, let places) in left where view.broker(leader) != nil {
                        try await PreferredElection.request(for: places, ledBy: leader, client)
                    }
                    return left.values.reduce(0) { $0 + $1.count }
                }
            }
            let result = Result(
                node: to, transferred: plan.transferred.sorted().map(\.description), withoutReplica: plan.withoutReplica.map(\.description))
            switch output {
            case .json: try Console.json(result)
            case .table:
                Console.line("node \(to) now leads \(result.transferred.count) more partitions")
                if let first = result.withoutReplica.first {
                    Console.note(
                        "it has no replica of \(result.withoutReplica.count) other partitions, including \(first): their leaders are unchanged"
                    )
                }
            }
        }
    }
}

/// The partitions that a node should lead, each with the replica order that makes the node its preferred leader.
struct LeaderTransfer {
    private(set) var moves: [TopicPartition: [Int32]] = [:]
    /// The moves that change the present leader.
    private(set) var transferred: [TopicPartition] = []
    private(set) var withoutReplica: [TopicPartition] = []

    /// - Parameter asked: nil for all partitions.
    /// - Parameter targets: the new replicas of the partitions that are being reassigned.
    init(
        to node: Int32, from: Int32?, asked: Set<TopicPartition>?, count: Int?, _ view: ClusterView,
        targets: [TopicPartition: [Int32]] = [:]
    ) {
        for topic in view.topics {
            for partition in topic.partitions where from == nil || partition.leader == from {
                // A node that only stands in for the preferred leader would lose the partition again.
                guard partition.leader != node || partition.replicas.first != node else { continue }
                let place = TopicPartition(topic.name, partition.index)
                guard asked?.contains(place) ?? true, moves.count < count ?? .max else { continue }
                let replicas = targets[place] ?? partition.replicas
                guard replicas.contains(node) else {
                    withoutReplica.append(place)
                    continue
                }
                moves[place] = [node] + replicas.filter { $0 != node }
                if partition.leader != node { transferred.append(place) }
            }
        }
    }
}
