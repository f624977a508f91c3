import ClusterHealth
import DisplayText
import Environment
import KafkaClient

/// The health verdict, together with what only a client can find. It uses no network, clock or disk.
package struct Diagnosis: Encodable, Equatable {
    package struct Node: Encodable, Equatable {
        var id: Int32
        /// The advertised address.
        var address: String
        /// Nil if the node did not respond, or another node responded at its address.
        var answersInMs: Double?
        var certificateEndsOn: String?
    }

    /// Nil if no node reported it.
    package var clusterID: String?
    package var nodes: [Node] = []
    /// The most urgent finding is first.
    package private(set) var findings: [Finding] = []
    /// What was not checked, because the nodes did not report their own problems.
    package private(set) var note: String?

    package var isWell: Bool { findings.isEmpty && note == nil }

    package init(_ facts: DoctorFacts) {
        if judgeLostMajority(facts) { return }
        judgeBootstrapServers(facts)
        if let view = facts.view {
            clusterID = view.clusterID
            let survey = facts.survey(of: view)
            let sharing = judgeSharedAddresses(view)
            let accounts: [Int32: NodeAccount]
            if view.isSingleAddress {
                accounts = judgeSingleAddress(view.brokers[0].address, survey, facts)
            } else {
                accounts = judgeNodes(view, facts)
            }
            note = survey.note
            add(HealthVerdict(survey.facts), view, facts, sharing: sharing)
            judgeClocks(accounts)
            judgeCoordinator(facts)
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

    static func isIt(_ node: Int32, _ response: Visit.Answer, _ view: ClusterView) -> Bool {
        guard !response.isOther, response.account.node ?? node == node else { return false }
        guard let reported = response.account.clusterID, let cluster = view.clusterID else { return true }
        return reported == cluster
    }

    // MARK: The addresses given

    private mutating func judgeBootstrapServers(_ facts: DoctorFacts) {
        let advertised = Set(facts.view?.brokers.map(\.address) ?? [])
        for server in facts.bootstrapServers {
            // An advertised address is judged together with its node.
            if !advertised.contains(server.address), let (kind, what, advice) = Self.trouble(server.visit, at: server.address, facts.now) {
                add(kind, address: server.address, what, advice)
            }
            guard let other = server.visit.answer?.account.clusterID, let first = facts.view?.clusterID, other != first else { continue }
            add(
                .otherCluster, address: server.address, "\(server.address) belongs to cluster \(other), and the first address to \(first)",
                "give addresses of one cluster only")
        }
    }

    // MARK: The cluster

    /// Lists the nodes, and judges each one's advertised address.
    /// - Returns: what the nodes that responded there reported.
    private mutating func judgeNodes(_ view: ClusterView, _ facts: DoctorFacts) -> [Int32: NodeAccount] {
        nodes = view.brokers.map { broker in
            let response = facts.nodes[broker.id]?.answer
            return Node(
                id: broker.id, address: "\(broker.address)",
                answersInMs: response.flatMap { Self.isIt(broker.id, $0, view) ? $0.account.tookMs : nil },
                certificateEndsOn: response?.account.certificates.map(\.end).min()?.day)
        }
        for broker in view.brokers { judge(broker, view, facts) }
        // A wrong advertised address may lead to another node. Ignore that node's response.
        return facts.nodes.compactMapValues(\.answer).filter { Self.isIt($0.key, $0.value, view) }.mapValues(\.account)
    }

    /// Adds the verdict's problems. Skips an unreachable node if a finding already gives the exact cause.
    /// - Parameter sharing: the nodes that were reported for advertising one address.
    private mutating func add(_ verdict: HealthVerdict, _ view: ClusterView, _ facts: DoctorFacts, sharing: Set<Int32>) {
        let explained = Set(findings.filter { $0.address != nil && $0.kind != .advertisedLocally }.compactMap(\.node))
        for problem in verdict.problems {
            let node = problem.node?.rawValue
            let isUnreachable = problem.kind == .nodeDown || problem.kind == .advertisedWrongly
            if isUnreachable, let node, explained.contains(node) { continue }
            if problem.kind == .advertisedWrongly, let node, sharing.contains(node) { continue }
            let address = isUnreachable ? node.flatMap(view.broker)?.address : nil
            let advice = problem.kind == .noLeader ? Self.adviceForLostPartitions(facts) : nil
            add(Finding.Kind(problem.kind), node: node, address: address, problem.text, advice ?? problem.remedy)
        }
    }

    private mutating func judgeCoordinator(_ facts: DoctorFacts) {
        if let failure = facts.coordinatorFailure, !findings.contains(where: { $0.kind == .noCoordinator }) {
            add(
                .noCoordinator, "no group coordinator is available: \(failure)",
                "consumers cannot join or commit until there is one; a majority of the nodes must be running")
        }
    }

    /// A transaction that is open for longer is reported, because that is rarely intended.
    private static let transactionMaxMs: Int64 = 300_000

    private mutating func judgeTransactions(_ facts: DoctorFacts) {
        for transaction in facts.openTransactions {
            guard let began = transaction.startedAtMs, facts.now.milliseconds - began > Self.transactionMaxMs else { continue }
            let id = transaction.summary.id
            add(
                .longTransaction,
                "transaction \(id) of producer \(transaction.summary.producerID) has been open for \(RebalanceSummary.span(facts.now.milliseconds - began)): "
                    + "consumers with isolation.level=read_committed wait for it in \(Self.named(transaction.partitions))",
                "find out why its producer does not commit or abort it; \(ShownName(id).command("martlet transactions abort")) aborts it")
        }
    }

    private static func named(_ partitions: [TopicPartition]) -> String {
        let names = partitions.prefix(3).map { "\($0)" }.joined(separator: ", ")
        return partitions.count > 3 ? "\(names) and others" : names
    }
}

extension Diagnosis {
    /// The text report: the nodes that responded, then each finding with its advice.
    package var lines: [String] {
        var lines: [String] = []
        if !nodes.isEmpty {
            lines.append("cluster \(clusterID ?? "-"), as clients see it from here:")
            lines += TextLayout.table(
                ["  NODE", "ADDRESS", "RESPONDS", "CERTIFICATE UNTIL"],
                nodes.map { node in
                    // A single address need not lead to every running node. The note says so.
                    let silence = note == nil || findings.contains { $0.node == node.id } ? "no" : "not asked"
                    let responds: String = node.answersInMs.map { "in \($0) ms" } ?? silence
                    return ["  \(node.id)", node.address, responds, node.certificateEndsOn ?? "-"]
                })
        }
        return lines + TextLayout.problems(findings.map { ($0.headline, $0.advice) }, note: note)
    }
}
