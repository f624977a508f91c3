import ClusterHealth
import ClusterMetadata
import DisplayText
import Environment
import KafkaClient

/// The state of all nodes at one moment, as far as a rolling upgrade needs it.
struct UpgradeObservation {
    /// One node's response.
    struct Answer {
        var view: ClusterView
        var account: NodeAccount
        var state: NodeState
    }

    /// A reason why the next node must not stop yet.
    struct Lack: Equatable {
        /// The node that is at fault; nil if unknown.
        var node: Int32?
        var text: String
        /// Whether the node's restart may be the remedy, and nodes with the same lack may take turns.
        var needsRestart = false
    }

    var nodeCount: Int
    /// The nodes that did not respond, or whose connection has closed since the last observation, with the reason.
    var silent: [Int32: String] = [:]
    /// The health verdict, in the view of the node with the newest metadata.
    var problems: [HealthProblem] = []
    /// The first blocker for which each node is at fault, and the first for which no node is known to be.
    var lacks: [Lack] = []
    /// The release of each node that responded.
    var releases: [Int32: String] = [:]
    /// The nodes that responded and are not drained.
    var active: Set<Int32> = []
    /// By node: how many partitions it leads that another could lead.
    var leaderships: [Int32: Int] = [:]
    /// By node: something that would lose its majority if the node stopped.
    var outages: [Int32: String] = [:]
    /// How the cluster differs from the one for which the upgrade was planned.
    var change: String?
    /// By node: what is wrong with its security settings.
    var securityProblems: [Int32: [NodeAccount.Problem]] = [:]

    /// The first reason why this node must not stop.
    func lack(beforeStopOf node: Int32) -> Lack? {
        let isAffected = lacks.contains { $0.needsRestart && $0.node == node }
        return lacks.first { !($0.needsRestart && isAffected) }
    }

    /// The first reason why the turn of this node has not succeeded.
    func lack(afterRestartOf node: Int32) -> Lack? { lacks.first { !$0.needsRestart || $0.node == node } }

    /// Why the node serves no client with the settings that it registered last, and the remedy; nil if it may serve.
    func refusal(of node: Int32) -> String? {
        let problem = securityProblems[node]?.first { HealthProblem.Kind($0.kind) == .servesNoClient }
        return problem.map { "\($0.text): \($0.remedy)" }
    }
}

extension UpgradeObservation {
    /// Uses every node's response, because a node that has just started reports all replicas as in sync until it learns otherwise.
    init(clusterID: String?, _ responses: [(node: Int32, answer: Result<Answer, KafkaClientError>)], at now: WallTime) {
        self.init(nodeCount: responses.count)
        let nodes = responses.map(\.node)
        var reported: [(node: Int32, answer: Answer)] = []
        var contacts: [Int32: ClusterSurvey.Response] = [:]
        for (node, result) in responses {
            if nodeCount < 3 { outages[node] = "the cluster has fewer than three nodes" }
            switch result {
            case .success(let answer):
                reported.append((node, answer))
                releases[node] = answer.account.release
                if answer.state == .active { active.insert(node) }
                contacts[node] = .account(answer.account)
            case .failure(let error):
                silent[node] = "\(error)"
                contacts[node] = .failed("\(error)")
                lack(node, "node \(node) does not respond")
            }
        }
        // The controller has the newest metadata.
        let newest = reported.first(where: { $0.answer.view.controller == $0.node }) ?? reported.first
        securityProblems = newest?.answer.account.securityProblems ?? [:]
        for (node, answer) in reported {
            noteChange(answer, of: node, among: nodes, clusterID)
            notePartitions(answer.view)
            let facts = ClusterSurvey(view: answer.view, now: now, responses: contacts).facts
            noteOutages(facts)
            let verdict = HealthVerdict(facts)
            if node == newest?.node { problems = verdict.problems }
            for blocker in verdict.blockers { note(blocker) }
        }
    }

    private mutating func note(_ blocker: HealthProblem) {
        let text = "\(blocker.text.plain()) [\(blocker.kind)]"
        if blocker.culprits.isEmpty { lack(nil, text) }
        for culprit in blocker.culprits { lack(culprit.rawValue, text, needsRestart: blocker.kind.needsRestart) }
    }

    private mutating func noteChange(_ response: Answer, of node: Int32, among nodes: [Int32], _ clusterID: String?) {
        if response.account.node == nil {
            change = "node \(node) does not report its status: it is not a Martlet node, or this user lacks Describe on the cluster"
        } else if response.account.node != node || response.view.clusterID != clusterID {
            change = "a different node, or a node of another cluster, responds at the address of node \(node)"
        } else if response.state == .leaving {
            change = "node \(node) is leaving the cluster"
        } else if let newcomer = response.view.brokers.first(where: { !nodes.contains($0.id) }) {
            change = "node \(newcomer.id) has joined the cluster"
        }
    }

    private mutating func noteOutages(_ facts: HealthFacts) {
        for partition in facts.partitions where partition.needsEveryReplica {
            let reason = partition.replicas.count < 3 ? "has fewer than three replicas" : "needs all its replicas (min.insync.replicas)"
            for replica in partition.replicas where outages[replica.rawValue] == nil {
                outages[replica.rawValue] = "topic \(partition.topic) \(reason)"
            }
        }
    }

    private mutating func notePartitions(_ view: ClusterView) {
        var led: [Int32: Int] = [:]
        for topic in view.topics {
            for partition in topic.partitions {
                guard partition.leader >= 0 else { continue }
                if partition.replicas.contains(where: { $0 != partition.leader && active.contains($0) }) {
                    led[partition.leader, default: 0] += 1
                }
            }
        }
        leaderships.merge(led, uniquingKeysWith: max)
    }

    private mutating func lack(_ node: Int32?, _ text: String, needsRestart: Bool = false) {
        guard !lacks.contains(where: { $0.node == node && $0.needsRestart == needsRestart }) else { return }
        lacks.append(Lack(node: node, text: text, needsRestart: needsRestart))
    }
}
