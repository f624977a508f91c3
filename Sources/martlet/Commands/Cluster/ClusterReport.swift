import KafkaClient

/// A cluster's state, counted from what one of its nodes tells of it.
struct ClusterReport: Encodable, Equatable {
    struct Node: Encodable, Equatable {
        var id: Int32
        var address: String
        var rack: String?
        var isController: Bool
        /// Partitions that it leads now.
        var leads: Int
        /// Partitions of which it is the first replica: what it leads when all is well.
        var preferred: Int
        var replicas: Int
        /// Replicas here that are up to date.
        var inSync: Int
        /// The newest feature level that its release knows; nil if nobody told.
        var knowsFeatureLevel: Int?
        /// Until it answered, in milliseconds; nil if it did not, or was not asked.
        var answersInMs: Double?
        /// Why it did not answer.
        var problem: String?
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
    struct Partition: Encodable, Equatable {
        var topic: String
        var partition: Int32
        var leader: Int32?
        var replicas: [Int32]
        /// Replicas that are not up to date.
        var missing: [Int32]
    }

    var clusterID: String?
    var controller: Int32?
    var nodes: [Node]
    var topics: Int
    var partitions: Int
    /// Neither written nor read until one is elected.
    var withoutLeader: [Partition]
    /// Their majority is gone: somebody serves readers, and nobody writes.
    var withoutMajority: [Partition]
    /// Led, but with replicas that are behind or gone.
    var underReplicated: [Partition]
    /// Replicas on nodes that the cluster does not list: they are down, or never registered.
    var unknownNodes: [Int32]

    /// Coordinator shards with replicas that are behind or gone.
    var shardsLacking = 0
    /// What all nodes may do together; nil if nobody told.
    var featureLevel: Int?

    /// Whether nothing lacks.
    var isWell: Bool {
        controller != nil && withoutLeader.isEmpty && withoutMajority.isEmpty && underReplicated.isEmpty && unknownNodes.isEmpty
            && shardsLacking == 0 && nodes.allSatisfy { $0.problem == nil }
    }

    init(_ view: ClusterView) {
        clusterID = view.clusterID
        controller = view.controller
        var nodes = Dictionary(
            uniqueKeysWithValues: view.brokers.map { broker in
                (
                    broker.id,
                    Node(
                        id: broker.id, address: "\(broker.address)", rack: broker.rack, isController: broker.id == view.controller,
                        leads: 0,
                        preferred: 0, replicas: 0, inSync: 0)
                )
            })
        topics = view.topics.count
        partitions = 0
        withoutLeader = []
        withoutMajority = []
        underReplicated = []
        var unknown: Set<Int32> = []
        for topic in view.topics {
            for partition in topic.partitions {
                partitions += 1
                nodes[partition.leader]?.leads += 1
                if let first = partition.replicas.first { nodes[first]?.preferred += 1 }
                for replica in partition.replicas {
                    if nodes[replica] == nil { unknown.insert(replica) }
                    nodes[replica]?.replicas += 1
                    if partition.inSync.contains(replica) { nodes[replica]?.inSync += 1 }
                }
                let place = Partition(
                    topic: topic.name, partition: partition.index, leader: partition.leader >= 0 ? partition.leader : nil,
                    replicas: partition.replicas, missing: partition.replicas.filter { !partition.inSync.contains($0) })
                if place.leader == nil {
                    withoutLeader.append(place)
                } else if partition.inSync.count <= partition.replicas.count / 2 {
                    withoutMajority.append(place)
                } else if !place.missing.isEmpty {
                    underReplicated.append(place)
                }
            }
        }
        self.nodes = nodes.values.sorted { $0.id < $1.id }
        unknownNodes = unknown.sorted()
    }
}

extension ClusterReport {
    /// Milliseconds: nodes hear of each other several times a second.
    private static let metadataAgeShown = 2000.0

    /// How many partitions of a kind are named on a screen.
    private static let namedMax = 10

    /// One screen.
    var lines: [String] {
        var lines = [
            "cluster \(clusterID ?? "-")  controller \(controller.map { "node \($0)" } ?? "none: topics cannot be created or changed now")"
        ]
        lines += nodeLines
        lines += memoryLines
        for node in nodes {
            guard let age = node.metadataAgeMs, age >= Self.metadataAgeShown else { continue }
            lines.append(
                "node \(node.id) uses ACLs and settings that may be \(Int(age / 1000)) s old: it has no contact with the controller")
        }
        if let featureLevel { lines.append("feature level \(featureLevel)\(waitingForUpgrade)") }
        lines.append("\(topics) topic\(topics == 1 ? "" : "s"), \(partitions) partition\(partitions == 1 ? "" : "s")")
        if case let archives = nodes.compactMap(\.archive), !archives.isEmpty {
            let (bytes, waiting) = (archives.map(\.bytes).reduce(0, +), archives.map(\.waitingBytes).reduce(0, +))
            lines.append("\(ByteSize.rounded(bytes)) in the archive, \(ByteSize.rounded(waiting)) waiting for upload")
        }
        lines += Self.named(withoutLeader, "without a leader: unavailable for reads and writes until one is elected")
        lines += Self.named(
            withoutMajority, "without a majority of their replicas: committed records can be read, but writes are unavailable")
        lines += Self.named(underReplicated, "under-replicated, with replicas that are lagging or offline")
        if shardsLacking > 0 { lines.append("under-replicated coordinator shards: \(shardsLacking)") }
        if !unknownNodes.isEmpty {
            lines.append("replicas on nodes that are not listed: \(unknownNodes.map(String.init).joined(separator: ", "))")
        }
        let ending = nodes.flatMap { node in node.certificates.compactMap { $0.warning(of: node.id) } }
        lines += ending.map { "\($0); \(CertificateEnd.advice)" }
        let unarchived = nodes.compactMap { $0.archive?.warning(of: $0.id) }
        lines += unarchived
        if isWell, ending.isEmpty, unarchived.isEmpty { lines.append("all is well") }
        return lines
    }

    /// Who keeps the cluster from a level that others know.
    private var waitingForUpgrade: String {
        let known = nodes.compactMap(\.knowsFeatureLevel)
        guard let newest = known.max(), let featureLevel, newest > featureLevel else { return "" }
        let old = nodes.filter { $0.knowsFeatureLevel.map { $0 < newest } ?? true }.map { "\($0.id)" }
        return old.isEmpty ? "" : "; \(newest) when these nodes are upgraded: \(old.joined(separator: ", "))"
    }

    var nodeLines: [String] {
        Console.lines(
            ["NODE", "ADDRESS", "RACK", "LEADS", "PREFERRED", "REPLICAS", "IN SYNC", "CERTIFICATE UNTIL", "RESPONDS"],
            nodes.map { node in
                [
                    "\(node.id)", node.address, node.rack ?? "-", "\(node.leads)", "\(node.preferred)", "\(node.replicas)",
                    "\(node.inSync)", node.certificates.first?.endsOn ?? "-",
                    node.answersInMs.map { "in \($0) ms" } ?? "no: \(node.problem ?? "not contacted")",
                ]
            })
    }

    /// A column a kind; none if no node tells.
    private var memoryLines: [String] {
        let telling = nodes.filter { !$0.memory.isEmpty }
        guard let kinds = telling.first?.memory.map(\.kind) else { return [] }
        func text(_ bytes: Int64, of bytesMax: Int64) -> String { "\(ByteSize.rounded(bytes)) of \(ByteSize.rounded(bytesMax))" }
        return Console.lines(
            ["NODE", "RECORDS IN MEMORY"] + kinds.map { $0 == "answers" ? "RESPONSES" : $0.uppercased() },
            telling.map { node in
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
