import Browsing
import ClusterTools
import KafkaClient
import KafkaProtocol

/// Keeps typed text out of a topic whose consumers expect Avro, Protobuf or JSON Schema. One such record can stop them all.
struct PlainTextCheck {
    /// The newest records of this many partitions are examined.
    private static let partitionsMax = 4
    private static let advice = "Use a producer with a serializer, or choose to write plain text anyway"

    let topic: ClusterView.Topic
    let client: KafkaClient
    let registry: SchemaCache?

    func run(hasKey: Bool, hasValue: Bool) async throws {
        let part: String?
        do {
            part = try await partWithSchema(hasKey: hasKey, hasValue: hasValue)
        } catch {
            throw ConsoleProblem(.unavailable, "nothing was written: \(topic.name) may have a schema (\(error)). \(Self.advice)")
        }
        guard let part else { return }
        throw ConsoleProblem(
            .badRequest,
            "nothing was written: the \(part) of \(topic.name) have a schema, so its consumers cannot read plain text. \(Self.advice)")
    }

    /// The records decide. If there are none, the registry does.
    private func partWithSchema(hasKey: Bool, hasValue: Bool) async throws -> String? {
        let records = try await newestRecords()
        for isKey in [false, true] where isKey ? hasKey : hasValue {
            let seen = records.compactMap { $0.hasSchema(isKey: isKey) }
            let hasSchema = seen.isEmpty ? try await registry?.hasSchema(for: topic, isKey: isKey) : seen.contains(true)
            if hasSchema == true { return isKey ? "keys" : "values" }
        }
        return nil
    }

    /// Empty for a user who may write to the topic, but not read it.
    private func newestRecords() async throws -> [BrowsedRecord] {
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
        do {
            return try await search.page(of: Array(ranges.prefix(Self.partitionsMax))).records
        } catch let error as KafkaClientError where error.code == .topicAuthorizationFailed {
            return []
        }
    }
}
