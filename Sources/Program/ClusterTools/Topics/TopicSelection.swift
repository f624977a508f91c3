package import KafkaClient

/// `TOPIC`, or `TOPIC:PARTITION,PARTITION,...` as Kafka's tools write it.
package struct TopicSelection: Hashable {
    package var topic: String
    /// Nil for all partitions.
    package var partitions: [Int32]?

    package init?(argument: String) {
        let parts = argument.split(separator: ":", maxSplits: 1, omittingEmptySubsequences: false)
        guard !parts[0].isEmpty else { return nil }
        topic = String(parts[0])
        guard parts.count == 2 else { return }
        let numbers = parts[1].split(separator: ",", omittingEmptySubsequences: false)
        let read = numbers.compactMap { Int32($0) }.filter { $0 >= 0 }
        guard read.count == numbers.count else { return nil }
        partitions = read
    }

    /// The selected partitions, sorted.
    ///
    /// - Throws: if there is no such topic or partition.
    package func places(_ client: KafkaClient) async throws(KafkaClientError) -> [TopicPartition] {
        let all = try await TopicLookup.existing(topic, client).partitions.map(\.index)
        if let missing = partitions?.first(where: { !all.contains($0) }) {
            throw .invalid("partition \(missing) of \(topic): the topic has \(all.count) partitions")
        }
        return (partitions ?? all).sorted().map { TopicPartition(topic, $0) }
    }
}
