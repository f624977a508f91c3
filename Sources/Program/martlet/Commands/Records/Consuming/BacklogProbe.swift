import KafkaClient

/// Finds out whether the records that a share group has not finished can be read at all. While tiered storage is down, a share fetch
/// returns nothing, just as it does for records that an open transaction or a blocked key holds back.
struct BacklogProbe {
    /// How many ranges of unfinished records are searched for an available one.
    private static let rangesMax: Int32 = 100

    let client: KafkaClient
    let group: String

    /// Fetches the next record of each partition that has a backlog.
    ///
    /// - Returns: why one of them cannot be read; nil if all can.
    func obstacle(in places: [TopicPartition]) async throws -> String? {
        let backlogs = try await ShareGroupAdmin(client, group: group).partitions(places, unfinishedMax: Self.rangesMax)
        return try await withSideClient(of: client) { side in
            for backlog in backlogs where backlog.mayHaveUndelivered {
                do {
                    try await fetchNext(of: backlog, side)
                } catch {
                    return "the backlog of \(backlog.place) cannot be read, as happens while tiered storage is down: \(error)"
                }
            }
            return nil
        }
    }

    private func fetchNext(of backlog: QueuePartition, _ client: KafkaClient) async throws {
        var offset = backlog.unfinished?.first { $0.state == "available" }?.firstOffset ?? backlog.startOffset
        if offset == nil {
            // A group that starts at a time cannot choose its start offset without reading.
            var lookup = AvailableOffsets(client)
            offset = try await lookup.offsets(of: .earliest, in: [backlog.place])[backlog.place]
        }
        // Only a fetch without a wait returns the result of a download.
        let results = try await client.fetch(backlog.topic, from: [backlog.partition: offset ?? 0], wait: .zero, bytesMax: 1)
        guard let result = results[backlog.partition] else { throw KafkaClientError.invalid("the node returned no records") }
        _ = try result.get()
    }
}

extension QueuePartition {
    /// Whether the lag is more than the records that are with a member, wait for a retry, or become dead letters.
    var mayHaveUndelivered: Bool { lag ?? .max > acquired + waiting + archiving }
}
