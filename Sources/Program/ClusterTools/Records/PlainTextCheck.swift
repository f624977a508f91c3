package import Browsing
package import KafkaClient
import KafkaProtocol

/// Finds out whether a topic's consumers expect Avro, Protobuf or JSON Schema. One record of plain text can stop them all.
package struct PlainTextCheck {
    /// The newest records of this many partitions are examined.
    private static let partitionsMax = 4

    private let client: KafkaClient
    private let registry: SchemaCache?

    package init(_ client: KafkaClient, registry: SchemaCache?) {
        self.client = client
        self.registry = registry
    }

    /// Why plain text does not belong in that part of the topic's records.
    package static func problem(with part: RecordPart, of topic: String) -> String {
        "the \(part.rawValue)s of \(topic) have a schema, so its consumers cannot read plain text"
    }

    /// The parts that have a schema id in the topic's newest records, or a subject in the registry.
    package func partsWithSchema(among parts: [RecordPart], of topic: String) async throws -> [RecordPart] {
        guard !parts.isEmpty else { return [] }
        let records = try await newestRecords(of: client.topic(topic))
        var found: [RecordPart] = []
        for part in parts {
            let seen = records.compactMap { $0.hasSchema(isKey: part == .key) }
            do {
                if seen.contains(true) {
                    found.append(part)
                } else if try await registry?.hasSubject(for: part, of: topic) == true {
                    found.append(part)
                }
            } catch {
                // While the registry is down, the records decide.
                if seen.isEmpty { throw error }
            }
        }
        return found
    }

    /// Empty for a user who may write to the topic, but not read it. Trying anyway would make the node log a denial.
    private func newestRecords(of topic: ClusterView.Topic) async throws -> [BrowsedRecord] {
        guard try await TopicPermissions(of: topic.name, client).allow(.read) else { return [] }
        let places = topic.partitions.map { TopicPartition(topic.name, $0.index) }
        var lookup = AvailableOffsets(client, patience: .zero)
        let starts = try await lookup.offsets(of: .earliest, in: places)
        let ends = try await lookup.offsets(of: .latest, in: places)
        let ranges = places.compactMap { place -> (partition: Int32, offsets: Range<Int64>)? in
            guard let start = starts[place], let end = ends[place], start < end else { return nil }
            return (place.partition, start..<end)
        }
        var search = RecordSearch(topic.name, client)
        search.count = 10
        search.decoder = PageDecoder(topic: topic.name, registry: registry)
        return try await search.page(of: Array(ranges.prefix(Self.partitionsMax))).records
    }
}
