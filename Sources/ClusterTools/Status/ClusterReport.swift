package import ClusterHealth
import Environment
import KafkaClient
import NodeConfig

/// What `martlet cluster status` shows: the nodes, the partitions that lack something, and the health verdict.
package struct ClusterReport: Encodable, Equatable {
    package struct Node: Encodable, Equatable {
        package var id: Int32
        var address: String
        var rack: String?
        var isController: Bool
        /// The version of its program; nil if it does not respond, or does not say.
        var release: String?
        /// The setting `node.state`, or "unknown".
        var state = "unknown"
        /// Partitions that it leads now.
        var leads: Int
        /// Partitions of which it is the first replica: what it leads when all is well.
        var preferred: Int
        var replicas: Int
        /// Replicas here that are up to date.
        var inSync: Int
        /// The newest feature level that its release knows; nil if nobody told.
        package var knowsFeatureLevel: Int?
        /// Until it answered, in milliseconds; nil if it did not, or was not asked.
        var answersInMs: Double?
        /// Why it did not answer.
        package var problem: String?
        /// How old its rules and settings may be; nil if it does not tell.
        var metadataAgeMs: Double?
        /// Those that it uses, the first to end first; none without TLS.
        var certificates: [CertificateEnd] = []
        /// What it keeps of records in memory, and may keep; empty if it does not tell.
        var memory: [NodeAccount.MemoryShare] = []
        /// nil if it leads nothing that is archived.
        var archive: NodeArchive?
    }

    /// A partition that lacks something.
    package struct Partition: Encodable, Equatable {
        var topic: String
        var partition: Int32
        var leader: Int32?
        var replicas: [Int32]
        /// Replicas that are not up to date.
        var missing: [Int32]
    }

    var clusterID: String?
    package var controller: Int32?
    package var nodes: [Node]
    var topics: Int
    var partitions: Int
    /// Neither written nor read until one is elected.
    package var withoutLeader: [Partition]
    /// Their majority is gone: somebody serves readers, and nobody writes.
    package var withoutMajority: [Partition]
    /// Led, but with replicas that are behind or gone.
    package var underReplicated: [Partition]
    /// Replicas on nodes that the cluster does not list: they are down, or never registered.
    var unknownNodes: [Int32]

    /// Coordinator shards with replicas that are behind or gone.
    var shardsLacking = 0
    /// What all nodes may do together; nil if nobody told.
    package var featureLevel: Int?

    /// Of the health verdict.
    package var problems: [HealthProblem]
    /// Whether there is no problem at all.
    package var isWell: Bool
    /// Whether the problems are only warnings. The exit status follows this.
    package var hasOnlyWarnings: Bool
    /// False if the nodes did not report their own problems, so that there may be more than are listed.
    package var isComplete: Bool
    /// What was not checked; nil if the report is complete.
    var note: String?

    init(_ survey: ClusterSurvey) {
        let (view, facts) = (survey.view, survey.facts)
        let verdict = HealthVerdict(facts)
        (problems, isWell, hasOnlyWarnings) = (verdict.problems, verdict.isWell, verdict.hasOnlyWarnings)
        isComplete = survey.note == nil
        note = survey.note
        (clusterID, controller) = (view.clusterID, view.controller)
        (topics, partitions) = (view.topics.count, facts.partitions.count)
        (withoutLeader, withoutMajority, underReplicated) = ([], [], [])
        shardsLacking = facts.shardsUnderReplicated
        var nodes = Dictionary(uniqueKeysWithValues: view.brokers.map { ($0.id, Node($0, survey, facts)) })
        var unknown: Set<Int32> = []
        for partition in facts.partitions {
            let place = Partition(
                topic: partition.topic, partition: partition.index, leader: partition.leader?.rawValue,
                replicas: partition.replicas.map(\.rawValue), missing: partition.missing.map(\.rawValue))
            if let leader = place.leader { nodes[leader]?.leads += 1 }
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
    }
}

extension ClusterReport.Node {
    /// Without the counts of partitions.
    fileprivate init(_ broker: ClusterView.Broker, _ survey: ClusterSurvey, _ facts: HealthFacts) {
        self.init(
            id: broker.id, address: "\(broker.address)", rack: broker.rack, isController: broker.id == survey.view.controller, leads: 0,
            preferred: 0, replicas: 0, inSync: 0)
        guard let known = facts.nodes.first(where: { $0.id.rawValue == broker.id }) else { return }
        if let reported = survey.states[broker.id] { state = reported }
        let account = survey.account(of: broker.id)
        switch known.contact {
        case .notTried: break
        case .responds: answersInMs = account?.tookMs
        case .failed(let reason): problem = reason
        case .leadsElsewhere(_, let other): problem = "its address leads to \(other)"
        }
        guard let account else { return }
        release = account.knownRelease
        memory = account.memory
        archive = NodeArchive(account)
        metadataAgeMs = account.metadataAge.map { $0 / .milliseconds(1) }
        certificates = account.certificates.sorted { $0.end < $1.end }.map { CertificateEnd($0, at: survey.now) }
    }
}

extension ClusterReport {
    /// How many partitions of a kind are named on a screen.
    private static let namedMax = 10

    /// One screen.
    package var lines: [String] {
        var lines = [
            "cluster \(clusterID ?? "-")  controller \(controller.map { "node \($0)" } ?? "none: topics cannot be created or changed now")"
        ]
        lines += nodeLines
        lines += memoryLines
        if let featureLevel { lines.append("feature level \(featureLevel)\(waitingForUpgrade)") }
        lines.append("\(topics) topic\(topics == 1 ? "" : "s"), \(partitions) partition\(partitions == 1 ? "" : "s")")
        if case let archives = nodes.compactMap(\.archive), !archives.isEmpty {
            let (bytes, waiting) = (archives.map(\.bytes).reduce(0, +), archives.map(\.waitingBytes).reduce(0, +))
            lines.append("\(ByteSize.rounded(bytes)) in the archive, \(ByteSize.rounded(waiting)) waiting for upload")
        }
        lines += Self.named(withoutLeader, "without a leader")
        lines += Self.named(withoutMajority, "without a majority of their replicas")
        lines += Self.named(underReplicated, "under-replicated")
        return lines + TextLayout.problems(problems.map { ($0.text, $0.remedy) }, note: note)
    }

    /// Who keeps the cluster from a level that others know.
    private var waitingForUpgrade: String {
        let known = nodes.compactMap(\.knowsFeatureLevel)
        guard let newest = known.max(), let featureLevel, newest > featureLevel else { return "" }
        let old = nodes.filter { $0.knowsFeatureLevel.map { $0 < newest } ?? true }.map { "\($0.id)" }
        return old.isEmpty ? "" : "; \(newest) when these nodes are upgraded: \(old.joined(separator: ", "))"
    }

    package var nodeLines: [String] {
        TextLayout.table(
            ["NODE", "ADDRESS", "RACK", "LEADS", "PREFERRED", "REPLICAS", "IN SYNC", "RELEASE", "STATE", "CERTIFICATE UNTIL", "RESPONDS"],
            nodes.map { node in
                [
                    "\(node.id)", node.address, node.rack ?? "-", "\(node.leads)", "\(node.preferred)", "\(node.replicas)",
                    "\(node.inSync)", node.release ?? "-", node.state, node.certificates.first?.endsOn ?? "-",
                    node.answersInMs.map { "in \($0) ms" } ?? "no: \(node.problem ?? "not contacted")",
                ]
            })
    }

    /// A column a kind; none if no node tells.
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
    /// The disk problems of the other nodes, which make it unsafe to stop this one.
    package func reasonsNotToStop(_ node: Int32) -> [String] {
        problems.filter { $0.kind.isDiskProblem && $0.node?.rawValue != node }.map { $0.text.plain() }
    }
}

/// When a node's certificate ends.
struct CertificateEnd: Encodable, Equatable {
    /// Where the node reads it; nil: the node does not tell.
    var file: String?
    var endsOn: String
    /// Whole days; negative: it has ended.
    var daysLeft: Int64

    init(_ certificate: NodeAccount.Certificate, at now: WallTime) {
        file = certificate.file
        endsOn = certificate.end.day
        daysLeft = NodeReport.Certificate(file: certificate.file, end: certificate.end).daysLeft(at: now)
    }
}
