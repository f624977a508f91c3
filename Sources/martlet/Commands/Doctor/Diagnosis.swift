import Environment
import KafkaClient

/// What the facts about a cluster mean: judged here, without a network, a clock or a disk.
struct Diagnosis: Encodable, Equatable {
    struct Node: Encodable, Equatable {
        var id: Int32
        /// Where clients are told to find it.
        var address: String
        /// Nil: it did not answer as itself.
        var answersInMs: Double?
        var certificateEndsOn: String?
    }

    /// Nil: nobody told.
    var clusterID: String?
    var nodes: [Node] = []
    /// What is to be done first stands first.
    private(set) var findings: [Finding] = []

    var isWell: Bool { findings.isEmpty }

    init(_ facts: DoctorFacts) {
        if judgeLostMajority(facts) { return }
        judgeDoors(facts)
        if let view = facts.view {
            clusterID = view.clusterID
            nodes = view.brokers.map { broker in
                let answer = facts.nodes[broker.id]?.answer
                return Node(
                    id: broker.id, address: "\(broker.address)",
                    answersInMs: answer.flatMap { Self.isIt(broker.id, $0, view) ? $0.account.tookMs : nil },
                    certificateEndsOn: answer?.account.certificates.map(\.end).min()?.day)
            }
            for broker in view.brokers { judge(broker, view, facts) }
            // At a wrong address another node may have told of itself.
            let accounts = facts.nodes.compactMapValues(\.answer).filter { Self.isIt($0.key, $0.value, view) }.mapValues(\.account)
            judgeLinks(accounts)
            judgeClocks(accounts)
            judgeState(ClusterReport(view), facts)
            judgeTransactions(facts)
        } else if let failure = facts.viewFailure {
            add(
                .clusterUntold, "cannot get the cluster's metadata: \(failure)",
                "check the node's log; `martlet cluster status` tries again")
        }
    }

    mutating func add(
        _ kind: Finding.Kind, node: Int32? = nil, address: BrokerAddress? = nil, _ what: String, _ advice: String
    ) {
        findings.append(Finding(kind: kind, node: node, address: address.map { "\($0)" }, what: what, advice: advice))
    }

    static func isIt(_ node: Int32, _ answer: Visit.Answer, _ view: ClusterView) -> Bool {
        guard !answer.isOther, answer.account.node ?? node == node else { return false }
        guard let told = answer.account.clusterID, let cluster = view.clusterID else { return true }
        return told == cluster
    }

    // MARK: The addresses given

    private mutating func judgeDoors(_ facts: DoctorFacts) {
        let told = Set(facts.view?.brokers.map(\.address) ?? [])
        for door in facts.doors {
            // What clients are told is judged with its node.
            if !told.contains(door.address), let (kind, what, advice) = Self.trouble(door.visit, at: door.address, facts.now) {
                add(kind, address: door.address, what, advice)
            }
            guard let other = door.visit.answer?.account.clusterID, let first = facts.view?.clusterID, other != first else { continue }
            add(
                .otherCluster, address: door.address, "\(door.address) belongs to cluster \(other), and the first address to \(first)",
                "give addresses of one cluster only")
        }
    }

    // MARK: The cluster

    private mutating func judgeState(_ report: ClusterReport, _ facts: DoctorFacts) {
        for node in report.unknownNodes {
            add(
                .nodeUnknown, node: node, "node \(node) has replicas, but the cluster does not list it",
                "start node \(node), or decommission it: martlet cluster remove-node \(node)")
        }
        if report.controller == nil {
            add(
                .noController, "the cluster has no controller: topics cannot be created or changed now",
                "a majority of the nodes must be running and connected to each other; start the nodes that are down")
        }
        if !report.withoutLeader.isEmpty {
            add(
                .noLeader,
                "\(report.withoutLeader.count) partitions have no leader, and can be neither written nor read: "
                    + Self.named(report.withoutLeader),
                Self.adviceForLostPartitions(facts)
                    ?? "a majority of each partition's replicas must be running; `martlet cluster status` shows which nodes hold them")
        }
        if !report.underReplicated.isEmpty {
            add(
                .underReplicated,
                "\(report.underReplicated.count) partitions are under-replicated: \(Self.named(report.underReplicated))",
                "the replicas catch up automatically once their nodes are running and have free disk space")
        }
        if let failure = facts.coordinatorFailure {
            add(
                .noCoordinator, "no group coordinator is available: \(failure)",
                "consumers cannot join or commit until there is one; a majority of the nodes must be running")
        }
    }

    /// Longer than this a transaction is seldom meant to be open.
    private static let transactionMaxMs: Int64 = 300_000

    private mutating func judgeTransactions(_ facts: DoctorFacts) {
        for transaction in facts.openTransactions {
            guard let began = transaction.startedAtMs, facts.now.milliseconds - began > Self.transactionMaxMs else { continue }
            let id = transaction.summary.id
            add(
                .longTransaction,
                "transaction \(id) of producer \(transaction.summary.producerID) has been open for \(RebalanceStory.span(facts.now.milliseconds - began)): "
                    + "consumers with isolation.level=read_committed wait for it in \(Self.named(transaction.partitions))",
                "find out why its producer does not commit or abort it; martlet transactions abort \(id) aborts it")
        }
    }

    private static func named(_ partitions: [ClusterReport.Partition]) -> String {
        named(partitions.map { TopicPartition($0.topic, $0.partition) })
    }

    private static func named(_ partitions: [TopicPartition]) -> String {
        let names = partitions.prefix(3).map { "\($0)" }.joined(separator: ", ")
        return partitions.count > 3 ? "\(names) and others" : names
    }
}
