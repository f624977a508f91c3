import Environment
import FeatureInterfaces
import Gateway
import Node
import Storage

/// Derives the columns of published partitions from their format and from the schema registry. Confined to one core.
struct RowLayouts {
    struct Prepared: Sendable {
        var layout: Int64
        /// nil in the format `raw`.
        var rows: PublishedRows?
    }

    let context: CoreContext

    private static let firstTypedLayout: Int64 = 2
    private static let unavailable = PublishingFailure(cause: "the schema registry is unavailable")

    private var registry: (any SchemaService)? { context.gateway.shared.schemas }

    /// A number that changes when the partition's columns do.
    func layout(of partition: Partition) -> Int64 {
        switch partition.settings.publishingFormat {
        case .raw: 0
        case .envelope: 1
        case .columns: (registry?.columns(ofTopic: partition.settings.topicName, reserved: []).fingerprint ?? 0) &+ Self.firstTypedLayout
        }
    }

    /// - Parameter done: called on this core, possibly before the function returns.
    func prepare(_ partition: Partition, done: @escaping (Result<Prepared, PublishingFailure>) -> Void) {
        let format = partition.settings.publishingFormat
        let topic = partition.settings.topicName
        let index = partition.settings.index
        guard format == .columns else {
            return done(.success(Prepared(layout: layout(of: partition), rows: format == .raw ? nil : PublishedRows(partition: index))))
        }
        awaitRegistry { failure in
            guard failure == nil, let registry else { return done(.failure(Self.unavailable)) }
            let (fingerprint, parse) = registry.columns(ofTopic: topic, reserved: PublishedRows.reservedNames)
            let layout = fingerprint &+ Self.firstTypedLayout
            context.gateway.runtime.runOnLane(
                work: { _ in
                    Result { try parse() }
                        .map { Prepared(layout: layout, rows: PublishedRows(partition: index, typed: $0)) }
                        .mapError { PublishingFailure(cause: "a schema of its values cannot be parsed: \($0)") }
                }, done: done)
        }
    }

    /// Waits until this node has every schema that was registered before the call.
    func awaitRegistry(done: @escaping (PublishingFailure?) -> Void) {
        guard let registry else { return done(Self.unavailable) }
        _ = context.gateway.runtime.ask { respond in
            registry.catchUp(done: respond)
            return {}
        } done: { (isCurrent: Bool) in
            done(isCurrent ? nil : Self.unavailable)
        }
    }
}

struct PublishingFailure: Error, Sendable {
    var cause: String
}
