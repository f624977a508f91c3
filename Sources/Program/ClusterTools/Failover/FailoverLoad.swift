import KafkaClient
import Synchronization

/// The clients of a ``FailoverBench``: a producer of numbered records, and the members of a group that commit after every poll.
final class FailoverLoad: Sendable {
    /// The pause of each client between two requests, and so the resolution of the measurement.
    static let interval: Duration = .milliseconds(10)

    private let client: KafkaClient
    /// Of the topic and of the group.
    private let name: String
    private let counts = Mutex(FailoverTally())

    init(_ client: KafkaClient, name: String) {
        self.client = client
        self.name = name
    }

    var tally: FailoverTally { counts.withLock { $0 } }

    func restartPauses() { counts.withLock { $0.restartPauses(at: .now) } }

    /// Produces one record at a time, until `isDone`.
    func produce(until isDone: @Sendable () -> Bool) async throws {
        var options = ProducerOptions()
        options.retryTimeout = client.options.retryTimeout
        let producer = KafkaProducer(client, options: options)
        do {
            while !isDone() {
                try await producer.send(ProducerRecord(topic: name, text: "\(tally.acknowledged)"))
                counts.withLock { $0.noteAcknowledgement(at: .now) }
                try await Task.sleep(for: Self.interval)
            }
        } catch {
            await producer.close()
            throw error
        }
        await producer.close()
    }

    /// Consumes and commits as one member of the group, until `isDone`.
    func consume(as member: Int, until isDone: @Sendable () -> Bool) async throws {
        var options = ConsumerOptions()
        options.retryTimeout = client.options.retryTimeout
        let consumer = try KafkaConsumer(client, group: name, topics: [name], options: options)
        do {
            while !isDone() {
                let numbers = try await consumer.poll(wait: Self.interval).compactMap { $0.text.flatMap { Int($0) } }
                counts.withLock { $0.noteRecords(numbers) }
                if try await Self.commit(consumer) { counts.withLock { $0.noteCommit(of: member, at: .now) } }
            }
        } catch {
            await consumer.close()
            throw error
        }
        await consumer.close()
    }

    /// - Returns: false if the group is rebalancing. The next poll then rejoins it.
    private static func commit(_ consumer: KafkaConsumer) async throws(KafkaClientError) -> Bool {
        do throws(KafkaClientError) {
            try await consumer.commit()
            return true
        } catch {
            guard error.isRebalance else { throw error }
            return false
        }
    }
}
