import Environment
import NIOCore

/// Where a partition is published to.
struct PublishTarget: Sendable {
    var topic: MQTopic
    var partition: MQPartition
    var leader: ServerAddress

    /// Where the filer has its log files.
    var directory: String {
        let range = [partition.rangeStart, partition.rangeStop].map { number in
            let digits = String(number)
            return String(repeating: "0", count: max(0, 4 - digits.count)) + digits
        }.joined(separator: "-")
        return "\(topic.directory)/v\(RecordTimes.name(partition.unixTimeNs))/\(range)"
    }
}

extension MQTopic {
    init(of partition: PublishedPartition) {
        self.init()
        (namespace, name) = (partition.namespace, partition.topic)
    }

    var directory: String { "/topics/\(namespace)/\(name)" }
}

/// Finds a partition's place, and makes the topic if it is missing.
struct TopicSearch {
    let partition: PublishedPartition
    /// The connection to ask: one that nobody needs for a while is closed.
    let connection: () -> BrokerConnection
    let filer: FilerClient
    let loop: any EventLoop
    let patience: Patience
    /// Whether anybody still waits for it.
    let isWanted: () -> Bool

    func run() -> EventLoopFuture<PublishTarget> { lookUp(until: loop.now + patience.searching) }

    private var topic: MQTopic { MQTopic(of: partition) }
    private var name: String { "\(partition.namespace).\(partition.topic)" }

    private func lookUp(until end: NIODeadline) -> EventLoopFuture<PublishTarget> {
        let own = NIOLoopBound(self, eventLoop: loop)
        let broker = NIOLoopBound(connection(), eventLoop: loop)
        return broker.value.settled.flatMapErrorThrowing { throw broker.value.failure($0) }.flatMap {
            var question = MQLookupRequest()
            question.topic = own.value.topic
            return broker.value.ask("LookupTopicBrokers", question).map { (answer: MQAssignments) -> MQAssignments? in answer }
                .flatMapError { own.value.find(after: $0, from: broker.value, until: end) }
        }.flatMap { answer in
            let search = own.value
            do throws(CallFailure) {
                if let answer, let place = try search.place(answer) { return search.loop.makeSucceededFuture(place) }
                guard search.isWanted() else { throw CallFailure("the stream was closed") }
                guard search.loop.now < end else { throw CallFailure("SeaweedMQ has no broker for \(search.name)") }
            } catch { return search.loop.makeFailedFuture(error) }
            return search.loop.flatScheduleTask(in: search.patience.again) { own.value.lookUp(until: end) }.futureResult
        }
    }

    /// A broker's error looks the same for a topic that is missing and for a filer that it could not ask. To make a topic that exists would
    /// orphan what it has: so the filer is asked.
    /// - Returns: nil: the broker is to be asked again.
    private func find(
        after error: any Error, from broker: BrokerConnection, until end: NIODeadline
    ) -> EventLoopFuture<MQAssignments?> {
        let own = NIOLoopBound(self, eventLoop: loop)
        let broker = NIOLoopBound(broker, eventLoop: loop)
        return filer.has("\(topic.directory)/topic.conf").flatMap { exists in
            let search = own.value
            // Two nodes that make a topic at the same time would make two generations of partitions: so only one does.
            let answer = !exists && search.partition.partition == 0 ? search.make(broker.value) : search.loop.makeFailedFuture(error)
            return answer.map { $0 }.flatMapErrorThrowing { error in
                if own.value.loop.now < end { return nil }
                throw exists || own.value.partition.partition == 0
                    ? broker.value.failure(error)
                    : CallFailure("SeaweedMQ has no topic \(own.value.name) yet: the node that publishes partition 0 creates it")
            }
        }
    }

    private func make(_ broker: BrokerConnection) -> EventLoopFuture<MQAssignments> {
        var question = MQConfigureRequest()
        question.topic = topic
        question.partitionCount = partition.partitionCount
        // A record's value as it is. Without this column SeaweedMQ takes values for messages of its own when it makes parquet files, and fails.
        var value = MQColumns.Column()
        (value.name, value.kind.scalar) = ("_value", 6)
        question.columns.columns = [value]
        return broker.ask("ConfigureTopic", question)
    }

    /// - Returns: nil if no broker has the partition yet.
    private func place(_ answer: MQAssignments) throws(CallFailure) -> PublishTarget? {
        let all = answer.assignments.sorted { $0.partition.rangeStart < $1.partition.rangeStart }
        guard all.count == Int(partition.partitionCount), all.indices.contains(Int(partition.partition)) else {
            // SeaweedMQ cannot add partitions: it would begin anew, with empty ones.
            throw CallFailure(
                "SeaweedMQ's topic \(name) has \(all.count) partitions, not \(partition.partitionCount), and cannot get more:"
                    + " delete it there (weed shell: fs.rm -r \(topic.directory)), or publish to another namespace")
        }
        let found = all[Int(partition.partition)]
        return ServerAddress(found.leaderBroker).map { PublishTarget(topic: topic, partition: found.partition, leader: $0) }
    }
}
