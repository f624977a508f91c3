import ArchiveFormat
import ArchiveRestore
import ClusterMetadata
import Environment
import KafkaClient
import KafkaMessages
import KafkaProtocol
import NIOCore
import NIOPosix
import NodeConfig
import ObjectStorage

/// Performs the requests of a restore or a reclaim through a `KafkaClient`. Use it only on the thread of ``ProcedureDriver``.
struct ConnectedCluster: RestoreCluster, Sendable {
    let client: KafkaClient
    let address: StoreAddress
    let report: @Sendable (String) -> Void

    /// How long the command waits for one topic's partitions to scan their objects.
    private static let patience: Duration = .seconds(3600)
    /// Longer than a node waits for a store that hangs.
    private static let checkTimeMax: Duration = .seconds(90)
    /// The last version of OffsetCommit that names topics.
    private static let commitVersion: Int16 = 9

    private func blocking<Value: Sendable>(_ body: @escaping @Sendable () async throws -> Value) throws -> Value {
        try MultiThreadedEventLoopGroup.singleton.next().makeFutureWithTask(body).wait()
    }

    // MARK: - The cluster

    func describe() throws -> RestoreTarget {
        try blocking {
            let view = try await client.cluster(topics: nil)
            let accounts = try await NodeAccount.all(from: client, note: report)
            guard let clusterID = view.clusterID else { throw ArchiveProblem("the cluster does not report its id") }
            var settings: [String: String] = [:]
            for config in try await client.nodeConfigs(nil) { settings[config.name] = config.value }
            let topics = Dictionary(view.topics.filter { !TopicName.isReserved($0.name) }.map { ($0.name, "\($0.id)") }) { first, _ in first
            }
            let isOutdated = accounts.flatMap(\.account.problems).contains { $0.kind == NodeProblem.Kind.archiveAhead.rawValue }
            return RestoreTarget(
                clusterID: clusterID, nodes: accounts.map(\.node), settings: settings, topics: topics, isOutdated: isOutdated)
        }
    }

    func requireSameArchive(on nodes: [Int32]) throws {
        for node in nodes {
            let facts = try blocking { try await client.nodeFacts(node) }
            guard let configured = facts[OwnKey.archive.rawValue] else {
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

    func configure(_ updates: [ConfigUpdate]) throws {
        try blocking { try await client.alterNodeConfigs(nil, updates.map { ConfigChange(key: $0.name, value: $0.value) }) }
    }

    func awaitReadiness(of nodes: [Int32]) throws {
        let end = ContinuousClock.now + Self.checkTimeMax
        for node in nodes { try blocking { try await awaitReadiness(of: node, until: end) } }
    }

    private func awaitReadiness(of node: Int32, until end: ContinuousClock.Instant) async throws {
        while true {
            let problems = try await client.connection(to: .node(node)).account().problems
            if problems.contains(where: { $0.kind == NodeProblem.Kind.restoreIncomplete.rawValue }) {
                guard let problem = problems.first(where: { $0.kind == NodeProblem.Kind.archiveMisplaced.rawValue }) else { return }
                throw ArchiveProblem("no topic was restored: node \(node): \(problem.text): \(problem.remedy)")
            }
            guard ContinuousClock.now < end else {
                throw ArchiveProblem("no topic was restored: node \(node) has not checked the archive in time. Run `martlet doctor`")
            }
            try await Task.sleep(for: .milliseconds(50))
        }
    }

    func restoreState(of manifest: ClusterManifest, hasOwnTopics: Bool, isDryRun: Bool) throws -> RestoredState {
        try blocking { await ClusterStateRestore(manifest: manifest, client: client, isDryRun: isDryRun).run(hasOwnTopics: hasOwnTopics) }
    }

    func flush(within limit: Duration) throws -> [String] { try blocking { try await ClusterFlush.run(client, within: limit).losses } }

    // MARK: - Topics

    func origin(ofTopic name: String) throws -> ArchiveOrigin? {
        let configs = try blocking { try await client.topicConfigs(name) }
        let text: String? = configs.first { $0.name == TopicConfigs.archiveOrigin.name }?.value
        return ArchiveOrigin(text ?? "")
    }

    func topics(heldBy restore: PendingRestore) throws -> [String] {
        try blocking { try await TieredTopic.all(client).filter { $0.origin?.restoreID == restore.id }.map(\.name) }
    }

    func topicDefaults(probing name: String, replicationFactor: Int16?) throws -> (configs: [String: String], replicationFactor: Int16) {
        let request = CreateTopicsRequest.with {
            $0.validateOnly = true
            $0.topics = [
                .with {
                    $0.name = name
                    $0.numPartitions = 1
                    $0.replicationFactor = replicationFactor ?? -1
                }
            ]
        }
        let result = try blocking {
            try await client.retrying { [client] () async throws(KafkaClientError) in
                guard let result = try await client.send(request, to: .controller).topics.first else {
                    throw .invalid("the response is empty")
                }
                let code = result.errorCode.isNone ? result.topicConfigErrorCode : result.errorCode
                guard code.isNone else { throw .refused(code, about: "topic \(name)", detail: result.errorMessage) }
                return result
            }
        }
        let configs = Dictionary((result.configs ?? []).compactMap { config in config.value.map { (config.name, $0) } }) { $1 }
        return (configs, result.replicationFactor)
    }

    func createTopic(_ name: String, partitions: Int32, replicationFactor: Int16, configs: [String: String], validateOnly: Bool) throws {
        let new = NewTopic(
            name: name, partitions: partitions, replicationFactor: replicationFactor,
            configs: configs.sorted { $0.key < $1.key }.map { ConfigChange(key: $0.key, value: $0.value) })
        try blocking { try await client.createTopics([new], validateOnly: validateOnly) }
    }

    func awaitExtents(ofTopic name: String) throws -> [Int32: Range<Int64>] {
        try blocking {
            let partitions = try await client.waitForTopic(name).partitions.map { TopicPartition(name, $0.index) }
            return try await awaitExtents(of: partitions, name)
        }
    }

    private func awaitExtents(of partitions: [TopicPartition], _ topic: String) async throws -> [Int32: Range<Int64>] {
        let end = ContinuousClock.now + Self.patience
        while true {
            var failure: KafkaClientError
            do throws(KafkaClientError) {
                // A partition rejects requests while it scans its objects. That is expected, so these retries print no note.
                var lookup = AvailableOffsets(client, patience: client.options.retryTimeout)
                let first = try await lookup.offsets(of: .earliest, in: partitions)
                let last = try await lookup.offsets(of: .latest, in: partitions)
                if last.count == partitions.count {
                    return Dictionary(uniqueKeysWithValues: last.map { ($0.key.partition, min(first[$0.key] ?? 0, $0.value)..<$0.value) })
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

    // MARK: - Offsets

    func committedOffsets(of group: String) throws -> [String: [Int32: Int64]] {
        let committed = try blocking { try await client.committedOffsets(of: group) }
        return committed.reduce(into: [:]) { $0[$1.key.topic, default: [:]][$1.key.partition] = $1.value.offset }
    }

    func startOffsets(ofShareGroup group: String) throws -> [String: [Int32: Int64]] {
        let request = DescribeShareGroupOffsetsRequest.with {
            $0.groups = [
                .with {
                    $0.groupId = group
                    $0.topics = nil
                }
            ]
        }
        let topics = try blocking {
            try await client.retrying { [client] () async throws(KafkaClientError) -> [DescribeShareGroupOffsetsResponse.Topic] in
                let groups = try await client.send(request, to: .coordinator(group)).groups
                let topics = groups.flatMap(\.topics)
                for code in groups.map(\.errorCode) + topics.flatMap(\.partitions).map(\.errorCode) where !code.isNone {
                    throw .refused(code, about: "share group \(group)", detail: nil)
                }
                return topics
            }
        }
        var offsets: [String: [Int32: Int64]] = [:]
        for topic in topics {
            for partition in topic.partitions where partition.startOffset >= 0 {
                offsets[topic.topic, default: [:]][partition.partitionIndex] = partition.startOffset
            }
        }
        return offsets
    }

    func setStartOffsets(_ offsets: [String: [RecoveryPoint.Offset]], ofShareGroup group: String) throws {
        var request = AlterShareGroupOffsetsRequest()
        request.groupId = group
        for (name, entries) in offsets.sorted(by: { $0.key < $1.key }) {
            var topic = AlterShareGroupOffsetsRequest.Topic()
            topic.topic = name
            topic.partitions = entries.map { entry in
                .with {
                    $0.partitionIndex = entry.partition
                    $0.startOffset = entry.offset
                    $0.deliveryState = entry.deliveryState
                }
            }
            request.topics.append(topic)
        }
        try blocking { [request] in
            try await client.retrying { [client] () async throws(KafkaClientError) in
                let response = try await client.send(request, to: .coordinator(group))
                for code in [response.errorCode] + response.topics.flatMap(\.partitions).map(\.errorCode) where !code.isNone {
                    throw .refused(code, about: "share group \(group)", detail: response.errorMessage)
                }
            }
        }
    }

    func commit(_ offsets: [String: [RecoveryPoint.Offset]], of group: String, as restore: PendingRestore?) throws {
        try blocking {
            if let restore { return try await commit(offsets, of: group, memberID: restore.memberID) }
            var byPartition: [TopicPartition: GroupOffset] = [:]
            for (topic, entries) in offsets {
                for entry in entries {
                    byPartition[TopicPartition(topic, entry.partition)] = GroupOffset(offset: entry.offset, metadata: entry.metadata)
                }
            }
            try await client.commitOffsets(byPartition, of: group)
        }
    }

    private func commit(_ offsets: [String: [RecoveryPoint.Offset]], of group: String, memberID: String) async throws {
        var request = OffsetCommitRequest()
        request.groupId = group
        request.memberId = memberID
        request.generationIdOrMemberEpoch = -1
        for (name, entries) in offsets.sorted(by: { $0.key < $1.key }) {
            var topic = OffsetCommitRequest.OffsetCommitRequestTopic()
            topic.name = name
            topic.partitions = entries.map { entry in
                .with {
                    $0.partitionIndex = entry.partition
                    $0.committedOffset = entry.offset
                    $0.committedMetadata = entry.metadata
                }
            }
            request.topics.append(topic)
        }
        try await client.retrying { [client, request] () async throws(KafkaClientError) in
            let response = try await client.send(request, to: .coordinator(group), newest: Self.commitVersion)
            for partition in response.topics.flatMap(\.partitions) where !partition.errorCode.isNone {
                throw .refused(partition.errorCode, about: "group \(group)", detail: nil)
            }
        }
    }
}
