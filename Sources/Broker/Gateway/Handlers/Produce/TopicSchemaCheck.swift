import ClusterMetadata
package import KafkaRecords

/// Checks the batches that one Produce request has for a topic with schema validation. Any thread.
final class TopicSchemaCheck: Sendable {
    let rules: SchemaValidation
    private let topic: String
    private let registry: (any SchemaService)?

    init(_ rules: SchemaValidation, topic: String, registry: (any SchemaService)?) {
        self.rules = rules
        self.topic = topic
        self.registry = registry
    }

    /// - Parameter isCurrent: whether the node has caught up with the registry since the request arrived.
    func check(_ batch: RecordBatch, limit: Int, isCurrent: Bool) throws(RecordsError) -> BatchVerdict {
        try registry?.check(batch, of: topic, by: rules, limit: limit, isCurrent: isCurrent) ?? .schemaUnknown(batch)
    }
}

/// The result of validating a produced batch.
package enum BatchVerdict: Sendable {
    case accepted(RecordBatch)
    case rejected(RecordsError)
    /// A record has a schema that this node does not know, but that the registry's leader may have.
    case schemaUnknown(RecordBatch)

    var needsRegistry: Bool { if case .schemaUnknown = self { true } else { false } }
}
