import ArgumentParser
import ClusterTools
import Glibc
import KafkaClient
import NodeServer
import Synchronization

/// Reads as a member of a consumer group. It commits records only after they are printed, so each is printed at least once.
final class GroupReader: Sendable {
    private let client: KafkaClient
    private let group: String
    private let options: ConsumerOptions
    private let isInterrupted = Atomic(false)

    init(_ client: KafkaClient, group: String, options: ConsumerOptions) {
        var options = options
        // If the process is killed, the next run waits for the session to expire.
        options.sessionTimeout = .seconds(10)
        self.client = client
        self.group = group
        self.options = options
    }

    /// - Parameters:
    ///   - ends: where to stop; nil to read on. The reader does not wait for a partition that is missing here.
    ///   - watch: finds new topics.
    /// - Returns: the partitions that became unavailable before their end, and did not come back in time.
    func read(
        _ places: [TopicPartition], to ends: [TopicPartition: Int64]?, following watch: NewPartitionWatch?, into printer: RecordPrinter
    ) async throws -> [TopicPartition] {
        // A closed pipe must not end the process before it has left the group.
        signal(SIGPIPE, SIG_IGN)
        let signals = Task {
            await Signals.termination()
            if !Task.isCancelled { isInterrupted.store(true, ordering: .relaxed) }
        }
        defer { signals.cancel() }
        var unfinished: [TopicPartition] = []
        var topics = Set(places.map(\.topic))
        var consumer = try KafkaConsumer(client, group: group, topics: Array(topics), options: options)
        var committed: [TopicPartition: Int64] = [:]
        var isDone = false
        let pipe = OutputPipe()
        do {
            while !isDone, !isInterrupted.load(ordering: .relaxed) {
                try pipe?.requireOpen()
                let polled = try await consumer.poll(wait: .milliseconds(200))
                var isMember = true
                let unprinted = try await printer.print(polled, through: pipe) { unprinted in
                    let offsets = await consumer.positions(before: unprinted)
                    if isMember, offsets != committed { isMember = try await commit(offsets, consumer, isLast: false) }
                    if isMember { committed = offsets }
                    if isInterrupted.load(ordering: .relaxed) { throw CancellationError() }
                    guard isMember else { return false }
                    return try await consumer.keepAlive()
                }
                let offsets = await consumer.positions(before: unprinted)
                // A partition has no position for a moment after its offset was out of range.
                let assigned = await consumer.assignment
                let stalled = await consumer.stalled
                watch?.note(stalled: stalled)
                unfinished = assigned.filter { offsets[$0] ?? -1 < ends?[$0] ?? -1 }
                isDone = printer.left == 0 || ends != nil && unfinished.allSatisfy(stalled.contains)
                if offsets != committed, isMember || isDone, try await commit(offsets, consumer, isLast: isDone) { committed = offsets }
                if isDone, assigned.count < places.count {
                    Console.note("\(places.count - assigned.count) of \(places.count) partitions belong to other members of group \(group)")
                }
                let new = Set(try await watch?.newPartitions(client).map(\.topic) ?? []).subtracting(topics)
                if new.isEmpty { continue }
                topics.formUnion(new)
                await consumer.close()
                consumer = try KafkaConsumer(client, group: group, topics: Array(topics), options: options)
            }
        } catch {
            guard error is CancellationError else {
                await consumer.close()
                throw error
            }
        }
        await consumer.close()
        if !isDone, watch == nil { throw ExitCode(130) }
        return printer.left == 0 ? [] : unfinished
    }

    /// - Returns: false if the group has rebalanced. The member rejoins on its next poll.
    private func commit(_ offsets: [TopicPartition: Int64], _ consumer: KafkaConsumer, isLast: Bool) async throws -> Bool {
        do {
            if !offsets.isEmpty { try await consumer.commit(offsets) }
            return true
        } catch {
            guard error.isRebalance else { throw error }
            let problem = "group \(group) rebalanced before the last records were committed, so they will be delivered again"
            if isLast { throw KafkaClientError.invalid(problem) }
            Console.note(problem)
            return false
        }
    }
}
