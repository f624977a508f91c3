import ClusterMetadata
import Environment
package import KafkaClient
import KafkaMessages
import KafkaProtocol

/// Reads and resets the offsets from which a topic's partitions are published to SeaweedMQ.
package struct PublishedPositions {
    package enum Target {
        case earliest, latest
        case offset(Int64)
        /// Keeps the position. Like every reset, it clears the count of skipped records.
        case current
    }

    package struct Partition: Encodable, Sendable {
        package var partition: Int32
        package var start: Int64
        /// The last stable offset.
        package var end: Int64
        /// The first offset that SeaweedMQ is not known to have stored.
        package var position: Int64
        /// The number of offsets that were deleted before they were published.
        package var skipped: Int64
        /// nil without a reset.
        package var newPosition: Int64?
    }

    private typealias Report = DescribeLogDirsResponse.DescribeLogDirsPartition

    /// The partitions in one value of the setting, whose size is limited.
    private static let partitionsPerReset = 500

    package let topic: String
    /// `NAMESPACE/NAME`
    package let destination: String
    package private(set) var partitions: [Partition]
    private let lastResetID: Int64

    package init(of selection: TopicSelection, _ client: KafkaClient) async throws(KafkaClientError) {
        let places = try await selection.places(client)
        let setting = TopicConfigs.seaweedmqTopic.name
        let configs = try await client.topicConfigs(selection.topic)
        guard let destination = configs.first(where: { $0.name == setting })?.value, !destination.isEmpty else {
            throw .invalid("topic \(selection.topic) is not published: it has no \(setting)")
        }
        let reports = try await Self.reports(of: places.map(\.partition), in: selection.topic, client)
        let starts = try await client.offsets(of: .earliest, in: places)
        let ends = try await client.offsets(of: .latest, in: places, committedOnly: true)
        topic = selection.topic
        self.destination = destination
        lastResetID = reports.map(\.publishingResetId).max() ?? 0
        partitions = reports.map { report in
            let place = TopicPartition(selection.topic, report.partitionIndex)
            let position = report.publishedOffset
            return Partition(
                partition: report.partitionIndex, start: starts[place] ?? position, end: ends[place] ?? position, position: position,
                skipped: report.skippedOffsets)
        }
    }

    /// Sets the new position of each partition.
    package mutating func plan(_ target: Target) throws(KafkaClientError) {
        for (index, row) in partitions.enumerated() {
            switch target {
            case .earliest: partitions[index].newPosition = row.start
            case .latest: partitions[index].newPosition = row.end
            case .current: partitions[index].newPosition = row.position
            case .offset(let offset):
                guard offset >= row.start, offset <= row.end else {
                    throw .invalid("offset \(offset) is outside partition \(topic)-\(row.partition): expected \(row.start) to \(row.end)")
                }
                partitions[index].newPosition = offset
            }
        }
    }

    /// Passes the new positions to the leaders in a topic setting, waits until they have logged them, and removes the setting.
    /// - Parameter now: milliseconds since 1970. The id must also exceed that of an interrupted reset, which may not be logged yet.
    package func apply(_ client: KafkaClient, now: Int64) async throws(KafkaClientError) {
        let setting = TopicConfigs.seaweedmqReset.name
        let id = max(now, lastResetID + 1)
        for first in stride(from: 0, to: partitions.count, by: Self.partitionsPerReset) {
            let rows = partitions.dropFirst(first).prefix(Self.partitionsPerReset)
            var reset = PublishingReset(id: id, offsets: [:])
            for row in rows { reset.offsets[row.partition] = row.newPosition }
            try await client.alterTopicConfigs(topic, [ConfigChange(key: setting, value: "\(reset)")])
            _ = try await Self.reports(of: rows.map(\.partition), in: topic, afterReset: id, client)
        }
        try await client.alterTopicConfigs(topic, [ConfigChange(key: setting, value: nil)])
    }

    /// Waits until the leader of each partition reports its position.
    private static func reports(
        of indices: [Int32], in topic: String, afterReset id: Int64 = 0, _ client: KafkaClient
    ) async throws(KafkaClientError) -> [Report] {
        let request = DescribeLogDirsRequest.with { request in
            request.includePublishing = true
            request.topics = [
                .with {
                    $0.topic = topic
                    $0.partitions = indices
                }
            ]
        }
        let wanted = Set(indices)
        return try await client.retrying { () async throws(KafkaClientError) -> [Report] in
            let partitions = try await client.cluster(topics: [topic]).topics.flatMap(\.partitions)
            var found: [Int32: Report] = [:]
            for leader in Set(partitions.filter { wanted.contains($0.index) }.map(\.leader)).sorted() where leader >= 0 {
                let response = try await client.send(request, to: .node(leader))
                try response.errorCode.require("the log directories of node \(leader)", nil)
                for report in response.results.flatMap(\.topics).flatMap(\.partitions)
                where report.publishedOffset >= 0 && report.publishingResetId >= id {
                    found[report.partitionIndex] = report
                }
            }
            if let missing = indices.first(where: { found[$0] == nil }) {
                let detail =
                    id == 0
                    ? "no leader reports its position"
                    : "no leader has applied the reset yet; run the command again"
                throw .refused(.leaderNotAvailable, about: "partition \(topic)-\(missing)", detail: detail)
            }
            return indices.compactMap { found[$0] }
        }
    }
}
