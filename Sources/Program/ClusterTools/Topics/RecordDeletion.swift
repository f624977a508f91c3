import ClusterMetadata
package import KafkaClient
import KafkaMessages
import KafkaProtocol

/// Deletes the oldest records of partitions by advancing their log start offsets (KIP-107). Planning changes nothing.
package struct RecordDeletion: Sendable {
    /// Which records are deleted.
    package enum Bound: Equatable, Sendable {
        /// Those before this offset.
        case offset(Int64)
        /// Those before the first record of this time or later, in milliseconds since the epoch.
        case time(Int64)
        /// Those that exist when the deletion is planned.
        case all
    }

    package struct Partition: Codable, Sendable {
        package var topic: String
        package var partition: Int32
        /// The log start offset and the log end offset when the deletion was planned.
        package var start: Int64
        package var end: Int64
        /// The first offset to keep. It equals `start` if there is nothing to delete.
        package var before: Int64
        /// The log start offset that the leader reported after the deletion; nil until then.
        package var newStart: Int64?
        /// Why the deletion failed.
        package var error: String?

        package var place: TopicPartition { TopicPartition(topic, partition) }
    }

    /// Sorted by topic and partition.
    package private(set) var partitions: [Partition] = []
    /// The partitions that the plan leaves out, because they are unavailable.
    package private(set) var outage: PartitionOutage?
    /// The error of the first of ``failures``.
    package private(set) var firstError: KafkaClientError?

    /// The partitions in which ``apply(_:)`` failed.
    package var failures: [Partition] { partitions.filter { $0.error != nil } }

    /// - Throws: if a partition does not exist, a topic is protected or only compacted, or an offset is past the end of a partition.
    package init(of places: [TopicPartition], before bound: Bound, _ client: KafkaClient) async throws(KafkaClientError) {
        let places = Set(places).sorted()
        var lookup = AvailableOffsets(client, patience: client.options.retryTimeout)
        let starts = try await lookup.offsets(of: .earliest, in: places)
        // Look up the ends before the time, so that a record which arrives in between is never deleted.
        let ends = try await lookup.offsets(of: .latest, in: places)
        var times: [TopicPartition: Int64] = [:]
        if case .time(let time) = bound { times = try await lookup.offsets(of: .timestamp(max(time, 0)), in: places) }
        outage = PartitionOutage(of: lookup)
        for place in places where lookup.unavailable[place] == nil {
            guard let start = starts[place], let end = ends[place] else { throw .invalid("partition \(place) does not exist") }
            if case .time = bound, times[place] == nil {
                throw .invalid("partition \(place) did not return an offset for that time: nothing was deleted")
            }
            var before = end
            if let found = times[place], found >= 0 { before = min(found, end) }
            if case .offset(let offset) = bound { before = offset }
            guard before <= end else {
                throw .invalid("offset \(before) is past the end of partition \(place), which is \(end): nothing was deleted")
            }
            partitions.append(Partition(topic: place.topic, partition: place.partition, start: start, end: end, before: max(before, start)))
        }
        for topic in Set(places.map(\.topic)).sorted() { try await Self.requireDeletePolicy(topic, client) }
    }

    /// Continues with the ``partitions`` of an earlier plan, so that exactly the records of a preview are deleted.
    package init(planned: [Partition]) {
        partitions = planned.sorted { $0.place < $1.place }.map {
            Partition(topic: $0.topic, partition: $0.partition, start: $0.start, end: $0.end, before: $0.before)
        }
    }

    /// - Returns: the topic's settings; none if the user may not read them.
    @discardableResult
    package static func requireUnprotected(_ topic: String, _ client: KafkaClient) async throws(KafkaClientError) -> [String: String] {
        var configs: [String: String] = [:]
        do throws(KafkaClientError) {
            for config in try await client.topicConfigs(topic) { configs[config.name] = config.value }
        } catch {
            // Deleting needs no permission to read the settings, and the leader checks the policy too.
            guard error.code == .topicAuthorizationFailed else { throw error }
        }
        // The response to DeleteRecords has no field for a message.
        if configs[TopicConfigs.deletionProtectionEnable.name] == "true" { throw .invalid(DeletionProtection.refusal(for: topic)) }
        return configs
    }

    private static func requireDeletePolicy(_ topic: String, _ client: KafkaClient) async throws(KafkaClientError) {
        let configs = try await requireUnprotected(topic, client)
        guard let policy = configs[TopicConfigs.cleanupPolicy.name], policy.contains("compact"), !policy.contains("delete") else { return }
        if topic == OffsetsTopic.name { throw .invalid("topic \(topic) is read-only: delete groups or their offsets instead") }
        throw .invalid(
            "topic \(topic) is only compacted, so its records cannot be deleted by offset: produce tombstones, or set "
                + "cleanup.policy=compact,delete, which also applies retention")
    }

    /// Deletes the planned records. Afterwards each partition has either `newStart` or `error`; one that fails does not stop the others.
    package mutating func apply(_ client: KafkaClient) async {
        var open: [TopicPartition: Int64] = [:]
        for row in partitions where row.before > row.start { open[row.place] = row.before }
        var results: [TopicPartition: Result<Int64, KafkaClientError>] = [:]
        var lastError: KafkaClientError?
        do throws(KafkaClientError) {
            // Repeating a deletion is harmless, because the offsets are fixed.
            try await client.retrying { () async throws(KafkaClientError) in
                var retriable: KafkaClientError?
                for (place, result) in try await Self.attempt(open, client).sorted(by: { $0.key < $1.key }) {
                    results[place] = result
                    if case .failure(let error) = result, error.isRetriable { retriable = retriable ?? error } else { open[place] = nil }
                }
                if let retriable { throw retriable }
            }
        } catch {
            lastError = error
        }
        for (index, row) in partitions.enumerated() {
            let unsent: Result<Int64, KafkaClientError> = .failure(lastError ?? .invalid("the leader did not report a result"))
            switch row.before > row.start ? results[row.place] ?? unsent : .success(row.start) {
            case .success(let start): partitions[index].newStart = start
            case .failure(let error):
                firstError = firstError ?? error
                partitions[index].error = "\(error)" + (error.isRetriable ? "; the records may be deleted anyway" : "")
            }
        }
    }

    /// Sends one request to each leader.
    private static func attempt(
        _ offsets: [TopicPartition: Int64], _ client: KafkaClient
    ) async throws(KafkaClientError) -> [TopicPartition: Result<Int64, KafkaClientError>] {
        if offsets.isEmpty { return [:] }
        var results: [TopicPartition: Result<Int64, KafkaClientError>] = [:]
        for place in offsets.keys { results[place] = .failure(.refused(.leaderNotAvailable, about: "partition \(place)", detail: nil)) }
        var requests: [Int32: DeleteRecordsRequest] = [:]
        for topic in try await client.cluster(topics: Set(offsets.keys.map(\.topic)).sorted()).topics {
            for (leader, led) in Dictionary(grouping: topic.partitions, by: \.leader) where leader >= 0 {
                var asked = DeleteRecordsRequest.DeleteRecordsTopic()
                asked.name = topic.name
                for partition in led {
                    guard let offset = offsets[TopicPartition(topic.name, partition.index)] else { continue }
                    asked.partitions.append(
                        .with {
                            $0.partitionIndex = partition.index
                            $0.offset = offset
                        })
                }
                if !asked.partitions.isEmpty { requests[leader, default: DeleteRecordsRequest()].topics.append(asked) }
            }
        }
        for (leader, var request) in requests.sorted(by: { $0.key < $1.key }) {
            request.timeoutMs = Int32(clamping: Int64(client.options.requestTimeout / .milliseconds(1)))
            do throws(KafkaClientError) {
                for topic in try await client.send(request, to: .node(leader)).topics {
                    for partition in topic.partitions {
                        let place = TopicPartition(topic.name, partition.partitionIndex)
                        let code = partition.errorCode
                        results[place] =
                            code.isNone
                            ? .success(partition.lowWatermark) : .failure(.refused(code, about: "partition \(place)", detail: nil))
                    }
                }
            } catch {
                for topic in request.topics {
                    for partition in topic.partitions { results[TopicPartition(topic.name, partition.partitionIndex)] = .failure(error) }
                }
            }
        }
        return results
    }
}
