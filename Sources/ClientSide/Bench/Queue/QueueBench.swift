package import KafkaClient
import NIOCore
import NIOPosix
import Synchronization

/// Benchmarks the workers of a share group, and one plain consumer of the same records. Both use the library, and decode every record.
package struct QueueBench: Sendable {
    /// The results of the workers, or of the plain consumer.
    package struct Readers: Sendable, Codable {
        package var seconds: Double
        package var recordsPerSecond: Double
        /// With a rate: the time from producing a record to its first delivery, in milliseconds.
        package var latencyMs: LatencySummary?
        /// The longest time between two deliveries, such as during a failover.
        package var longestPauseMs: Double
        package var redeliveries: Int
    }

    /// The results of a run.
    package struct Report: Sendable, Codable {
        package var mode = "queue"
        package var workers: Int
        package var records: Int
        package var keys: Int
        package var queue: Readers
        package var plain: Readers
        /// The workers' records per second divided by the plain consumer's. With a rate, the same for the 99th percentile of the latency.
        package var ratio: Double
        /// The group's lag after the run; nil if the server does not report it.
        package var lag: Int64?
        /// From before the workers join until they have all records.
        package var server: ServerUse?
    }

    private let options: QueueBenchOptions
    private let bootstrap: [BrokerAddress]
    private let group: String

    package init(_ options: QueueBenchOptions, bootstrap: [BrokerAddress]) {
        self.options = options
        self.bootstrap = bootstrap
        group = "\(options.topic)-\(WallClock.milliseconds())"
    }

    /// Runs the benchmark to completion, and deletes its group.
    ///
    /// - Throws: ``KafkaClientError``, ``ProcessMeter/Unreadable``.
    package func run() async throws -> Report {
        try options.validate()
        return try await BenchRun.on(threads: options.threads) { loops in
            let client = KafkaClient(bootstrap: bootstrap, options: options.client, group: loops)
            var settings = ShareConsumerOptions()
            settings.recordsMax = options.batchRecords
            settings.retryTimeout = options.client.retryTimeout
            let workers = try (0..<options.workers).map { _ in
                try KafkaShareConsumer(client, group: group, topics: [options.topic], options: settings)
            }
            let result: Result<Report, any Error>
            do { result = .success(try await measure(workers, client)) } catch { result = .failure(error) }
            try await Self.each(workers) { await $0.close() }
            var report = try result.get()
            report.lag = try await ShareGroupAdmin(client, group: group).partitions().lag
            try await deleteGroup(client)
            await client.close()
            return report
        }
    }

    /// These are Martlet's own, so a run without them works with any server.
    private var groupSettings: [ConfigChange] {
        (options.keys > 0 ? [ConfigChange(key: "share.ordering", value: "key")] : [])
            + (options.releases ? [ConfigChange(key: "share.retry.backoff.ms", value: "900000")] : [])
    }

    private func measure(_ workers: [KafkaShareConsumer], _ client: KafkaClient) async throws -> Report {
        let topic = try await client.ensureTopic(NewTopic(name: options.topic, partitions: options.partitions))
        let starts = try await client.offsets(of: .latest, in: topic.partitions.map { TopicPartition(topic.name, $0.index) })
        if !groupSettings.isEmpty { try await GroupConfigAdmin(client, group: group).alter(groupSettings) }
        try await ShareGroupAdmin(client, group: group).reset(to: starts)
        let plain = DeliveryTally(options, from: starts)
        let queue = DeliveryTally(options, from: starts)
        if options.rate == nil {
            try await fill()
            try await consume(from: starts, into: plain, client)
        }
        let meter = try UseMeter(server: options.serverPID)
        try await Self.each(workers) { try await $0.join() }
        queue.begin()
        try await withThrowingDiscardingTaskGroup { tasks in
            for worker in workers { tasks.addTask { try await work(worker, into: queue) } }
            guard let rate = options.rate else { return }
            tasks.addTask { try await consume(from: starts, into: plain, client) }
            tasks.addTask { try await trickle(rate, client) }
        }
        let ours = queue.summary
        let theirs = plain.summary
        let ratio = (ours.latencyMs?.p99 ?? ours.recordsPerSecond) / max(0.001, theirs.latencyMs?.p99 ?? theirs.recordsPerSecond)
        return Report(
            workers: options.workers, records: options.records, keys: options.keys, queue: ours, plain: theirs, ratio: rounded(ratio, 3),
            server: try meter.serverUse(records: options.records))
    }

    private func fill() async throws {
        var produce = ProduceOptions()
        produce.topic = options.topic
        produce.partitions = options.partitions
        produce.records = options.records
        produce.keys = options.keys
        produce.recordBytes = options.recordBytes
        produce.batchRecords = Int(options.batchRecords)
        produce.isIdempotent = true
        produce.client = options.client
        let report = try await ProduceBench(produce, bootstrap: bootstrap).run()
        if report.failedRecords > 0 { throw KafkaClientError.invalid("producing the records failed: \(report.firstError ?? "")") }
    }

    /// Each value begins with the time of its sending.
    private func trickle(_ rate: Double, _ client: KafkaClient) async throws {
        let producer = KafkaProducer(client)
        // The readers open their connections first.
        let start = ContinuousClock.now + .milliseconds(300)
        for number in 0..<options.records {
            try await Task.sleep(until: start + .seconds(Double(number) / rate))
            var value = ByteBuffer(repeating: 0x78, count: options.recordBytes)
            value.setInteger(NIODeadline.now().uptimeNanoseconds, at: 0)
            let key = options.keys > 0 ? ByteBuffer(string: "key-\(number % options.keys)") : nil
            try await producer.send(ProducerRecord(topic: options.topic, key: key, value: value))
        }
        await producer.close()
    }

    private func consume(from starts: [TopicPartition: Int64], into tally: DeliveryTally, _ client: KafkaClient) async throws {
        var settings = ConsumerOptions()
        settings.recordsMax = .max
        settings.readsCommitted = false
        let consumer = try KafkaConsumer(client, partitions: Array(starts.keys), options: settings)
        for (place, offset) in starts { try await consumer.seek(place, to: offset) }
        tally.begin()
        do {
            while try tally.isIncomplete() {
                if tally.add(try await consumer.poll(wait: .milliseconds(500))) { tally.end() }
            }
        } catch {
            await consumer.close()
            throw error
        }
        await consumer.close()
    }

    private func work(_ worker: KafkaShareConsumer, into tally: DeliveryTally) async throws {
        while try tally.isIncomplete() {
            let records = try await worker.poll(wait: .milliseconds(500))
            let isLast = tally.add(records.lazy.map(\.record))
            await worker.acknowledge(records, as: options.releases ? .release : .accept)
            guard isLast else { continue }
            // Acknowledgements that a failover has lost show in the redeliveries and in the lag.
            do throws(KafkaClientError) { try await worker.commit() } catch {
                guard error.isRetriable || error.code == .invalidRecordState else { throw error }
            }
            tally.end()
        }
    }

    private func deleteGroup(_ client: KafkaClient) async throws {
        let resets = groupSettings.map { ConfigChange(key: $0.key, value: nil) }
        if !resets.isEmpty { try await GroupConfigAdmin(client, group: group).alter(resets) }
        // A worker whose leave has timed out stays a member until its session ends.
        let deadline = ContinuousClock.now + .seconds(70)
        while .now < deadline, try await client.describeGroups([group]).first?.members.isEmpty == false {
            try await Task.sleep(for: .seconds(1))
        }
        try await client.deleteGroup(group)
    }

    private static func each(_ workers: [KafkaShareConsumer], _ body: @escaping @Sendable (KafkaShareConsumer) async throws -> Void)
        async throws
    {
        try await withThrowingDiscardingTaskGroup { tasks in
            // A burst of thousands of connections would measure the server's accept queue.
            for lane in 0..<min(workers.count, 100) {
                tasks.addTask { for index in stride(from: lane, to: workers.count, by: 100) { try await body(workers[index]) } }
            }
        }
    }
}

/// Counts the distinct records that some readers have received.
private final class DeliveryTally: Sendable {
    private struct Counts {
        /// For each partition, by offset from its start.
        var seen: [[Bool]]
        var distinct = 0
        var repeated = 0
        var begun = NIODeadline.now()
        var latest = NIODeadline.now()
        var ended = NIODeadline.now()
        var longestPause = TimeAmount.zero
        var latencies = LatencyHistogram()
    }

    private let options: QueueBenchOptions
    private let starts: [Int64]
    private let counts: Mutex<Counts>

    init(_ options: QueueBenchOptions, from starts: [TopicPartition: Int64]) {
        self.options = options
        self.starts = starts.sorted { $0.key < $1.key }.map(\.value)
        counts = Mutex(Counts(seen: starts.map { _ in [] }))
    }

    func begin() {
        counts.withLock {
            $0.begun = .now()
            $0.latest = .now()
        }
    }

    func end() { counts.withLock { $0.ended = .now() } }

    /// - Throws: if no record has arrived within the retry timeout.
    func isIncomplete() throws(KafkaClientError) -> Bool {
        let (distinct, latest) = counts.withLock { ($0.distinct, $0.latest) }
        guard distinct < options.records else { return false }
        guard NIODeadline.now() - latest < TimeAmount(options.client.retryTimeout) else {
            throw .invalid("deliveries stopped after \(distinct) of \(options.records) records")
        }
        return true
    }

    /// - Returns: whether these records complete the run.
    func add(_ records: some Collection<ConsumerRecord>) -> Bool {
        guard !records.isEmpty else { return false }
        let now = NIODeadline.now()
        return counts.withLock { counts in
            let before = counts.distinct
            if before > 0 { counts.longestPause = max(counts.longestPause, now - counts.latest) }
            counts.latest = max(counts.latest, now)
            for record in records {
                let partition = Int(record.partition.partition)
                guard starts.indices.contains(partition), record.offset >= starts[partition] else { continue }
                let index = Int(record.offset - starts[partition])
                if index >= counts.seen[partition].count { counts.seen[partition] += repeatElement(false, count: index + 1) }
                guard !exchange(&counts.seen[partition][index], with: true) else {
                    counts.repeated += 1
                    continue
                }
                counts.distinct += 1
                guard options.rate != nil, let sent = record.value?.peekInteger(as: UInt64.self) else { continue }
                counts.latencies.record(nanoseconds: Int64(truncatingIfNeeded: now.uptimeNanoseconds &- sent))
            }
            return before < options.records && counts.distinct >= options.records
        }
    }

    var summary: QueueBench.Readers {
        counts.withLock { counts in
            let seconds = Double((counts.ended - counts.begun).nanoseconds) / 1e9
            return QueueBench.Readers(
                seconds: rounded(seconds, 3), recordsPerSecond: (Double(counts.distinct) / seconds).rounded(),
                latencyMs: options.rate == nil ? nil : LatencySummary(counts.latencies),
                longestPauseMs: rounded(Double(counts.longestPause.nanoseconds) / 1e6, 1), redeliveries: counts.repeated)
        }
    }
}
