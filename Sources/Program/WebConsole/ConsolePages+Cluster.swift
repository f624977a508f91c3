import Browsing
import ClusterTools
import Environment
import KafkaClient
import KafkaMessages
import KafkaProtocol

// The pages about the whole cluster: its health, activity, nodes and transactions.

extension ConsolePages {
    struct ClusterPage: Encodable {
        struct Disk: Encodable {
            var node: Int32
            var totalBytes: Int64
            var freeBytes: Int64
        }

        struct Lack: Encodable {
            var what: String
            var place: ClusterReport.Partition
        }

        struct Move: Encodable {
            var place: ClusterReport.Move
            /// What the new replicas still lack; nil if a size is unknown.
            var bytesLeft: Int64?
        }

        /// Without its lists of partitions. `lacking` holds one page of those, and `moves` the first reassignments.
        var report: ClusterReport
        var isWell: Bool
        var isComplete: Bool
        /// What the doctor has found. Empty until its first examination is complete, for which the page does not wait.
        var findings: [Finding]
        var disks: [Disk]
        var moves: [Move]
        var moveCount: Int
        var lacking: [Lack]
        var paging: Paging
        var notes: [String]
    }

    func cluster() async throws -> ClusterPage {
        var report = try await client.report()
        // The report does not reconnect after a connection has closed. Use a new client next time, because the node may be back.
        if report.nodes.contains(where: { $0.problem != nil }) { await guest.viewer.replace(client) }
        var notes: [String] = []
        var disks: [ClusterPage.Disk] = []
        let moveCount = report.moves.count
        let moves = report.moves.prefix(Self.movesMax)
        report.moves = []
        let moving = moves.map { TopicPartition($0.topic, $0.partition) }
        var sizes: [Int32: [TopicPartition: Int64]] = [:]
        let brokers = report.singleAddress == nil ? report.nodes.filter { $0.problem == nil }.map(\.id) : [NodeID.singleAddress.rawValue]
        for broker in brokers {
            let found = await part("disk usage of node \(broker) is unavailable", &notes) { try await self.disks(of: broker, with: moving) }
            for (disk, replicas) in found ?? [] {
                disks.append(disk)
                sizes[disk.node] = replicas
            }
        }
        let findings = await guest.viewer.findings(given: report, client)
        let isWell = report.isWell && findings.isEmpty
        let kinds = [("a leader", report.withoutLeader), ("a majority", report.withoutMajority), ("a replica", report.underReplicated)]
        let lacking = kinds.flatMap { what, places in places.map { ClusterPage.Lack(what: what, place: $0) } }
        report.withoutLeader = []
        report.withoutMajority = []
        report.underReplicated = []
        let shown = try SortedPage(
            lacking, query, standard: "missing",
            columns: [
                "topic": { .text($0.place.topic) }, "partition": { .count($0.place.partition) }, "missing": { .text($0.what) },
                "leader": { .count($0.place.leader) }, "replicas": { .count($0.place.missing.count) },
            ])
        return ClusterPage(
            report: report, isWell: isWell, isComplete: report.isComplete, findings: findings, disks: disks,
            moves: moves.map { ClusterPage.Move(place: $0, bytesLeft: Self.bytesLeft(of: $0, sizes)) }, moveCount: moveCount,
            lacking: shown.rows, paging: shown.paging, notes: notes)
    }

    /// The controller copies at most 20 large partitions at a time.
    private static let movesMax = 50

    /// - Parameter sizes: of the replicas, by the nodes that have responded.
    private static func bytesLeft(of move: ClusterReport.Move, _ sizes: [Int32: [TopicPartition: Int64]]) -> Int64? {
        let place = TopicPartition(move.topic, move.partition)
        let adding = move.to.filter { !move.from.contains($0) }
        guard let whole = move.from.compactMap({ sizes[$0]?[place] }).max(), adding.allSatisfy({ sizes[$0] != nil }) else { return nil }
        return adding.reduce(0) { $0 + max(0, whole - (sizes[$1]?[place] ?? 0)) }
    }

    /// Each disk, with the sizes of its replicas of these partitions. Empty if the user lacks Describe on the cluster.
    private func disks(of broker: Int32, with partitions: [TopicPartition]) async throws -> [(ClusterPage.Disk, [TopicPartition: Int64])] {
        var request = DescribeLogDirsRequest()
        request.topics = Dictionary(grouping: partitions, by: \.topic).sorted { $0.key < $1.key }.map { topic, places in
            .with {
                $0.topic = topic
                $0.partitions = places.map(\.partition)
            }
        }
        return try await client.send(request, to: .node(broker)).results.filter(\.errorCode.isNone).map { directory in
            let owner = broker == NodeID.singleAddress.rawValue ? ClusterView.node(ofSingleAddressDirectory: directory.logDir) : nil
            var sizes: [TopicPartition: Int64] = [:]
            for topic in directory.topics {
                for replica in topic.partitions { sizes[TopicPartition(topic.name, replica.partitionIndex)] = replica.partitionSize }
            }
            return (ClusterPage.Disk(node: owner ?? broker, totalBytes: directory.totalBytes, freeBytes: directory.usableBytes), sizes)
        }
    }

    /// The part of the first page whose cost grows with the number of partitions and groups. The browser requests it after the rest.
    struct ActivityPage: Encodable {
        struct Topic: Encodable {
            var name: String
            var rate: Throughput.Rate
        }

        /// Nil until the partitions have been sampled twice.
        var rate: Throughput.Rate?
        var storedBytes: Int64?
        var busiest: [Topic]
        var groupCount: Int
        var lagging: [GroupCensus.Group]
        var notes: [String]
    }

    func activity() async throws -> ActivityPage {
        let rowsMax = 5
        let throughput = try await guest.viewer.throughput(client)
        let census = try await guest.viewer.groups(client).census
        let worst = census.matching(nil, state: nil, topic: nil, byLag: true).prefix(rowsMax).filter { $0.lag ?? 0 > 0 }
        let live = await liveGroups(worst)
        return ActivityPage(
            rate: throughput.total, storedBytes: throughput.storedBytes,
            busiest: throughput.busiest(rowsMax).map { ActivityPage.Topic(name: $0.topic, rate: $0.rate) }, groupCount: census.groups.count,
            lagging: live.groups.filter { $0.lag != 0 }.sorted { $0.lag ?? -1 > $1.lag ?? -1 },
            notes: census.problems.union(live.problems).union(throughput.contents.problems).sorted())
    }

    struct NodePage: Encodable {
        struct Led: Encodable {
            var topic: String
            var partitions: [Int32]
        }

        var leads: [Led]
        var paging: Paging
        var settings: [SettingRow]?
        var notes: [String]
    }

    func node() async throws -> NodePage {
        let view = try await client.wholeCluster()
        guard let id = try query.index("name"), view.broker(id) != nil else {
            if view.isSingleAddress { throw ConsoleProblem(.notFound, "the console uses a single-address listener, which hides the nodes") }
            throw ConsoleProblem(.notFound, "the cluster has no node \(try query.text("name"))")
        }
        let leads = view.topics.map { NodePage.Led(topic: $0.name, partitions: $0.partitions.filter { $0.leader == id }.map(\.index)) }
            .filter { !$0.partitions.isEmpty }
        let shown = try SortedPage(
            leads, query, standard: "topic", columns: ["topic": { .text($0.topic) }, "partitions": { .count($0.partitions.count) }])
        var notes: [String] = []
        let settings = await part("settings are not shown", &notes) { try await client.nodeConfigs(id).map(SettingRow.init(ofNode:)) }
        return NodePage(leads: shown.rows, paging: shown.paging, settings: settings, notes: notes)
    }

    struct TransactionsPage: Encodable {
        var open: [TransactionLine]
        var paging: Paging
        var heldBack: [HeldBack]
        var notes: [String]
    }

    func transactions() async throws -> TransactionsPage {
        let topics = try await client.cluster(topics: nil).topics
        let open = try await client.openTransactions().sorted { $0.startedAtMs ?? .max < $1.startedAtMs ?? .max }
        let shown = try SortedPage(
            open.map { TransactionLine($0) }, query, standard: "-age",
            columns: [
                "age": { .number($0.openForMs) }, "id": { .text($0.id) }, "timeout": { .count($0.timeoutMs) },
                "state": { .text($0.state) }, "partitions": { .count($0.partitions?.count) },
            ])
        var notes: [String] = []
        // Query all partitions, because a transaction that no coordinator knows also blocks consumers.
        let places = topics.flatMap { topic in topic.partitions.map { TopicPartition(topic.name, $0.index) } }
        var lookup = AvailableOffsets(client)
        let held = await part("blocked consumers cannot be shown", &notes) {
            try await client.heldBack(in: lookup.offsets(of: .latest, in: places))
        }
        if let outage = PartitionOutage(of: lookup) { notes.append("blocked consumers may be missing: \(outage)") }
        return TransactionsPage(open: shown.rows, paging: shown.paging, heldBack: held ?? [], notes: notes)
    }
}
