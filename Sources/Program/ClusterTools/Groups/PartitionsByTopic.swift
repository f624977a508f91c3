package import KafkaClient

/// Partitions as the commands print them: `orders:0,1 payments:3` in text, and an object of arrays in JSON.
package struct PartitionsByTopic: Encodable, Equatable, CustomStringConvertible {
    private let partitions: [String: [Int32]]

    package init(_ places: [TopicPartition]) {
        partitions = Dictionary(grouping: places, by: \.topic).mapValues { $0.map(\.partition).sorted() }
    }

    package var isEmpty: Bool { partitions.isEmpty }

    package var description: String {
        guard !isEmpty else { return "(no partitions)" }
        let topics = partitions.sorted { $0.key < $1.key }.map { "\($0.key):\($0.value.map(String.init).joined(separator: ","))" }
        return topics.joined(separator: " ")
    }

    package func encode(to encoder: any Encoder) throws { try partitions.encode(to: encoder) }
}
