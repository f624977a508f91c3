import ClusterMetadata
import KafkaRecords
import SchemaRegistry

/// Checks the batches that one Produce request has for a topic with schema validation. Any thread.
final class TopicSchemaCheck: Sendable {
    let rules: SchemaValidation
    private let topic: String
    private let registry: RegistryGate

    init(_ rules: SchemaValidation, topic: String, registry: RegistryGate) {
        self.rules = rules
        self.topic = topic
        self.registry = registry
    }

    /// - Parameter isCurrent: whether the node has caught up with the registry since the request arrived.
    func check(_ batch: RecordBatch, limit: Int, isCurrent: Bool) throws(RecordsError) -> BatchVerdict {
        var validator = RecordValidator(rules, topic: topic, image: registry.image, parser: registry.parser)
        guard case .invalid(let faults, let mayBeOutdated) = try validator.validate(batch, limit: limit) else { return .accepted(batch) }
        return mayBeOutdated && !isCurrent ? .schemaUnknown(batch) : .rejected(.rejected(faults))
    }
}

/// The result of validating a produced batch.
enum BatchVerdict: Sendable {
    case accepted(RecordBatch)
    case rejected(RecordsError)
    /// A record has a schema that this node does not know, but that the registry's leader may have.
    case schemaUnknown(RecordBatch)

    var needsRegistry: Bool { if case .schemaUnknown = self { true } else { false } }
}
