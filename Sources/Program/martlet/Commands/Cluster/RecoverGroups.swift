import ArgumentParser
import ClusterMetadata
import ClusterTools
import DisplayText
import Environment
import Foundation
import KafkaClient
import KafkaMessages
import KafkaProtocol

struct RecoverGroups: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "recover",
        abstract: "Recover from the remaining replicas after most replicas have permanently lost their disks (unclean leader election).",
        discussion: """
            Use this for partitions, coordinators and metadata that have no leader because their nodes came back with empty disks, \
            so that fewer than a majority of the replicas still have data. The most complete remaining replica becomes the only one, \
            and the others are rebuilt from it. Records, offsets and topics that existed only on the lost disks are lost. Committed \
            offsets past the remaining records are lowered. Stop all transactional producers first.

            If a partition or a coordinator has no replica left, the command says what it would lose, leaves it offline, and exits \
            with status 1. With --accept-loss it restarts empty.

            Data that may still come back is never discarded. While a node is down whose disk may hold the missing data, the command \
            reports this and changes nothing. If that disk is lost, first start the node with an empty data directory.

            --bootstrap may name any node. A node that has lost its data directs the command to the node with the most complete copy.

            After you roll back the volumes of all nodes to snapshots, run the command with --restored for each data directory before \
            you start any node. The nodes then fence the transactional producers and raise the leader epochs. A node whose files \
            were copied from a backup does that by itself.

            EXAMPLES
              martlet cluster recover
              martlet cluster recover --execute
              martlet cluster recover --execute --topic orders:3 --accept-loss --output json
              martlet cluster recover --execute --restored /var/lib/martlet
            """)

    @OptionGroup var cluster: ClusterOptions

    @Option(help: ArgumentHelp("Only TOPIC or TOPIC:PARTITION,...; may be repeated.", valueName: "topic")) var topic: [TopicSelection] = []

    @Option(
        help: ArgumentHelp("A stopped node's data directory that was restored from a snapshot; may be repeated.", valueName: "directory"))
    var restored: [String] = []

    @OptionGroup var mode: ExecutionFlags

    @Flag(help: "Restart empty the partitions and coordinators that have no replica left, and recover during an upgrade.")
    var acceptLoss = false

    @Option(name: .shortAndLong, help: "table or json.") var output: OutputFormat = .table

    struct Place: Encodable, Equatable {
        var name: String
        var isRecovered: Bool
        /// Why it was not recovered, or what is left to do.
        var problem: String?
        /// What it has lost by restarting empty, or would lose.
        var loses: String?
        var isTransactionCoordinator = false

        private enum CodingKeys: CodingKey {
            case name, isRecovered, problem, loses
        }

        var text: String {
            guard isRecovered else { return problem ?? "has no leader" }
            let result: String = loses.map { "restarted empty, and lost \($0)" } ?? "recovered"
            return problem.map { "\(result), but \($0)" } ?? result
        }
    }

    private static let metadata = ReplicatedState.settings.electionName ?? ""
    private static let transactions = ReplicatedState.producers.electionName ?? ""

    func validate() throws {
        if !restored.isEmpty, !topic.isEmpty { throw ValidationError("--restored applies to a whole data directory: omit --topic") }
    }

    func run() async throws {
        if !restored.isEmpty { return try markRestored(restored) }
        let options = try await cluster.settledClient()
        let target = try await RecoveryTarget.find(among: try cluster.addresses(), options)
        if let advice = target.advice { Console.note(advice) }
        let places: [Place]
        var unchecked: [String] = []
        if let lost = target.lost, !mode.execute || !topic.isEmpty {
            let copy = lost.survivor.map { "; node \($0) has the most complete copy" } ?? ""
            let problem = "has lost its majority with the disks of nodes \(lost.emptied.abridged)\(copy)"
            guard !mode.execute else { throw CommandRefusal("the metadata \(problem). Recover everything first: omit --topic") }
            Console.note("the coordinators and partitions on those disks are affected too")
            places = [Place(name: "\(Self.metadata)-0", isRecovered: false, problem: problem)]
        } else {
            let client = KafkaClient(bootstrap: target.addresses, options: options)
            do {
                places = mode.execute ? try await recover(client) : try await leaderless(client, unchecked: &unchecked)
            } catch {
                await client.close()
                throw error
            }
            await client.close()
        }
        for reason in Set(unchecked).sorted() { Console.note("the list may be incomplete, because \(reason)") }
        switch output {
        case .json: try Console.json(places)
        case .table:
            if places.isEmpty { Console.line(unchecked.isEmpty ? "everything has a leader" : "nothing without a leader was found") }
            for place in places { Console.line("\(place.name): \(place.text)") }
            if !places.isEmpty, !mode.execute {
                Console.note("--execute recovers them from their remaining replicas, unless a node that is down may hold more data")
            }
        }
        if !acceptLoss, places.contains(where: { $0.loses != nil }) {
            Console.note("if the lost disks cannot return, add --accept-loss: what has no replica left then restarts empty")
        }
        if places.contains(where: { $0.isRecovered && $0.isTransactionCoordinator }) {
            Console.note("restart all transactional producers: they are fenced and their transactions aborted")
        } else if places.contains(where: \.isRecovered) {
            Console.note(
                "restart the transactional producers: their transactions in these partitions are aborted")
        } else if !places.isEmpty {
            Console.note("stop all transactional producers before you recover: their open transactions may have lost records")
        }
        if places.contains(where: { !$0.isRecovered || $0.problem != nil }) { throw ExitCode(1) }
        if !unchecked.isEmpty { throw ClusterStatus.incomplete }
    }

    private func markRestored(_ paths: [String]) throws {
        let directories = try paths.map { try RestoredDirectory($0) }
        guard mode.execute else { throw CommandRefusal("add --execute to mark \(paths.joined(separator: " and ")) as restored") }
        for directory in directories { try directory.writeNotice() }
        switch output {
        case .json: try Console.json(paths.map { Place(name: $0, isRecovered: true) })
        case .table: for path in paths { Console.line("\(path): marked as restored") }
        }
        Console.note("when all data directories are marked, start the nodes, and then restart all transactional producers")
    }

    /// - Parameter unchecked: gets the reason for each node whose view is missing.
    private func leaderless(_ client: KafkaClient, unchecked: inout [String]) async throws -> [Place] {
        let account = try await client.retrying { () async throws(KafkaClientError) in try await client.connection(to: .any).account() }
        var orphans = try await findOrphans(client, account, unchecked: &unchecked)
        if !orphans.isEmpty {
            // An election, or replicas that have just caught up, must not look like a loss.
            try await Task.sleep(for: .milliseconds(1500))
            orphans = try await findOrphans(client, account, unchecked: &unchecked).filter(Set(orphans).contains)
        }
        let partitions = orphans.map { Place(name: Self.name(ofPartition: $0), isRecovered: false) }
        guard topic.isEmpty else { return partitions }
        let shards = try await leaderlessShards(client, account, unchecked: &unchecked)
        guard shards > 0 else { return partitions }
        let problem = "no leader in \(shards.counting("shard"))"
        return [Place(name: "coordinators", isRecovered: false, problem: problem)] + partitions
    }

    /// The most that any voter knows of. As with partitions, one node may still name a leader that has gone, and a node that does not vote
    /// may merely be cut off.
    private func leaderlessShards(_ client: KafkaClient, _ first: NodeAccount, unchecked: inout [String]) async throws -> Int {
        let view = try await client.retrying { () async throws(KafkaClientError) in try await client.cluster() }
        if view.isSingleAddress { unchecked.append("a single-address listener shows only one node's view") }
        var counts: [Int] = []
        for voter in first.metadataVoters where view.broker(voter) != nil && first.reaches(voter) {
            do throws(KafkaClientError) {
                counts.append(try await client.connection(to: .node(voter)).account().shardsWithoutLeader)
            } catch {
                unchecked.append("node \(voter) did not respond: \(error)")
            }
        }
        return counts.max() ?? first.shardsWithoutLeader
    }

    /// A node may still name a leader that has stepped down or lost its disk, so the partitions' in-sync replicas are asked too.
    private func findOrphans(_ client: KafkaClient, _ first: NodeAccount, unchecked: inout [String]) async throws -> [TopicPartition] {
        var partitions = try await selection(client)
        let view = try await client.retrying { () async throws(KafkaClientError) in try await client.cluster() }
        let replicas = Set(partitions.values.flatMap(\.inSync))
        let nodes = view.brokers.map(\.id).filter { replicas.contains($0) && first.reaches($0) }
        let request = MetadataRequest.with { $0.topics = nil }
        for (node, result) in await MergedListing(client).send(request, to: nodes) {
            switch result {
            case .success(let response): Self.clearLeaders(in: &partitions, unknownTo: node, whoseViewIs: ClusterView(response))
            case .failure(let error): unchecked.append("node \(node) did not respond: \(error)")
            }
        }
        return Self.orphans(among: partitions)
    }

    /// Only an in-sync replica counts. Any other node may merely be cut off from the leader.
    static func clearLeaders(
        in partitions: inout [TopicPartition: ClusterView.Partition], unknownTo node: Int32, whoseViewIs view: ClusterView
    ) {
        for topic in view.topics {
            for partition in topic.partitions where partition.leader < 0 {
                let place = TopicPartition(topic.name, partition.index)
                if partitions[place]?.inSync.contains(node) == true { partitions[place]?.leader = -1 }
            }
        }
    }

    /// - Throws: if `--topic` names a topic or partition that does not exist.
    private func selection(_ client: KafkaClient) async throws -> [TopicPartition: ClusterView.Partition] {
        var named: Set<TopicPartition> = []
        for selection in topic { named.formUnion(try await selection.places(client)) }
        let view = try await client.retrying { () async throws(KafkaClientError) in try await client.cluster(topics: nil) }
        let account = try await client.retrying { () async throws(KafkaClientError) in try await client.connection(to: .any).account() }
        if topic.isEmpty, let blindSpot = account.blindSpot { throw CommandRefusal(blindSpot) }
        var all = Self.partitions(in: view, voters: account.formerReplicas)
        // A replica that leads alone is the only voter.
        for (place, partition) in all where partition.inSync.count == 1 && account.inSyncMinimums.mayLeadAlone(place) {
            all[place]?.replicas = partition.inSync
        }
        return topic.isEmpty ? all : all.filter { named.contains($0.key) }
    }

    /// The partitions with only their voters. The new replicas of a reassignment do not count toward a majority, even if they are in sync.
    /// - Parameter voters: of the partitions that are being reassigned.
    static func partitions(in view: ClusterView, voters: [TopicPartition: [Int32]]) -> [TopicPartition: ClusterView.Partition] {
        var all: [TopicPartition: ClusterView.Partition] = [:]
        for topic in view.topics {
            for partition in topic.partitions { all[TopicPartition(topic.name, partition.index)] = partition }
        }
        for (place, nodes) in voters {
            all[place]?.replicas = nodes
            all[place]?.inSync.removeAll { !nodes.contains($0) }
        }
        return all
    }

    /// Those that have no leader or no majority. A partition without a majority still reports a leader, which serves reads.
    static func orphans(among partitions: [TopicPartition: ClusterView.Partition]) -> [TopicPartition] {
        partitions.filter { $1.leader < 0 || $1.inSync.count <= $1.replicas.count / 2 }.keys.sorted()
    }

    private func recover(_ client: KafkaClient) async throws -> [Place] {
        var recovery = ClusterRecovery(client, acceptsLoss: acceptLoss)
        let hasMetadata = topic.isEmpty ? try await recovery.recoverMetadata() : true
        if hasMetadata {
            if topic.isEmpty { try await recovery.recoverCoordinators() }
            let partitions = try await selection(client)
            let now = Int64(Date().timeIntervalSince1970 * 1000)
            try await recovery.recover(Self.orphans(among: partitions), leaderEpochs: partitions.mapValues(\.leaderEpoch), atMs: now)
        }
        for group in recovery.loweredGroups {
            Console.note("group \(group): its committed offsets were past the remaining records, and were lowered to their end")
        }
        if recovery.outcomes.contains(where: { $0.isRecovered && $0.state == .records && $0.place.topic == OffsetsTopic.name }) {
            Console.note("restart the tools that read \(OffsetsTopic.name): the cluster writes its lost records again, at earlier offsets")
        }
        var problems = recovery.problems
        var places = recovery.outcomes.map { Self.place(of: $0, problems: problems.removeValue(forKey: $0.place) ?? []) }
        // An earlier run has recovered the others.
        for (place, texts) in problems.sorted(by: { $0.key < $1.key }) {
            places.append(Place(name: "\(place)", isRecovered: true, problem: texts.joined(separator: "; ")))
        }
        return places
    }

    /// The shards of the group coordinator have the same names as partitions of `__consumer_offsets`.
    private static func name(ofPartition partition: TopicPartition) -> String {
        partition.topic == OffsetsTopic.name ? "\(partition) (the read-only copy)" : "\(partition)"
    }

    private static func place(of outcome: RecoveryElection.Outcome, problems: [String]) -> Place {
        let isCopy = outcome.state == .records && outcome.place.topic == OffsetsTopic.name
        var place = Place(name: isCopy ? name(ofPartition: outcome.place) : "\(outcome.place)", isRecovered: outcome.isRecovered)
        place.isTransactionCoordinator = outcome.place.topic == transactions
        if outcome.restartsEmpty, !isCopy { place.loses = outcome.contents }
        if case .failed(let reason) = outcome.status {
            place.problem = place.loses.map { "\(reason): restarting it empty loses \($0)" } ?? reason
        } else if !problems.isEmpty {
            place.problem = problems.joined(separator: "; ")
        }
        return place
    }
}
