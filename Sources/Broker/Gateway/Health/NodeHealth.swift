package import ClusterHealth
package import ClusterMetadata
package import Environment
package import KafkaMessages
import Replication
import Synchronization

/// The inputs of the health verdict that this node has without querying others. DescribeCluster returns the same to commands. Any thread.
package final class NodeHealth: Sendable {
    /// The most partitions that are listed as failing compaction.
    private static let compactionFailuresMax = 100

    /// A batch is rejected if it does not fit above the reserve, so the disk is full while a little room is still left.
    package static let diskRoomMin: Int64 = 2 << 20

    /// The version of the program.
    package let release: String
    package let cores: CoreHealth
    package let memory: RecordMemory
    package let certificates = NodeCertificates()

    private let localNode: LocalNode
    private let metadata: MetadataCell
    private let liveCluster: LiveCluster
    private let featureParts: [any SharedPart]
    private let sources: [any ProblemSource]
    private let reportedUsages: LimitUsages
    private let metadataHeard = Mutex<Instant?>(nil)

    init(
        release: String, localNode: LocalNode, metadata: MetadataCell, liveCluster: LiveCluster,
        problems: NodeProblems, sources: [any ProblemSource], featureParts: [any SharedPart]
    ) {
        self.release = release
        self.localNode = localNode
        self.metadata = metadata
        self.liveCluster = liveCluster
        self.featureParts = featureParts
        reportedUsages = problems.limits
        memory = RecordMemory(localNode.limits)
        cores = CoreHealth(limits: localNode.limits.groups)
        let settings = SettingProblems(localNode: localNode, liveCluster: liveCluster, featureParts: featureParts)
        self.sources = [problems, settings, cores] + sources
    }

    private var environment: any NodeEnvironment { localNode.environment }

    /// The problems that only this node can detect.
    package func localProblems(_ image: MetadataImage, diskRoomBytes: Int64?) -> [NodeProblem] {
        let inputs = HealthInputs(now: environment.clock.now, image: image, diskRoomBytes: diskRoomBytes)
        return sources.flatMap { $0.problems(given: inputs) } + limitUsages(image).compactMap(\.problem)
    }

    /// The highest usage of each limit on stored state. Every node has the same metadata, so only the controller reports its limits.
    package func limitUsages(_ image: MetadataImage) -> [LimitUsage] {
        let isController = liveCluster.leader(of: .metadata)?.node == localNode.id
        let ofMetadata = isController ? image.limitUsages(localNode.limits.metadata, at: environment.clock.wallTime) : []
        return LimitUsage.highest(of: ofMetadata + reportedUsages.all)
    }

    /// Records that the metadata group has a leader, and that this node reaches a majority of its voters.
    package func noteMetadata(heardAt now: Instant) { metadataHeard.withLock { $0 = now } }

    /// How stale this node's ACLs, quotas and settings may be: the time since the last ``noteMetadata(heardAt:)``.
    package var metadataAge: Duration {
        // A node that has never called it, such as a single node, counts as current.
        metadataHeard.withLock(\.self).map { environment.clock.now - $0 } ?? .zero
    }

    /// The cluster as this node sees it, with its own report. Other nodes' reports are missing.
    package var facts: HealthFacts {
        let node = localNode.id
        let image = metadata.current
        let presence = liveCluster.presence
        var facts = HealthFacts(now: environment.clock.wallTime)
        facts.nodes = Set(image.nodes.keys).union([node]).sorted().map { id in
            let state = HealthFacts.Node.State(image.state(of: id))
            return id == node ? .init(id, state: state, contact: .responds, report: ownReport(image)) : .init(id, state: state)
        }
        let security = SecurityFindings(image)
        for index in facts.nodes.indices {
            facts.nodes[index].securityProblems = security.problems(of: facts.nodes[index].id)
            facts.nodes[index].rack = image.nodes[facts.nodes[index].id]?.rack
            facts.nodes[index].holdsNothing = image.holdsNothing(facts.nodes[index].id)
        }
        facts.brokenLinks = presence.brokenLinks.all.map { ($0.lower, $0.higher) }
        facts.hasController = liveCluster.reportedController(in: image) != nil
        facts.metadataVoters = image.shards?.replicas ?? []
        facts.shardsWithoutLeader = leaderlessShards(image)
        facts.shardsUnderReplicated = underReplicatedShards
        facts.partitions.reserveCapacity(image.partitionCount)
        let sync = liveCluster.sync
        let excluded = image.nodesServingNoClient
        let settings = localNode.settings(in: image)
        for name in image.topicNamesInOrder {
            guard let topic = image.topics[name] else { continue }
            let partitions = topic.partitions
            let inSyncMin = InSyncRule(of: topic, in: image, settings).exception(for: topic, in: image)
            for (index, known) in liveCluster.leaders(of: partitions.lazy.map(\.group)).enumerated() {
                let partition = partitions[index]
                let leader = (known ?? liveCluster.standIn(for: partition, in: image, presence))?.node
                let members = ReplicaSet(partition.group, target: partition.replicas, ledBy: leader, in: image, sync)
                let isMoving = image.moves[partition.group] != nil
                var described = HealthFacts.Partition(
                    topic: name, index: Int32(index), leader: leader.flatMap { excluded.contains($0) ? nil : $0 },
                    replicas: members.replicas,
                    missing: members.replicas.filter { !presence.isServing($0) || members.outOfSync.contains($0) },
                    isMoving: isMoving, former: isMoving ? members.voters : nil)
                described.inSyncMin = inSyncMin
                described.hasElectedLeader = known != nil
                facts.partitions.append(described)
            }
        }
        return facts
    }

    private func ownReport(_ image: MetadataImage) -> NodeReport {
        let diskRoom = diskRoomBytes
        var report = NodeReport(peers: liveCluster.living)
        report.metadataAge = metadataAge
        report.certificates = certificates.ends.sorted { $0.key < $1.key }.map { .init(file: $0.key, end: $0.value) }
        report.compactionFailures = compactionFailures(image).map { ("\($0.topic)-\($0.partition)", $0.cause) }
        for part in featureParts { part.describe(in: &report, diskRoomBytes: diskRoom) }
        report.problems = localProblems(image, diskRoomBytes: diskRoom)
        return report
    }

    package func leaderlessShards(_ image: MetadataImage) -> Int {
        image.coordinators.flatMap { liveCluster.unavailable($0.groups, among: $0.replicas, liveCluster.presence) }.count
    }

    /// The number of under-replicated coordinator shards, including the metadata group.
    package var underReplicatedShards: Int { liveCluster.sync.count({ !$0.isPartition }, ledBy: { liveCluster.leader(of: $0)?.node }) }

    package func compactionFailures(_ image: MetadataImage) -> [DescribeClusterResponse.CompactionTrouble] {
        var causes: [RaftGroupID: String] = [:]
        for overdue in environment.jobs.overdue(in: .compaction).prefix(Self.compactionFailuresMax) {
            guard case .group(let group) = overdue.subject else { continue }
            causes[group] = overdue.cause ?? "it has made no progress for \(overdue.age.milliseconds / 1000) s, so the disk may hang"
        }
        guard !causes.isEmpty else { return [] }
        return image.partitions { causes[$0] != nil }.map { partition in
            .with {
                $0.topic = partition.topic
                $0.partition = partition.index
                $0.cause = causes[partition.record.group] ?? ""
            }
        }
    }

    /// Bytes that the disk accepts before records are rejected; nil if the free space cannot be read.
    ///
    /// Like the journal, this queries the file system on the caller's thread. A worker thread might be blocked by the disk in question.
    package var diskRoomBytes: Int64? {
        do throws(DiskError) {
            return max(0, try environment.disk.freeBytes() - localNode.limits.journal.freeBytesReserve)
        } catch {
            environment.log(.warning, "cannot read the free space of the disk: \(error)")
            return nil
        }
    }
}

extension HealthFacts.Node.State {
    fileprivate init(_ state: NodeState) {
        switch state {
        case .active: self = .active
        case .drained: self = .drained
        case .leaving: self = .leaving
        }
    }
}
