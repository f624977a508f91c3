package import KafkaClient
import NIOCore
import NIOPosix

/// Benchmarks the time from producing a record to consuming it, at a fixed rate.
package struct LatencyBench: Sendable {
    package struct Options: Sendable {
        package var topic = "bench"
        package var partitions: Int32 = 6
        package var replicationFactor: Int16?
        /// Records per second.
        package var rate = 1000.0
        package var seconds = 30.0
        /// Runs before `seconds`, and is not measured.
        package var warmUpSeconds = 3.0
        package var recordBytes = 100
        package var lingerMs = 1
        package var serverPID: Int32?
        package var client = ClientOptions()

        package init() {}
    }

    /// The results of a run.
    package struct Report: Sendable, Codable {
        package var mode = "latency"
        package var topic: String
        package var partitions: Int
        /// Acknowledged records, including those of the warm-up.
        package var records: Int
        /// Less than the requested rate if the server could not keep up.
        package var recordsPerSecond: Double
        /// The time from when a record was due to its arrival at the consumer, in milliseconds.
        package var latencyMs: LatencySummary
        package var failedRecords: Int
        /// Records that were acknowledged, but did not arrive.
        package var undeliveredRecords: Int
        package var firstError: String?
        package var server: ServerUse?
    }

    private typealias Outcome = (produced: ProduceResult, times: DeliveryTimes, fetchError: String?)

    /// Enough requests in flight that a slow leader does not hold up the records for the others.
    private static let depth = 256

    private let options: Options
    private let bootstrap: [BrokerAddress]

    package init(_ options: Options, bootstrap: [BrokerAddress]) {
        self.options = options
        self.bootstrap = bootstrap
    }

    /// Runs the benchmark to completion.
    ///
    /// - Throws: ``KafkaClientError``, ``ProcessMeter/Unreadable``.
    package func run() async throws -> Report {
        let produce = try produceOptions()
        return try await BenchRun.on(threads: 1) { group in try await run(produce, on: group) }
    }

    private func produceOptions() throws(KafkaClientError) -> ProduceOptions {
        guard (1...1e8).contains(options.rate) else { throw .invalid("--rate must be between 1 and 100000000") }
        guard (1...86_400).contains(options.seconds) else { throw .invalid("--seconds must be between 1 and 86400") }
        guard (0...86_400).contains(options.warmUpSeconds) else { throw .invalid("--warm-up must be between 0 and 86400") }
        guard (0...10_000).contains(options.lingerMs) else { throw .invalid("--linger must be between 0 and 10000") }
        var produce = ProduceOptions()
        produce.topic = options.topic
        produce.partitions = options.partitions
        produce.client = options.client
        produce.rate = options.rate
        produce.recordBytes = options.recordBytes
        produce.linger = .milliseconds(options.lingerMs)
        produce.records = Int((options.rate * (options.warmUpSeconds + options.seconds)).rounded(.up))
        produce.depth = Self.depth
        try produce.validate()
        return produce
    }

    private func run(_ produce: ProduceOptions, on group: MultiThreadedEventLoopGroup) async throws -> Report {
        let client = KafkaClient(bootstrap: bootstrap, options: options.client, group: group)
        let topic = try await client.ensureTopic(
            NewTopic(name: options.topic, partitions: options.partitions, replicationFactor: options.replicationFactor))
        let view = try await client.cluster(topics: [options.topic])
        var ends: [Int32: Int64] = [:]
        for partition in topic.partitions.prefix(Int(options.partitions)) {
            ends[partition.index] = try await client.offset(of: .latest, in: options.topic, partition: partition.index)
        }
        await client.close()
        guard ends.count == Int(options.partitions) else {
            throw KafkaClientError.invalid(
                "topic \(options.topic) has only \(ends.count) partitions: lower --partitions, or change --topic")
        }
        let factory = try ProduceBench(produce, bootstrap: bootstrap).factory()
        let meter = try UseMeter(server: options.serverPID)
        let loop = group.next()
        let (produced, times, fetchError) = try await loop.flatSubmit { [ends] in
            measure(produce, factory, from: ends, on: loop) {
                Links(loop: loop, options: options.client, bootstrap: bootstrap, view: view, topic: topic)
            }
        }.get()
        let seconds = meter.seconds
        return Report(
            topic: options.topic, partitions: ends.count, records: produced.records,
            recordsPerSecond: (Double(produced.records) / seconds).rounded(), latencyMs: LatencySummary(times.latencies),
            failedRecords: produce.records - produced.records, undeliveredRecords: times.undelivered,
            firstError: produced.firstError ?? fetchError, server: try meter.serverUse(records: produced.records))
    }

    /// Runs the producer and the consumer. Call it on the loop.
    private func measure(
        _ produce: ProduceOptions, _ factory: BatchFactory, from ends: [Int32: Int64], on loop: any EventLoop, links: () -> Links
    ) -> EventLoopFuture<Outcome> {
        func now() -> Int64 { Int64(clamping: NIODeadline.now().uptimeNanoseconds) }
        var times = DeliveryTimes(rate: options.rate, measuredFrom: now() + Int64(options.warmUpSeconds * 1e9))
        let reader = TailReader(topic: options.topic, offsets: ends, links: links()) { times.noteRead(upTo: $1, in: $0, at: now()) }
        let produced = loop.makePromise(of: ProduceResult.self)
        let done = loop.makePromise(of: Outcome.self)
        let producer = ProduceWorker(
            produce, share: produce.records, rate: options.rate, partitions: ends.keys.sorted(), links: links(), factory: factory,
            producer: nil, transactions: nil, probe: nil, done: produced)
        producer.onAcknowledged = { times.noteWritten($1, in: $0, due: $2) }

        func finish(_ result: ProduceResult, by deadline: NIODeadline) {
            guard times.undelivered == 0 || .now() > deadline else {
                loop.assumeIsolated().scheduleTask(in: .milliseconds(5)) { finish(result, by: deadline) }
                return
            }
            reader.stop()
            done.succeed((result, times, reader.firstError))
        }
        produced.futureResult.cascadeFailure(to: done)
        produced.futureResult.assumeIsolated().whenSuccess { finish($0, by: .now() + TimeAmount(options.client.retryTimeout)) }
        reader.follow()
        producer.start()
        return done.futureResult
    }
}
