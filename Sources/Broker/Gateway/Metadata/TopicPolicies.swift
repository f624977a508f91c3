package import ClusterMetadata
import Environment
import KafkaProtocol
package import KafkaRecords

/// Caches the effective settings of topics for the handlers, until the metadata version changes. Confined to its core.
package struct TopicPolicies {
    package struct Policy {
        package var settings: TopicSettings
        package var records: TopicRecordPolicy
        package var validator: (any BatchValidator)?
        /// Whether the partitions forward batches to a `PartitionSource`, and may hold them for it.
        package var forwardsWrites = false
        package var allowsDeleteRecords = true
    }

    private let featureParts: [any SharedPart]
    private var policies: [KafkaUUID: Policy] = [:]
    private var version: UInt64 = 0

    init(featureParts: [any SharedPart]) { self.featureParts = featureParts }

    mutating func policy(of topic: TopicRecord, in image: MetadataImage, node: NodeID, staticConfigs: [String: String]) -> Policy {
        if version != image.version {
            policies.removeAll(keepingCapacity: true)
            version = image.version
        }
        if let known = policies[topic.id] { return known }
        // The caller's record may be from an older image, and must not decide what is cached for this version.
        let topic = image.topic(id: topic.id) ?? topic
        let settings = image.settings(of: topic, node: node, staticConfigs: staticConfigs)
        var policy = Policy(settings: settings, records: TopicRecordPolicy(settings))
        policy.allowsDeleteRecords = !DeletionProtection.covers(topic)
        for part in featureParts { part.restrict(&policy, of: topic, in: image) }
        if policy.validator == nil, SchemaValidation(topic.configs) != nil { policy.validator = MissingValidator() }
        policies[topic.id] = policy
        return policy
    }
}

/// Keeps unchecked records out of a topic whose settings need a feature that this node lacks.
private final class MissingValidator: BatchValidator {
    let needsWorker = false

    func check(_ batch: RecordBatch, limit: Int, isCurrent: Bool) -> BatchVerdict {
        .undecided(batch, message: "The records cannot be validated: this node was built without the feature that checks them")
    }

    func catchUp(done: @escaping @Sendable (Bool) -> Void) { done(false) }
}

extension TopicRecordPolicy {
    init(_ settings: TopicSettings) {
        self.init()
        batchBytesMax = settings.messageBytesMax
        decompressedRecordBytesMax = settings.decompressedRecordBytesMax
        timestampType = settings.timestampType == .logAppendTime ? .logAppendTime : .createTime
        timestampBeforeMax = settings.timestampBeforeMax ?? .max
        timestampAfterMax = settings.timestampAfterMax ?? .max
        requiresKeys = settings.cleanup.compacts
        switch settings.compression {
        case "uncompressed": compression = .codec(.none)
        case "gzip": compression = .codec(.gzip, level: settings.compressionLevel)
        case "snappy": compression = .codec(.snappy)
        case "lz4": compression = .codec(.lz4, level: settings.compressionLevel)
        case "zstd": compression = .codec(.zstd, level: settings.compressionLevel)
        default: compression = .producer
        }
    }
}
