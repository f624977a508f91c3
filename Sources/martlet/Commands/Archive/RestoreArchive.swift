import ArgumentParser
import ClusterMetadata
import ClusterTools
import Environment
import GroupCoordinator
import KafkaClient
import KafkaProtocol
import ObjectStorage
import RecordLog

struct RestoreArchive: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "restore",
        abstract: "Recreate lost topics in a cluster from the records and settings in the archive.",
        discussion: """
            The cluster's nodes must be configured with the same archive. Records stay in the archive and are readable at once, at \
            their original offsets. New records are appended after them. Committed offsets are restored too. Existing topics and \
            offsets are left unchanged, so you can interrupt the command and run it again.

            EXAMPLES
              martlet archive restore --bootstrap new-cluster:9092 --archive s3://records/production
              martlet archive restore orders --replication-factor 3
            """)

    @OptionGroup var cluster: ClusterOptions
    @OptionGroup var place: ArchivePlaceOptions
    @Argument(help: "Topic names. Default: all.") var topics: [String] = []
    @Option(help: "The replication factor. Default: the cluster's default.replication.factor.") var replicationFactor: Int16?
    @Flag(help: "If objects are missing in the middle of a partition, discard the records before the gap. The nodes then delete them.")
    var skipGaps = false

    /// How long a partition may take to scan its objects in the archive.
    private static let patience: Duration = .seconds(600)

    func run() async throws {
        try await place.withStore { store in
            let found = try ArchiveCatalogue(store).latest(topics)
            if found.isEmpty { Console.line("the archive has no topics") }
            if !skipGaps, let gap = found.flatMap(\.gaps).first {
                throw ArchiveProblem("\(gap): put the missing objects back, or discard the earlier offsets with --skip-gaps")
            }
            try await cluster.withClient { client in
                var restored: Set<String> = []
                for (number, topic) in found.enumerated() {
                    let progress = "\(number + 1) of \(found.count), \(topic.name.plain()):"
                    if try await restore(topic, from: store, client, progress) { restored.insert(topic.name) }
                }
                try await Self.restoreOffsets(of: restored, from: store, client)
                guard restored.count == found.count else {
                    throw ArchiveProblem(
                        "\(found.count - restored.count) topics were not restored: stop their clients, delete the topics, and run the command again"
                    )
                }
            }
        }
    }

    /// - Returns: false if the cluster has another topic of that name, for example one that a client auto-created too early.
    private func restore(_ topic: ArchiveCatalogue.Topic, from store: S3Store, _ client: KafkaClient, _ progress: String) async throws
        -> Bool
    {
        var isNew = true
        do throws(KafkaClientError) {
            try await client.createTopics([try Self.description(of: topic, in: store, replicationFactor)])
        } catch {
            guard error.code == .topicAlreadyExists else { throw error }
            isNew = false
        }
        let made: ClusterView.Topic
        do throws(KafkaClientError) {
            made = try await client.waitForTopic(topic.name)
        } catch {
            throw isNew ? KafkaClientError.invalid("\(topic.name) was created, but its restore cannot be checked: \(error)") : error
        }
        if !isNew {
            let origin = try await client.topicConfigs(topic.name).first { $0.name == TopicConfigs.archiveOrigin.name }?.value.flatMap {
                ArchiveOrigin($0)
            }
            guard origin?.topicID ?? "\(made.id)" == topic.id else {
                Console.line("\(progress) the cluster has a different topic with that name")
                return false
            }
        }
        // Wait for an existing topic too: an earlier run may have been interrupted while the partitions were scanning the archive.
        let records = try await Self.records(of: made.partitions.map { TopicPartition(topic.name, $0.index) }, client)
        Console.line(isNew ? "\(progress) \(records) records restored" : "\(progress) already exists")
        return true
    }

    private static func description(
        of topic: ArchiveCatalogue.Topic, in store: S3Store, _ replicationFactor: Int16?
    ) throws(KafkaClientError) -> NewTopic {
        do {
            let labels = try topic.partitions.compactMap { partition, history in
                try history.last.map { try ArchiveLabel.read(topic.place(partition).name(of: $0), in: store) }
            }
            // Use the latest label, because a topic's partition count only grows.
            guard
                let latest = labels.max(by: {
                    ($0.topic.partitions, $0.segment.maxTimestamp) < ($1.topic.partitions, $1.segment.maxTimestamp)
                })
            else { throw KafkaClientError.invalid("the archive has no records of \(topic.name)") }
            var configs = latest.topic.configs
            configs[TopicConfigs.remoteStorageEnable.name] = "true"
            configs[TopicConfigs.archiveOrigin.name] =
                "\(ArchiveOrigin(topicID: topic.id, epoch: max(topic.epoch, labels.map(\.lastEpoch).max() ?? 0)))"
            return NewTopic(
                name: topic.name, partitions: latest.topic.partitions, replicationFactor: replicationFactor,
                configs: configs.sorted { $0.key < $1.key }.map { ConfigChange(key: $0.key, value: $0.value) })
        } catch let error as KafkaClientError {
            throw error
        } catch {
            throw .invalid("the archive of \(topic.name) cannot be read: \(error)")
        }
    }

    /// Restores the groups' committed offsets for these topics. The newest records may be lost, so an offset past the end is lowered to the
    /// end. Otherwise consumers would skip the records that are written next.
    private static func restoreOffsets(of topics: Set<String>, from store: S3Store, _ client: KafkaClient) async throws {
        var restored = 0
        for name in try store.names(OffsetFile.prefix) {
            let content = try store.read(name)
            var lines: [OffsetLine]
            do throws(OffsetLine.Malformed) {
                lines = try OffsetLine.read(String(buffer: content)).filter { topics.contains($0.topic) }
            } catch {
                throw ArchiveProblem("\(name): \(error)")
            }
            guard let group = lines.first?.group else { continue }
            let committed = try await client.committedOffsets(of: group)
            lines.removeAll { committed[$0.place] != nil }
            if lines.isEmpty { continue }
            let plan = try await ImportOffsets.plan(lines, group, [:], skipMissing: true, client)
            try await ImportOffsets.commit(plan, lines, group, client)
            restored += 1
        }
        Console.line("committed offsets of \(restored) group\(restored == 1 ? "" : "s") restored")
    }

    /// Waits until all partitions can be read.
    private static func records(of partitions: [TopicPartition], _ client: KafkaClient) async throws -> Int64 {
        let end = ContinuousClock.now + patience
        while true {
            do throws(KafkaClientError) {
                let (first, last) = (
                    try await client.offsets(of: .earliest, in: partitions), try await client.offsets(of: .latest, in: partitions)
                )
                return last.values.reduce(0, +) - first.values.reduce(0, +)
            } catch {
                guard ContinuousClock.now < end, error.isRetriable else { throw error }
            }
            try await Task.sleep(for: .seconds(1))
        }
    }
}
