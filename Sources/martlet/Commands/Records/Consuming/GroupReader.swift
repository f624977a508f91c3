import ArgumentParser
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
        // A closed pipe ends the process before it can leave the group, and the next run waits for the session to expire.
        options.sessionTimeout = .seconds(10)
        self.client = client
        self.group = group
        self.options = options
    }

    /// - Parameter watch: if present, reading continues past the current ends, and includes new topics.
    func read(_ places: [TopicPartition], following watch: NewPartitionWatch?, into printer: RecordPrinter) async throws {
        let signals = Task {
            await Signals.termination {}
            if !Task.isCancelled { isInterrupted.store(true, ordering: .relaxed) }
        }
        defer { signals.cancel() }
        let ends = watch == nil ? try await client.offsets(of: .latest, in: places, committedOnly: options.readsCommitted) : nil
        var topics = Set(places.map(\.topic))
        var consumer = try KafkaConsumer(client, group: group, topics: Array(topics), options: options)
        var committed: [TopicPartition: Int64] = [:]
        var isDone = false
        do {
            while !isDone, !isInterrupted.load(ordering: .relaxed) {
                let polled = try await consumer.poll(wait: .milliseconds(200))
                let unprinted = polled.dropFirst(printer.left)
                try await printer.print(polled)
                var offsets = await consumer.positions
                for record in unprinted.reversed() { offsets[record.partition] = record.offset }
                isDone = printer.left == 0 || ends.map { ends in offsets.allSatisfy { $0.value >= ends[$0.key] ?? 0 } } ?? false
                if offsets != committed, try await commit(offsets, consumer, isLast: isDone) { committed = offsets }
                if isDone, offsets.count < places.count {
                    Console.note("\(places.count - offsets.count) of \(places.count) partitions belong to other members of group \(group)")
                }
                let new = Set(try await watch?.newPartitions(client).map(\.topic) ?? []).subtracting(topics)
                if new.isEmpty { continue }
                topics.formUnion(new)
                await consumer.close()
                consumer = try KafkaConsumer(client, group: group, topics: Array(topics), options: options)
            }
        } catch {
            await consumer.close()
            throw error
        }
        await consumer.close()
        if !isDone, watch == nil { throw ExitCode(130) }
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
