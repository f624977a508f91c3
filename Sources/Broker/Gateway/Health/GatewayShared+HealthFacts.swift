package import ClusterHealth
package import ClusterMetadata
import Environment
package import KafkaMessages
import Replication

// The inputs of the health verdict that this node has without querying others. DescribeCluster returns the same to commands. Any thread.

extension GatewayShared {
    /// The most partitions that are listed as failing compaction.
    private static let compactionFailuresMax = 100

    /// The cluster as this node sees it, with its own report. Other nodes' reports are missing.
    package var healthFacts: HealthFacts {
        let image = metadata.current
        let presence = nodes.presence(seenBy: node)
        var facts = HealthFacts(now: environment.clock.wallTime)
        facts.nodes = Set(image.nodes.keys).union([node]).sorted().map { id in
            let state = mutant == .healthIgnoresNodeState ? .active : HealthFacts.Node.State(image.state(of: id))
            return id == node ? .init(id, state: state, contact: .responds, report: ownReport(image)) : .init(id, state: state)
        }
        let security = SecurityFindings(image)
        for index in facts.nodes.indices { facts.nodes[index].securityProblems = security.problems(of: facts.nodes[index].id) }
        facts.hasController = leaders.leader(of: .metadata) != nil
        facts.metadataVoters = image.shards?.replicas ?? []
        facts.shardsWithoutLeader = leaderlessShards(image)
        facts.shardsUnderReplicated = underReplicatedShards
        facts.partitions.reserveCapacity(image.partitionCount)
        let sync = sync.view
        let excluded = image.nodesServingNoClient
        for name in image.topicNamesInOrder {
            let partitions = image.topics[name]?.partitions ?? []
            for (index, known) in leaders.leaders(of: partitions.lazy.map(\.group)).enumerated() {
                let partition = partitions[index]
                let leader = (known ?? leaders.readOnlyReplica(of: partition, presence))?.node
                let lagging = leader.map { sync.lacking(partition.group, ledBy: $0) } ?? []
                facts.partitions.append(
                    .init(
                        topic: name, index: Int32(index), leader: leader.flatMap { excluded.contains($0) ? nil : $0 },
                        replicas: partition.replicas,
                        missing: partition.replicas.filter { !presence.isHere($0) || lagging.contains($0) },
                        isMoving: image.moves[partition.group] != nil))
            }
        }
        return facts
    }

    private func ownReport(_ image: MetadataImage) -> NodeReport {
        let diskRoom = diskRoomBytes
        var report = NodeReport(peers: nodes.living)
        report.metadataAge = metadataAge
        report.certificates = certificates.ends.sorted { $0.key < $1.key }.map { .init(file: $0.key, end: $0.value) }
        report.compactionFailures = compactionFailures(image).map { ("\($0.topic)-\($0.partition)", $0.cause) }
        let archives = archive.topics
        if !archives.isEmpty {
            report.archive = .init(
                waitingBytes: archives.reduce(0) { $0 + $1.waitingBytes }, diskRoomBytes: diskRoom,
                failure: archives.compactMap(\.trouble).first)
        }
        report.problems = localProblems(image, diskRoomBytes: diskRoom)
        return report
    }

    package func leaderlessShards(_ image: MetadataImage) -> Int {
        leaders.leaders(of: image.coordinators.flatMap(\.groups)).count { $0 == nil }
    }

    /// The number of under-replicated coordinator shards, including the metadata group.
    package var underReplicatedShards: Int { sync.view.count({ !$0.isPartition }, ledBy: { leaders.leader(of: $0)?.node }) }

    package func compactionFailures(_ image: MetadataImage) -> [DescribeClusterResponse.CompactionTrouble] {
        let causes = Dictionary(uniqueKeysWithValues: compaction.all.prefix(Self.compactionFailuresMax).map { ($0.partition, $0.trouble) })
        guard !causes.isEmpty else { return [] }
        return image.topicNamesInOrder.flatMap { name in
            (image.topics[name]?.partitions ?? []).enumerated().compactMap { index, partition in
                causes[partition.group].map { cause in .with { ($0.topic, $0.partition, $0.cause) = (name, Int32(index), cause) } }
            }
        }
    }

    /// Bytes that the disk accepts before records are rejected; nil if the free space cannot be read.
    ///
    /// Like the journal, this queries the file system on the caller's thread. A worker thread might be blocked by the disk in question.
    package var diskRoomBytes: Int64? {
        do throws(DiskError) {
            return max(0, try environment.disk.freeBytes() - limits.journal.freeBytesReserve)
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
