import Environment
package import KafkaProtocol

/// The topic that holds the state of the built-in schema registry. It is not `_schemas`, which an outside registry may use beside it.
package enum RegistryTopic {
    package static let name = "__martlet_schemas"

    /// Other values would delete schemas, or let a node miss a deletion.
    private static let fixedConfigs = [
        ConfigUpdate(name: TopicConfigs.cleanupPolicy.name, value: "compact"),
        ConfigUpdate(name: TopicConfigs.deleteRetentionMilliseconds.name, value: "86400000"),
    ]

    /// Every node reads the whole topic when it starts, so its records also stay on the nodes' disks.
    package static func creation(id: KafkaUUID, in image: MetadataImage, defaults: TopicDefaults) -> TopicCreation {
        var configs = fixedConfigs + [ConfigUpdate(name: TopicConfigs.segmentBytes.name, value: "\(16 << 20)")]
        configs += [TopicConfigs.localRetentionBytes, TopicConfigs.localRetentionMilliseconds].map {
            ConfigUpdate(name: $0.name, value: "-1")
        }
        if defaults.hasArchive { configs.append(archiving) }
        let replicas = min(max(3, defaults.replicationFactor), Int16(clamping: image.nodesForReplicas.count))
        return TopicCreation(name: name, id: id, partitions: 1, replicationFactor: replicas, configs: configs)
    }

    package static let archiving = ConfigUpdate(name: TopicConfigs.remoteStorageEnable.name, value: "true")

    /// Decides the deletion of topics, but keeps this one. Without it, ids would count from 1 again.
    package static func deleteOthers(of wanted: [TopicSelector], in image: MetadataImage) -> MetadataDecision<
        [Result<TopicRecord, OperationError>]
    > {
        let decision = image.deleteTopics(wanted)
        // A rehearsal's copy must not stand in the way of the next restore. The archive has the original.
        if ArchiveOrigin(TopicConfigs.archiveOrigin.value(in: image.topics[name]?.configs ?? [:]))?.isReadOnly == true { return decision }
        return decision.keeping(
            name,
            because:
                "\(name) holds the schema registry. Deleting it needs Alter on the cluster, and that no node has schema-registry.listen")
    }

    /// Why the topic cannot have these settings; nil if it can.
    package static func problem(with configs: [String: String]) -> String? {
        fixedConfigs.first { configs[$0.name] != $0.value }.map {
            "\(name) holds the schema registry, and needs \($0.name)=\($0.value ?? "")"
        }
    }
}
