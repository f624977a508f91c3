import Environment
import NIOCore
import SwiftProtobuf

/// Where a partition is published to.
struct PublishTarget: Sendable {
    var topic: MQTopic
    var partition: MQPartition
    var leader: ServerAddress

    /// The filer directory of the partition's log files.
    var directory: String {
        let range = [partition.rangeStart, partition.rangeStop].map { number in
            let digits = String(number)
            return String(repeating: "0", count: max(0, 4 - digits.count)) + digits
        }.joined(separator: "-")
        return "\(topic.directory)/v\(RecordTimes.name(partition.unixTimeNs))/\(range)"
    }

    /// Fetches past the partition's end, to learn what its leader knows of it.
    func fetchNothing(through hub: PublisherHub) -> EventLoopFuture<MQFetchResponse> {
        var request = MQFetchRequest()
        request.topic = topic
        request.partition = partition
        request.startOffset = Int64.max / 2
        return hub.connection(to: leader).ask("FetchMessage", request)
    }
}

extension MQTopic {
    init(of partition: PublishedPartition) {
        self.init()
        namespace = partition.namespace
        name = partition.topic
    }

    var directory: String { "/topics/\(namespace)/\(name)" }
}

/// Looks up a partition's ``PublishTarget``, and creates the topic if it is missing. It also adds partitions and columns.
struct TopicSearch {
    let partition: PublishedPartition
    let hub: PublisherHub
    /// Whether the caller still needs the result.
    let isWanted: () -> Bool

    func run() -> EventLoopFuture<PublishTarget> { lookUp(until: loop.now + patience.searching) }

    /// Whether the topic was deleted or recreated after a search had found this target. A broker does not end the streams of such a topic.
    func isGone(_ target: PublishTarget) -> EventLoopFuture<Bool> {
        let own = NIOLoopBound(self, eventLoop: loop)
        return requestCurrentAssignments(hub.connection(to: target.leader))
            .map { !$0.assignments.contains { $0.partition == target.partition } }
            .flatMapError { _ in own.value.checkExistence().map { !$0 } }
    }

    private var loop: any EventLoop { hub.loop }
    private var patience: PublisherTimeouts { hub.patience }
    private var topic: MQTopic { MQTopic(of: partition) }
    private var name: String { "\(partition.namespace).\(partition.topic)" }

    private func lookUp(until end: NIODeadline) -> EventLoopFuture<PublishTarget> {
        let own = NIOLoopBound(self, eventLoop: loop)
        // Each attempt gets a connection, because idle ones are closed.
        return hub.brokers.anyConnection().flatMap { broker in
            own.value.isReady(broker.value, until: end).flatMap { (isReady: Bool) -> EventLoopFuture<MQAssignments?> in
                guard isReady else { return own.value.loop.makeSucceededFuture(nil) }
                return own.value.requestAssignments(broker.value).map { (answer: MQAssignments) -> MQAssignments? in answer }
                    // The broker may have lost its filer or the other brokers, so the next attempt prefers another.
                    .always { if case .failure = $0 { own.value.hub.brokers.avoid(broker.value.address) } }
                    .flatMapError { own.value.find(after: $0, from: broker.value, until: end) }
            }
        }.flatMapThrowing { (answer: MQAssignments?) -> PublishTarget? in
            guard let answer else { return nil }
            return try own.value.place(answer, until: end)
        }.flatMap { (place: PublishTarget?) -> EventLoopFuture<PublishTarget?> in
            guard let place else { return own.value.loop.makeSucceededFuture(nil) }
            return AddedPartitions.isKnownToLeader(place, own.value.hub).map { $0 ? place : nil }
        }.flatMap { (place: PublishTarget?) -> EventLoopFuture<PublishTarget> in
            let search = own.value
            if let place { return search.loop.makeSucceededFuture(place) }
            do throws(CallFailure) {
                guard search.isWanted() else { throw CallFailure("the stream was closed") }
                guard search.loop.now < end else { throw CallFailure("SeaweedMQ has no broker for \(search.name)") }
            } catch { return search.loop.makeFailedFuture(error) }
            return search.loop.flatScheduleTask(in: search.patience.again) { own.value.lookUp(until: end) }.futureResult
        }
    }

    /// A broker (4.18, 4.44) crashes if it gets a request about a topic before it has found a filer. `FindBrokerLeader` only fails then.
    private func isReady(_ broker: BrokerConnection, until end: NIODeadline) -> EventLoopFuture<Bool> {
        let own = NIOLoopBound(self, eventLoop: loop)
        let broker = NIOLoopBound(broker, eventLoop: loop)
        return hub.brokerChecks.result(for: broker.value.address) {
            broker.value.ask("FindBrokerLeader", Google_Protobuf_Empty()).map { (_: Google_Protobuf_Empty) in true }
        }.flatMapErrorThrowing { error in
            own.value.hub.brokers.avoid(broker.value.address)
            if own.value.loop.now < end { return false }
            throw broker.value.failure(CallFailure("it has not found a filer and the other brokers: \(error)"))
        }
    }

    /// Partition 0 first changes the topic, if it has to.
    private func requestAssignments(_ broker: BrokerConnection) -> EventLoopFuture<MQAssignments> {
        let own = NIOLoopBound(self, eventLoop: loop)
        let broker = NIOLoopBound(broker, eventLoop: loop)
        return requestCurrentAssignments(broker.value).flatMap { found in
            let search = own.value
            guard search.mustChange(found) else { return search.loop.makeSucceededFuture(found) }
            guard search.extends(found) else { return search.make(broker.value) }
            return AddedPartitions.extend(search.topic, to: Int(search.partition.partitionCount), search.hub).map { found }
        }
    }

    /// A broker caches a deleted topic for 30 s, so the filer must confirm that the topic exists.
    private func requestCurrentAssignments(_ broker: BrokerConnection) -> EventLoopFuture<MQAssignments> {
        let own = NIOLoopBound(self, eventLoop: loop)
        return hub.lookups.result(for: topic.directory) {
            var request = MQLookupRequest()
            request.topic = topic
            return broker.ask("LookupTopicBrokers", request).flatMap { (answer: MQAssignments) -> EventLoopFuture<MQAssignments> in
                own.value.checkExistence().flatMapThrowing { exists in
                    guard exists else { throw CallFailure("it knows the topic \(own.value.name), but the filer has no such topic") }
                    return answer.inOrder
                }
            }
        }
    }

    private func checkExistence() -> EventLoopFuture<Bool> {
        hub.topicChecks.result(for: topic.directory) { hub.filer.has("\(topic.directory)/topic.conf") }
    }

    /// Whether the missing partitions are appended. The Kafka gateway could not read the topic then, so the topics of its namespace get a
    /// new generation of empty partitions instead, and their records are published again.
    private func extends(_ found: MQAssignments) -> Bool {
        found.assignments.count < Int(partition.partitionCount) && partition.namespace != PublishedCommit.namespace && mustChange(found)
    }

    /// Partitions are added only to the generation that this topic has been published to. Another one has someone else's records.
    private func mustChange(_ found: MQAssignments) -> Bool {
        guard partition.partition == 0, let first = found.assignments.first else { return false }
        let count = found.assignments.count
        let isKnown = first.partition.unixTimeNs == partition.generation
        guard count == Int(partition.partitionCount) else { return count < Int(partition.partitionCount) && isKnown }
        // With the same partition count, only the columns change.
        return partition.columns != nil && (partition.hasNewColumns || !isKnown)
    }

    /// A broker returns the same error for a missing topic and for an unreachable filer. Creating a topic that exists would orphan its
    /// data, so check with the filer first.
    /// - Returns: nil if the lookup should be retried.
    private func find(
        after error: any Error, from broker: BrokerConnection, until end: NIODeadline
    ) -> EventLoopFuture<MQAssignments?> {
        let own = NIOLoopBound(self, eventLoop: loop)
        let broker = NIOLoopBound(broker, eventLoop: loop)
        return checkExistence().flatMap { exists in
            let search = own.value
            // Only the publisher of partition 0 creates the topic. Concurrent creations would produce two generations of partitions.
            let response = !exists && search.partition.partition == 0 ? search.make(broker.value) : search.loop.makeFailedFuture(error)
            return response.map { $0 }.flatMapErrorThrowing { error in
                if own.value.loop.now < end { return nil }
                throw exists || own.value.partition.partition == 0
                    ? broker.value.failure(error)
                    : CallFailure("SeaweedMQ has no topic \(own.value.name) yet: the node that publishes partition 0 creates it")
            }
        }
    }

    private func make(_ broker: BrokerConnection) -> EventLoopFuture<MQAssignments> {
        var request = MQConfigureRequest()
        request.topic = topic
        request.partitionCount = partition.partitionCount
        // The raw record value. Without this column, SeaweedMQ parses values as its own messages when it writes Parquet files, and fails.
        let raw = PublishedColumn("_value", .bytes)
        request.columns.columns = (partition.columns ?? [raw]).map(MQColumns.Column.init)
        return broker.ask("ConfigureTopic", request).map { (answer: MQAssignments) in answer.inOrder }
    }

    /// - Returns: nil if no broker has the partition yet.
    private func place(_ response: MQAssignments, until end: NIODeadline) throws(CallFailure) -> PublishTarget? {
        let all = response.assignments
        guard all.count == Int(partition.partitionCount), all.indices.contains(Int(partition.partition)) else {
            if extends(response) { return nil }
            // The publisher of partition 0 may be about to add the missing partitions.
            if partition.partition != 0, all.count < Int(partition.partitionCount), loop.now < end { return nil }
            throw CallFailure(
                "SeaweedMQ's topic \(name) has \(all.count) partitions, not \(partition.partitionCount):"
                    + " delete it there (weed shell: fs.rm -r \(topic.directory)), or set another seaweedmq.topic")
        }
        let found = all[Int(partition.partition)]
        return ServerAddress(found.leaderBroker).map { PublishTarget(topic: topic, partition: found.partition, leader: $0) }
    }
}

extension MQColumns.Column {
    fileprivate init(_ column: PublishedColumn) {
        self.init()
        name = column.name
        kind.scalar =
            switch column.kind {
            case .boolean: 0
            case .long: 3
            case .double: 5
            case .bytes: 6
            case .string: 7
            }
    }
}

extension MQAssignments {
    /// Sorted by range, so that an assignment's index is its Kafka partition.
    fileprivate var inOrder: MQAssignments {
        var sorted = self
        sorted.assignments.sort { $0.partition.rangeStart < $1.partition.rangeStart }
        return sorted
    }
}
