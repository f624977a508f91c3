import ArchiveFormat
import ClusterMetadata
import Environment
import KafkaClient
import KafkaMessages
import KafkaProtocol
import NodeConfig
import ObjectStorage

/// The cluster that a restore fills, as it was when the restore began.
struct RestoreTarget {
    let client: KafkaClient
    let clusterID: String
    /// The ids of its topics, by name.
    let topics: [String: String]
    /// False while a node runs release 0.2.0 or earlier.
    let knowsOwners: Bool
    /// Whether the cluster's feature level allows options in `archive.origin`.
    let takesOriginOptions: Bool
    /// Whether the cluster's feature level lets it record a `PendingRestore`.
    let holdsConsumers: Bool
    /// The id of the archive that the cluster uses; empty if it has used none.
    let archiveID: String
    /// An earlier run that has not finished.
    let pending: PendingRestore?
    let nodes: [Int32]
    /// Whether the cluster reports that the archive is ahead of it.
    let isOutdated: Bool
    private let report: (String) -> Void

    /// How long the command waits for one topic's partitions to scan their objects.
    private static let patience: Duration = .seconds(3600)
    /// Longer than a node waits for a store that hangs.
    private static let checkTimeMax: Duration = .seconds(90)

    init(_ client: KafkaClient, report: @escaping (String) -> Void) async throws {
        let (view, accounts) = (try await client.cluster(topics: nil), try await NodeAccount.all(from: client, note: report))
        guard let clusterID = view.clusterID else { throw ArchiveProblem("the cluster does not report its id") }
        var level = 0
        if let node = accounts.first?.node {
            let facts = try await client.nodeFacts(node)
            level = Int(facts["cluster.feature.level"] ?? "") ?? 0
        }
        takesOriginOptions = level >= Int(FeatureLevel.archiveManifest.rawValue)
        holdsConsumers = level >= Int(FeatureLevel.restoreInProgress.rawValue)
        let settings = try await client.nodeConfigs(nil)
        archiveID = settings.first { $0.name == BrokerConfigs.archiveID.name }?.value ?? ""
        pending = PendingRestore(settings.first { $0.name == BrokerConfigs.archiveRestore.name }?.value ?? "")
        (self.client, self.clusterID, self.report) = (client, clusterID, report)
        topics = Dictionary(view.topics.filter { !$0.isInternal }.map { ($0.name, "\($0.id)") }) { first, _ in first }
        nodes = accounts.map(\.node)
        isOutdated = accounts.flatMap(\.account.problems).contains { $0.kind == NodeProblem.Kind.archiveAhead.rawValue }
        knowsOwners = accounts.allSatisfy { $0.account.release != nil }
    }

    /// Checks that every node would read the archive that the command reads. Otherwise the topics would come back empty.
    func requireArchive(_ address: StoreAddress, ownedBy owner: ArchiveOwner?, readOnly: Bool) async throws {
        guard knowsOwners else {
            guard owner == nil else {
                throw ArchiveProblem("this archive has a manifest, which release 0.2.0 cannot use: upgrade all nodes")
            }
            return
        }
        try await requirePlace(address)
        guard readOnly || archiveID.isEmpty || archiveID == owner?.archiveID else {
            throw ArchiveProblem("the cluster already owns another archive: restore into a new cluster, or use --read-only")
        }
        guard readOnly || !isOutdated else {
            throw ArchiveProblem(
                "the archive is ahead of this cluster, and a restore cannot add the newer records to its topics: "
                    + "restore into a new cluster, or discard them with `martlet archive reclaim`")
        }
    }

    func requirePlace(_ address: StoreAddress) async throws {
        for node in nodes {
            guard let configured = try await client.nodeFacts(node)[OwnKey.archive.rawValue] else {
                throw ArchiveProblem("node \(node) has no archive: set `archive` on every node, and restart the nodes")
            }
            // The nodes may reach the same store through another endpoint.
            let theirs = try StoreAddress(configured, endpoint: nil, region: nil)
            guard theirs.bucket == address.bucket, theirs.prefix == address.prefix else {
                throw ArchiveProblem(
                    "node \(node) uses the archive \(configured), but this command reads s3://\(address.bucket)/\(address.prefix): "
                        + "correct whichever is wrong")
            }
        }
    }

    /// Records that a restore is under way. nil ends it, and lets the consumers in.
    func record(_ restore: PendingRestore?) async throws {
        try await client.alterNodeConfigs(nil, [ConfigChange(key: BrokerConfigs.archiveRestore.name, value: restore?.description)])
    }

    /// Waits until every node holds the consumers back, and has found that it can use the archive.
    func awaitReadiness() async throws {
        let end = ContinuousClock.now + Self.checkTimeMax
        for node in nodes {
            while true {
                let problems = try await client.connection(to: .node(node)).account().problems
                if problems.contains(where: { $0.kind == NodeProblem.Kind.restoreIncomplete.rawValue }) {
                    guard let problem = problems.first(where: { $0.kind == NodeProblem.Kind.archiveMisplaced.rawValue }) else { break }
                    throw ArchiveProblem("no topic was restored: node \(node): \(problem.text): \(problem.remedy)")
                }
                guard ContinuousClock.now < end else {
                    throw ArchiveProblem("no topic was restored: node \(node) has not checked the archive in time. Run `martlet doctor`")
                }
                try await Task.sleep(for: .milliseconds(50))
            }
        }
    }

    func state(of name: String, for restore: TopicRestore) async throws -> PlannedTopic.State {
        let (source, key) = (restore.entry.topic, TopicConfigs.archiveOrigin.name)
        guard let id = topics[name] else { return .new }
        guard source.isArchived else { return .present }
        // After a takeover, the topic has the same id as in the earlier owner epoch, but other records.
        guard id != source.id else { return restore.ownerEpoch == nil ? .present : .conflict }
        let configs = try await client.topicConfigs(name)
        let text: String? = configs.first { $0.name == key }?.value
        guard let has = ArchiveOrigin(text ?? ""), let wanted = ArchiveOrigin(restore.configs(asTopic: name)[key] ?? ""),
            has.topicID == wanted.topicID, has.isReadOnly == wanted.isReadOnly, has.ownerEpoch == wanted.ownerEpoch
        else { return .conflict }
        // The offsets of this run must belong to the same point as the topic's records. A running owner renews its point.
        let hasPoint = !has.isWhole && !has.ends.isEmpty
        let isSamePoint = hasPoint == (restore.point != nil) && (!hasPoint || !has.isReadOnly || has.ends == wanted.ends)
        return isSamePoint ? .present : .conflict
    }

    /// The values that a new topic gets for the settings that it does not set.
    /// - Parameter name: a topic that does not exist. It is not created.
    func topicDefaults(probing name: String, replicationFactor: Int16?) async throws -> (
        configs: [String: String], replicationFactor: Int16
    ) {
        let request = CreateTopicsRequest.with {
            $0.validateOnly = true
            $0.topics = [.with { ($0.name, $0.numPartitions, $0.replicationFactor) = (name, 1, replicationFactor ?? -1) }]
        }
        let result = try await client.retrying { [client] () async throws(KafkaClientError) in
            guard let result = try await client.send(request, to: .controller).topics.first else { throw .invalid("the response is empty") }
            let code = result.errorCode.isNone ? result.topicConfigErrorCode : result.errorCode
            guard code.isNone else { throw .refused(code, about: "topic \(name)", detail: result.errorMessage) }
            return result
        }
        let configs = Dictionary((result.configs ?? []).compactMap { config in config.value.map { (config.name, $0) } }) { $1 }
        return (configs, result.replicationFactor)
    }

    func create(_ topic: PlannedTopic, configs: [String: String], replicationFactor: Int16, validateOnly: Bool) async throws {
        let new = NewTopic(
            name: topic.name, partitions: topic.restore.partitionCount, replicationFactor: replicationFactor,
            configs: configs.sorted { $0.key < $1.key }.map { ConfigChange(key: $0.key, value: $0.value) })
        try await client.createTopics([new], validateOnly: validateOnly)
    }

    /// Waits until all partitions of a topic can be read, and checks that they have what the archive has.
    /// - Returns: the offsets of each partition.
    func awaitRecords(of topic: PlannedTopic) async throws -> [TopicPartition: Range<Int64>] {
        let partitions = try await client.waitForTopic(topic.name).partitions.map { TopicPartition(topic.name, $0.index) }
        let extents = try await awaitExtents(of: partitions, topic.name)
        // Without the ends in `archive.origin`, an earlier run may have left a partition empty.
        for part in topic.restore.parts where topic.state == .new || !takesOriginOptions {
            let partition = TopicPartition(topic.name, part.history.place.partition)
            // Compaction may have removed the offsets right before a cut.
            let needed =
                part.cut == nil ? part.endOffset : part.history.objects.last { $0.name.baseOffset <= part.endOffset }?.name.baseOffset
            guard let end = extents[partition]?.upperBound, end >= needed ?? 0 else {
                throw ArchiveProblem(
                    "partition \(partition) should reach offset \(part.endOffset), but the nodes did not find its records. "
                        + "Check that they use the same archive.endpoint as this command")
            }
        }
        return extents
    }

    private func awaitExtents(of partitions: [TopicPartition], _ topic: String) async throws -> [TopicPartition: Range<Int64>] {
        let end = ContinuousClock.now + Self.patience
        while true {
            var failure: KafkaClientError
            do throws(KafkaClientError) {
                // A partition rejects requests while it scans its objects. That is expected, so these retries print no note.
                var lookup = AvailableOffsets(client, patience: client.options.retryTimeout)
                let first = try await lookup.offsets(of: .earliest, in: partitions)
                let last = try await lookup.offsets(of: .latest, in: partitions)
                if last.count == partitions.count {
                    return Dictionary(uniqueKeysWithValues: last.map { ($0.key, min(first[$0.key] ?? 0, $0.value)..<$0.value) })
                }
                failure =
                    lookup.unavailable.min { $0.key < $1.key }?.value
                    ?? .refused(.unknownTopicOrPartition, about: "topic \(topic)", detail: nil)
            } catch {
                failure = error
            }
            guard failure.isRetriable else { throw failure }
            // The client has retried for its whole timeout, so this is no passing error.
            let trouble = try await NodeAccount.all(from: client, note: report).flatMap(\.account.archives).first {
                $0.topic == topic && $0.trouble != nil
            }?.trouble
            guard trouble == nil, ContinuousClock.now < end else {
                throw ArchiveProblem("\(trouble ?? "\(failure)"). The nodes keep trying: remove the cause, and run the command again")
            }
            try await Task.sleep(for: .seconds(1))
        }
    }
}
