package import ClusterHealth
import DisplayText
import Environment
import KafkaClient
import NodeConfig

/// What `martlet cluster status` shows: the nodes, the unhealthy partitions and the health verdict.
package struct ClusterReport: Encodable, Equatable {
    package struct Node: Encodable, Equatable {
        package var id: Int32
        var address: String
        var rack: String?
        var isController: Bool
        /// Whether it votes in the metadata group and the coordinator shards; nil if the nodes do not report their voters.
        var isVoter: Bool?
        /// The node's release; nil if it does not respond, or does not report one.
        var release: String?
        /// The setting `node.state`, or "unknown".
        var state = "unknown"
        /// Partitions that it leads now; nil behind a single address.
        var leads: Int?
        /// The number of partitions of which it is the preferred leader.
        var preferred: Int
        var replicas: Int
        /// The size of its replicas; nil if unknown.
        var storedBytes: Int64?
        /// The number of its replicas that are in sync.
        var inSync: Int
        /// The newest feature level that its release supports; nil if unknown.
        package var knowsFeatureLevel: Int?
        /// Its response time in milliseconds; nil if it did not respond, or was not contacted.
        var answersInMs: Double?
        /// Why it did not respond.
        package var problem: String?
        /// How stale its ACLs and settings may be; nil if it does not report that.
        var metadataAgeMs: Double?
        /// Its certificates, the first to expire first. Empty without TLS.
        var certificates: [CertificateEnd] = []
        /// Its memory use for records, and the limits. Empty if it does not report them.
        var memory: [NodeAccount.MemoryShare] = []
        /// Nil if it leads no partition with tiered storage.
        var archive: NodeArchive?
        /// A topic with several replicas that cannot be written without this node; nil if there is none.
        var neededBy: String?
    }

    /// A partition that lacks a leader or an in-sync replica.
    package struct Partition: Encodable, Equatable {
        package var topic: String
        package var partition: Int32
        package var leader: Int32?
        var replicas: [Int32]
        /// Replicas that are not in sync.
        package var missing: [Int32]
    }

    /// A reassignment in progress.
    package struct Move: Encodable, Equatable {
        package var topic: String
        package var partition: Int32
        package var from: [Int32]
        package var to: [Int32]
        package var reason: String
    }

    var clusterID: String?
    /// Nil if there is none, or if a single-address listener hides it from this user.
    package var controller: Int32?
    /// The address of all nodes on a single-address listener; nil on other listeners.
    package var singleAddress: String?
    package var nodes: [Node]
    var topics: Int
    var partitions: Int
    /// These accept neither writes nor reads until a leader is elected.
    package var withoutLeader: [Partition]
    /// These have lost their majority: one replica serves reads, and none accepts writes.
    package var withoutMajority: [Partition]
    /// These have a leader, but some replicas are lagging or down.
    package var underReplicated: [Partition]
    /// Replicas on nodes that the cluster does not list: they are down, or never registered.
    var unknownNodes: [Int32]

    /// The number of under-replicated coordinator shards.
    var shardsLacking = 0
    /// The cluster's feature level; nil if unknown.
    package var featureLevel: Int?
    /// When it rises, in words; nil if it is the highest that a node supports.
    var featureLevelOutlook: String?
    /// When it rises by itself, in milliseconds since 1970; nil if it does not wait for a time.
    var featureLevelRisesAtMs: Int64?
    /// The controller's `auto.balance.mode`; nil if it is not reported.
    var balanceMode: String?
    /// Empty for releases up to 0.7.0.
    package var moves: [Move] = []
    /// The topics that a rehearsal has restored; nil if none is known.
    package var readOnlyTopics: [String]?

    /// The problems that the health verdict found.
    package var problems: [HealthProblem]
    /// Nil if the nodes do not report their voters.
    var survives: Survival?
    /// The command that would let the cluster survive more, and what that gains; nil if there is none.
    var advice: String?
    /// True if the report is complete, and has no problems.
    package var isWell: Bool
    /// Whether the problems are only warnings. The exit status follows this.
    package var hasOnlyWarnings: Bool
    /// The nodes of which any one may be stopped now. Empty if the report is not complete.
    package var nodesThatMayStop: [Int32] = []
    /// False if the user may not see everything, so that there may be more than are listed.
    package var isComplete: Bool
    /// What was not checked; nil if the report is complete.
    var note: String?

    init(_ survey: ClusterSurvey) {
        let view = survey.view
        let facts = survey.facts
        let verdict = HealthVerdict(facts)
        problems = verdict.problems
        survives = verdict.survival
        isWell = verdict.isWell && survey.note == nil
        hasOnlyWarnings = verdict.hasOnlyWarnings
        isComplete = survey.note == nil
        note = survey.note
        clusterID = view.clusterID
        controller = view.controller
        topics = view.topics.count
        partitions = facts.partitions.count
        withoutLeader = []
        withoutMajority = []
        underReplicated = []
        shardsLacking = facts.shardsUnderReplicated
        var brokers = view.brokers
        if view.isSingleAddress {
            // The nodes share the broker's address, and it hides which of them lead.
            brokers = facts.nodes.map { node in
                var broker = view.brokers[0]
                broker.id = node.id.rawValue
                return broker
            }
            singleAddress = "\(view.brokers[0].address)"
            if view.controller == NodeID.singleAddress.rawValue { controller = nil }
            let hidden = "a single-address listener does not show the leaders"
            note = note.map { "\($0); \(hidden)" } ?? hidden
        }
        var nodes = Dictionary(uniqueKeysWithValues: brokers.map { ($0.id, Node($0, survey, facts)) })
        for problem in verdict.problems where view.isSingleAddress && problem.kind == .nodeDown {
            if let id = problem.node?.rawValue { nodes[id]?.problem = "the other nodes have no contact with it" }
        }
        var unknown: Set<Int32> = []
        for partition in facts.partitions {
            let place = Partition(
                topic: partition.topic, partition: partition.index, leader: partition.leader?.rawValue,
                replicas: partition.replicas.map(\.rawValue), missing: partition.missing.map(\.rawValue))
            if let leader = place.leader { nodes[leader]?.leads? += 1 }
            if let first = place.replicas.first { nodes[first]?.preferred += 1 }
            for replica in place.replicas {
                if nodes[replica] == nil { unknown.insert(replica) }
                nodes[replica]?.replicas += 1
                if !place.missing.contains(replica) { nodes[replica]?.inSync += 1 }
            }
            switch partition.condition {
            case .fullyReplicated: break
            case .underReplicated: underReplicated.append(place)
            case .withoutMajority: withoutMajority.append(place)
            case .withoutLeader: withoutLeader.append(place)
            }
        }
        self.nodes = nodes.values.sorted { $0.id < $1.id }
        unknownNodes = unknown.sorted()
        balanceMode = survey.accounts.first?.balanceMode
        moves = survey.moves
        advice = survey.voterAdvice(facts, verdict)
        for (index, node) in self.nodes.enumerated() { self.nodes[index].neededBy = verdict.neededNodes[NodeID(node.id)] }
        nodesThatMayStop = self.nodes.map(\.id).filter { refusal(toStop: $0) == nil }
    }
}

extension ClusterReport.Node {
    /// Without the counts of partitions.
    fileprivate init(_ broker: ClusterView.Broker, _ survey: ClusterSurvey, _ facts: HealthFacts) {
        self.init(
            id: broker.id, address: "\(broker.address)", rack: broker.rack, isController: broker.id == survey.view.controller,
            leads: survey.view.isSingleAddress ? nil : 0, preferred: 0, replicas: 0, inSync: 0)
        if !facts.metadataVoters.isEmpty { isVoter = facts.metadataVoters.contains(NodeID(broker.id)) }
        guard let known = facts.nodes.first(where: { $0.id.rawValue == broker.id }) else { return }
        if let reported = survey.states[broker.id] { state = reported }
        let account = survey.account(of: broker.id)
        rack = rack ?? known.rack
        storedBytes = account?.storedBytes[broker.id]
        switch known.contact {
        case .notTried: break
        case .responds: answersInMs = account?.tookMs
        case .failed(let reason): problem = reason
        case .leadsElsewhere(_, let other): problem = "its address leads to \(other)"
        }
        guard let account else { return }
        release = account.release
        memory = account.memory
        archive = NodeArchive(account)
        metadataAgeMs = account.metadataAge.map { $0 / .milliseconds(1) }
        certificates = account.certificates.sorted { $0.end < $1.end }.map { CertificateEnd($0, at: survey.now) }
    }
}

extension ClusterReport {
    /// The text report lists at most this many partitions of each kind.
    private static let namedMax = 10

    package var usesArchive: Bool { nodes.contains { $0.archive != nil } }

    /// The text report.
    package var lines: [String] {
        let absence = problems.contains { $0.kind == .noController } ? "none: topics cannot be created or changed now" : "unknown"
        var lines = ["cluster \(clusterID ?? "-")  controller \(controller.map { "node \($0)" } ?? absence)"]
        lines += nodeLines
        lines += memoryLines
        if let featureLevel { lines.append("feature level \(featureLevel)" + (featureLevelOutlook.map { "; \($0)" } ?? "")) }
        lines.append("\(topics) topic\(topics == 1 ? "" : "s"), \(partitions) partition\(partitions == 1 ? "" : "s")")
        if let balanceMode {
            let moving = moves.isEmpty ? "" : "; \(moves.count.counting("partition")) moving (martlet topics reassignments)"
            lines.append("auto.balance.mode is \(balanceMode.plain())\(moving)")
        }
        if case let archives = nodes.compactMap(\.archive), !archives.isEmpty {
            let bytes = archives.map(\.bytes).reduce(0, +)
            let waiting = archives.map(\.waitingBytes).reduce(0, +)
            lines.append("\(ByteSize.rounded(bytes)) in the archive, \(ByteSize.rounded(waiting)) waiting for upload")
        }
        if let names = readOnlyTopics {
            let more = names.count > Self.namedMax ? " and \(names.count - Self.namedMax) more" : ""
            let shown = names.prefix(Self.namedMax).map { $0.plain() }.joined(separator: ", ")
            lines.append("restored read-only, so new records are not archived: \(shown)\(more)")
        }
        lines += Self.named(withoutLeader, "without a leader")
        lines += Self.named(withoutMajority, "without a majority of their replicas")
        lines += Self.named(underReplicated, "under-replicated")
        if let survives { lines.append(survives.text.plain()) }
        if let advice { lines.append(advice) }
        if isComplete, !isWell { lines.append(maintenanceLine) }
        return lines + TextLayout.problems(problems.map { ("\($0.text) [\($0.kind)]", $0.remedy) }, note: note)
    }

    private var maintenanceLine: String {
        if nodesThatMayStop.isEmpty { return "no node may be stopped now" }
        return nodesThatMayStop.count == nodes.count
            ? "any one node may be stopped now" : "only node \(nodesThatMayStop.abridged) may be stopped now"
    }

    package var nodeLines: [String] {
        TextLayout.table(
            [
                "NODE", "ADDRESS", "RACK", "LEADS", "PREFERRED", "REPLICAS", "IN SYNC", "VOTES", "RELEASE", "STATE", "CERTIFICATE UNTIL",
                "RESPONDS",
            ],
            nodes.map { node in
                let leads: String = node.leads.map { "\($0)" } ?? "-"
                let responds: String = node.answersInMs.map { "in \($0) ms" } ?? node.problem.map { "no: \($0)" } ?? "not asked"
                let votes: String = node.isVoter.map { $0 ? "yes" : "no" } ?? "-"
                return [
                    "\(node.id)", node.address, node.rack ?? "-", leads, "\(node.preferred)", "\(node.replicas)",
                    "\(node.inSync)", votes, node.release ?? "-", node.state, node.certificates.first?.endsOn ?? "-",
                    responds,
                ]
            })
    }

    /// A table with one column per kind of memory; empty if no node reports its memory.
    private var memoryLines: [String] {
        let reporting = nodes.filter { !$0.memory.isEmpty }
        guard let kinds = reporting.first?.memory.map(\.kind) else { return [] }
        func text(_ bytes: Int64, of bytesMax: Int64) -> String { "\(ByteSize.rounded(bytes)) of \(ByteSize.rounded(bytesMax))" }
        return TextLayout.table(
            ["NODE", "RECORDS IN MEMORY"] + kinds.map { $0 == "answers" ? "RESPONSES" : $0.uppercased() },
            reporting.map { node in
                let all = text(node.memory.reduce(0) { $0 + $1.bytes }, of: node.memory.reduce(0) { $0 + $1.bytesMax })
                return ["\(node.id)", all]
                    + kinds.map { kind in
                        node.memory.first { $0.kind == kind }.map { text($0.bytes, of: $0.bytesMax) } ?? "-"
                    }
            })
    }

    private static func named(_ partitions: [Partition], _ what: String) -> [String] {
        guard !partitions.isEmpty else { return [] }
        var lines = ["\(partitions.count) \(what):"]
        lines += partitions.prefix(namedMax).map { partition in
            let missing = partition.missing.isEmpty ? "" : ", missing on \(partition.missing.map(String.init).joined(separator: ", "))"
            return
                "  \(partition.topic)-\(partition.partition): replicas \(partition.replicas.map(String.init).joined(separator: ", "))\(missing)"
        }
        if partitions.count > namedMax { lines.append("  and \(partitions.count - namedMax) more (--output json lists all)") }
        return lines
    }
}

extension ClusterReport {
    /// Why the node must not be stopped now; nil if it may.
    /// - Parameter node: nil asks for every node.
    package func refusal(toStop node: Int32?) -> StopRefusal? {
        guard isComplete else { return .incompleteReport }
        let listed = nodes.map(\.id)
        if let node, !listed.contains(node) { return .unlisted(node: node) }
        for id in listed where node == nil || id == node {
            if let reason = reasonsNotToStop(id).first { return .problem(node: id, text: reason) }
        }
        return listed.count < 3 ? .tooFewNodes : nil
    }

    /// The problems that make it unsafe to stop the node, and the writes that need it.
    package func reasonsNotToStop(_ node: Int32) -> [String] {
        // A smaller cluster has a refusal of its own.
        let topics = nodes.filter { $0.id == node && nodes.count >= 3 }.compactMap(\.neededBy)
        return problems.forbiddingStop(of: NodeID(node)).map { $0.text.plain() }
            + topics.map { "the writes of topic \($0.plain()) need all its replicas (min.insync.replicas)" }
    }
}

/// The expiry of a node's certificate.
struct CertificateEnd: Encodable, Equatable {
    /// The file on the node; nil if the node does not report it.
    var file: String?
    var endsOn: String
    /// Whole days; negative if the certificate has expired.
    var daysLeft: Int64

    init(_ certificate: NodeAccount.Certificate, at now: WallTime) {
        file = certificate.file
        endsOn = certificate.end.day
        daysLeft = NodeReport.Certificate(file: certificate.file, end: certificate.end).daysLeft(at: now)
    }
}
