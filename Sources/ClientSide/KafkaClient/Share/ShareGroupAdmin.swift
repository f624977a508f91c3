import Foundation
package import KafkaMessages
package import KafkaProtocol

/// A share group's progress in one partition. Only Martlet reports more than the start offset and the lag.
package struct QueuePartition: Sendable, Encodable {
    /// Consecutive unfinished records in the same state.
    package struct Unfinished: Sendable, Encodable {
        package var firstOffset: Int64
        package var lastOffset: Int64
        package var state: String
        package var deliveryCount: Int16
        /// The member that holds the lock.
        package var member: String?
        /// When the lock ends or the retry is due, in milliseconds since the epoch.
        package var dueAtMs: Int64?
        /// The offset of the record that blocks the key.
        package var blockedBy: Int64?
    }

    /// By their number in the response.
    private static let states: [Int8: String] = [0: "available", 1: "acquired", 2: "waiting", 3: "archiving", 4: "blocked"]

    package var topic: String
    package var partition: Int32
    /// Nil until the group's first fetch.
    package var startOffset: Int64?
    package var lag: Int64?
    /// The age of the oldest unfinished record.
    package var ageMs: Int64?
    package var acquired: Int64
    /// Records that wait for a retry.
    package var waiting: Int64
    /// Records whose dead letters are not written yet.
    package var archiving: Int64
    package var failed: Int64
    package var deadLetterError: String?
    package var unfinished: [Unfinished]?
    /// Why the partition could not be described.
    package var error: String?

    package var place: TopicPartition { TopicPartition(topic, partition) }

    fileprivate init(_ data: DescribeShareGroupOffsetsResponse.Partition, of topic: String, now: Int64) {
        func known(_ value: Int64) -> Int64? { value >= 0 ? value : nil }
        self.topic = topic
        partition = data.partitionIndex
        acquired = data.acquiredCount
        waiting = data.waitingCount
        archiving = data.archivingCount
        failed = data.failedCount
        startOffset = known(data.startOffset)
        lag = known(data.lag)
        ageMs = data.lag == 0 ? 0 : known(data.oldestTimestamp).map { max(0, now - $0) }
        deadLetterError = data.deadLetterError.isEmpty ? nil : data.deadLetterError
        error = data.errorCode.isNone ? nil : data.errorMessage ?? data.errorCode.message
        guard !data.unfinished.isEmpty else { return }
        unfinished = data.unfinished.map {
            Unfinished(
                firstOffset: $0.firstOffset, lastOffset: $0.lastOffset, state: Self.states[$0.state] ?? "unknown",
                deliveryCount: $0.deliveryCount, member: $0.memberId, dueAtMs: known($0.dueTimestamp), blockedBy: known($0.blockedBy))
        }
    }
}

extension [QueuePartition] {
    /// Nil if no partition's lag is known.
    package var lag: Int64? { contains { $0.lag != nil } ? reduce(0) { $0 + ($1.lag ?? 0) } : nil }
    package var ageMs: Int64? { compactMap(\.ageMs).max() }

    /// Names a partition that could not be described; nil if there is none.
    package var outage: String? {
        first { $0.error != nil }.map { "partition \($0.place) is unavailable (\($0.error ?? "")); `martlet cluster status` shows why" }
    }
}

/// The administrative requests for one share group.
package struct ShareGroupAdmin: Sendable {
    /// What a redrive did with an offset, by its number in the response.
    package enum Redriven: Int8, Sendable {
        case redriven, unfinished, notFailed, expired, stateFull
    }

    private let client: KafkaClient
    private let group: String

    package init(_ client: KafkaClient, group: String) {
        self.client = client
        self.group = group
    }

    /// The group's progress, sorted by partition.
    /// - Parameters:
    ///   - places: nil for all partitions of the group.
    ///   - unfinishedMax: how many ranges of unfinished records to list for each partition, from the offset `from` on. The server may
    ///     list fewer.
    package func partitions(
        _ places: [TopicPartition]? = nil, unfinishedMax: Int32 = 0, from: Int64 = 0
    ) async throws(KafkaClientError) -> [QueuePartition] {
        var asked = DescribeShareGroupOffsetsRequest.Group()
        asked.groupId = group
        asked.includeDelivery = true
        asked.unfinishedFrom = from
        asked.unfinishedMax = unfinishedMax
        asked.topics = places?.byTopic().map { topic, indexes in
            .with {
                $0.topic = topic
                $0.partitions = indexes
            }
        }
        let response = try await send(DescribeShareGroupOffsetsRequest.with { $0.groups = [asked] }) {
            ($0.groups.first?.errorCode ?? .none, $0.groups.first?.errorMessage)
        }
        let now = Int64(Date().timeIntervalSince1970 * 1000)
        let all = response.groups.flatMap(\.topics).flatMap { topic in
            topic.partitions.map { QueuePartition($0, of: topic.topic, now: now) }
        }
        return all.sorted { $0.place < $1.place }
    }

    /// Sets start offsets, and forgets the state of those partitions' records. It creates the group if there is none.
    package func reset(to offsets: [TopicPartition: Int64]) async throws(KafkaClientError) {
        var request = AlterShareGroupOffsetsRequest.with { $0.groupId = group }
        request.topics = offsets.keys.byTopic().map { topic, indexes in
            let partitions = indexes.map { index in
                AlterShareGroupOffsetsRequest.Partition.with {
                    $0.partitionIndex = index
                    $0.startOffset = offsets[TopicPartition(topic, index)] ?? -1
                }
            }
            return .with {
                $0.topic = topic
                $0.partitions = partitions
            }
        }
        let response = try await send(request) { ($0.errorCode, $0.errorMessage) }
        try check(
            response.topics.flatMap { topic in
                topic.partitions.map { ("\(topic.topic)-\($0.partitionIndex)", $0.errorCode, $0.errorMessage) }
            })
    }

    package func deleteOffsets(of topics: [String]) async throws(KafkaClientError) {
        var request = DeleteShareGroupOffsetsRequest.with { $0.groupId = group }
        request.topics = topics.map { name in .with { $0.topic = name } }
        let response = try await send(request) { ($0.errorCode, $0.errorMessage) }
        try check(response.topics.map { ($0.topic, $0.errorCode, $0.errorMessage) })
    }

    /// Makes failed records available to the group again. Only Martlet can do that.
    /// - Parameter topicID: the records are expired if the topic now has another id. Zero matches any id.
    /// - Returns: the outcome for each offset.
    package func redrive(
        _ offsets: [Int64], of place: TopicPartition, topicID: KafkaUUID, isDryRun: Bool, isForced: Bool
    ) async throws(KafkaClientError) -> [Redriven] {
        var request = AlterShareGroupOffsetsRequest.with {
            $0.groupId = group
            $0.redriveDryRun = isDryRun
            $0.redriveForced = isForced
        }
        request.redrives = [
            .with {
                $0.topic = place.topic
                $0.topicId = topicID
                $0.partitionIndex = place.partition
                $0.offsets = offsets
            }
        ]
        let response = try await send(request) { response in
            // Other servers ignore the redrive, and take the request for a reset of no partitions.
            guard let code = response.redrives.first?.errorCode else {
                return (response.errorCode == .nonEmptyGroup ? .none : response.errorCode, response.errorMessage)
            }
            return ([.unknownTopicOrPartition, .groupIdNotFound].contains(code) ? .none : code, "partition \(place): \(code.message)")
        }
        guard let result = response.redrives.first else { throw .invalid("this server cannot redrive records: only Martlet can") }
        // The topic, or the group's state in it, was deleted.
        guard result.errorCode.isNone else { return offsets.map { _ in .expired } }
        let outcomes = result.outcomes.compactMap(Redriven.init)
        guard outcomes.count == offsets.count else {
            throw .invalid("the redrive of \(place) has an unknown outcome: upgrade this program")
        }
        return outcomes
    }

    private func send<Request: RequestMessage>(
        _ request: Request, status: @Sendable (Request.Response) -> (ErrorCode, String?)
    ) async throws(KafkaClientError) -> Request.Response {
        try await client.retrying { @Sendable () async throws(KafkaClientError) in
            let response = try await client.send(request, to: .coordinator(group))
            let (code, message) = status(response)
            try KafkaClient.check(code, "share group \(group)", message)
            return response
        }
    }

    private func check(_ results: [(name: String, code: ErrorCode, message: String?)]) throws(KafkaClientError) {
        guard let failed = results.first(where: { !$0.code.isNone }) else { return }
        let done = results.count { $0.code.isNone }
        let detail = (failed.message ?? failed.code.message) + (done == 0 ? "" : " Already changed: \(done) of \(results.count)")
        throw .refused(failed.code, about: "\(failed.name) in share group \(group)", detail: detail)
    }
}

/// The settings of a group of any type. The group need not exist.
package struct GroupConfigAdmin: Sendable {
    /// The source of a value that was set for the group itself.
    package static let ownSource: Int8 = 8

    private let client: KafkaClient
    private let group: String

    package init(_ client: KafkaClient, group: String) {
        self.client = client
        self.group = group
    }

    /// Sorted by name, defaults included. The controller has the newest values.
    package func all() async throws(KafkaClientError) -> [DescribeConfigsResponse.DescribeConfigsResourceResult] {
        try await client.configs(ConfigResource.group, group, about: "the settings of group \(group)", at: .controller)
    }

    /// The group's `share.isolation.level`; nil if the user may not know.
    package func isolationLevel() async throws(KafkaClientError) -> String? {
        do throws(KafkaClientError) {
            let all = try await client.configs(
                ConfigResource.group, group, about: "the settings of group \(group)", at: .coordinator(group))
            return all.first { $0.name == "share.isolation.level" }?.value
        } catch {
            guard error.code == .groupAuthorizationFailed else { throw error }
            return nil
        }
    }

    /// Whether a setting of share groups is set for the group. False if the server has no share groups, or the user may not know.
    package func hasShareSettings() async throws(KafkaClientError) -> Bool {
        guard try await client.version(of: ShareGroupDescribeRequest.self, at: .coordinator(group)) != nil else { return false }
        do throws(KafkaClientError) {
            // The coordinator can respond while the cluster has no controller.
            let all = try await client.configs(
                ConfigResource.group, group, about: "the settings of group \(group)", at: .coordinator(group))
            let own = all.filter { $0.configSource == Self.ownSource }
            return own.contains { $0.name.hasPrefix("share.") || $0.name.hasPrefix("errors.deadletterqueue.") }
        } catch {
            guard error.code == .groupAuthorizationFailed else { throw error }
            return false
        }
    }

    package func alter(_ changes: [ConfigChange]) async throws(KafkaClientError) {
        try await client.alterConfigs(ConfigResource.group, group, about: "group \(group)", changes)
    }
}
