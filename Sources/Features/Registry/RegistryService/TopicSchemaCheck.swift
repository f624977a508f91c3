import ClusterMetadata
import Gateway
import KafkaRecords
import SchemaRegistry

/// Checks the batches of a topic with schema validation. Any thread.
final class TopicSchemaCheck: BatchValidator {
    private let rules: SchemaValidation
    private let topic: String
    private let registry: RegistryGate

    init(_ rules: SchemaValidation, topic: String, registry: RegistryGate) {
        self.rules = rules
        self.topic = topic
        self.registry = registry
    }

    var needsWorker: Bool { rules.parsesSchemas }

    func check(_ batch: RecordBatch, limit: Int, isCurrent: Bool) throws(RecordsError) -> BatchVerdict {
        var validator = RecordValidator(rules, topic: topic, image: registry.image, parser: registry.parser)
        guard case .invalid(let faults, let mayBeOutdated) = try validator.validate(batch, limit: limit) else { return .accepted(batch) }
        guard mayBeOutdated, !isCurrent else { return .rejected(.rejected(faults)) }
        return .undecided(batch, message: "The records cannot be validated: the schema registry is unavailable")
    }

    func catchUp(done: @escaping @Sendable (Bool) -> Void) { registry.catchUp(done: done) }
}
