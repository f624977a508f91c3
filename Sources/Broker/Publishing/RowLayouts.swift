import Environment
import Gateway
import Node
import SchemaRegistry
import Storage

/// Derives the columns of published partitions from their format and from the schema registry. Confined to one core.
struct RowLayouts {
    struct Prepared: Sendable {
        var layout: Int64
        /// nil in the format `raw`.
        var rows: PublishedRows?
    }

    let context: CoreContext

    private var registry: RegistryGate { context.gateway.shared.registry }

    /// A number that changes when the partition's columns do.
    func layout(of partition: Partition) -> Int64 {
        switch partition.settings.publishingFormat {
        case .raw: 0
        case .envelope: 1
        case .columns: Self.layout(ofTopic: partition.settings.topicName, in: registry.image)
        }
    }

    private static func layout(ofTopic topic: String, in image: RegistryImage) -> Int64 {
        TopicColumns.fingerprint(ofTopic: topic, in: image) &+ 2
    }

    /// - Parameter done: called on this core, possibly before the function returns.
    func prepare(_ partition: Partition, done: @escaping (Result<Prepared, PublishingFailure>) -> Void) {
        let format = partition.settings.publishingFormat
        let topic = partition.settings.topicName
        let index = partition.settings.place.partition
        guard format == .columns else {
            return done(.success(Prepared(layout: layout(of: partition), rows: format == .raw ? nil : PublishedRows(partition: index))))
        }
        awaitRegistry { failure in
            if let failure { return done(.failure(failure)) }
            let image = registry.image
            let parser = registry.parser
            let layout = Self.layout(ofTopic: topic, in: image)
            context.gateway.runtime.runOnLane(
                work: { _ in
                    Result { try TopicColumns(topic: topic, reserved: PublishedRows.reservedNames, image: image, parser: parser) }
                        .map { Prepared(layout: layout, rows: PublishedRows(partition: index, typed: $0)) }
                        .mapError { PublishingFailure(cause: "a schema of its values cannot be parsed: \($0)") }
                }, done: done)
        }
    }

    /// Waits until this node has every schema that was registered before the call.
    func awaitRegistry(done: @escaping (PublishingFailure?) -> Void) {
        _ = context.gateway.runtime.ask { respond in
            registry.catchUp(done: respond)
            return {}
        } done: { (isCurrent: Bool) in
            done(isCurrent ? nil : PublishingFailure(cause: "the schema registry is unavailable"))
        }
    }
}

struct PublishingFailure: Error, Sendable {
    var cause: String
}
