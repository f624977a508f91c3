package import KafkaClient
import KafkaMessages
import NIOCore
import NIOPosix

/// Benchmarks reading a topic from its beginning, as fast as the server delivers it.
package struct ConsumeBench: Sendable {
    /// The results of a run.
    package struct Report: Sendable, Codable {
        package var mode = "consume"
        package var topic: String
        package var partitions: Int
        package var records: Int
        /// The size of the batches as received, excluding the rest of the responses.
        package var bytes: Int
        package var requests: Int
        package var emptyAnswers: Int
        package var recordsPerRequest: Double
        package var seconds: Double
        package var recordsPerSecond: Double
        package var megabytesPerSecond: Double
        /// The round-trip time of a fetch, in milliseconds. It includes the time that the server waits for records.
        package var latencyMs: LatencySummary
        /// With `--follow`: the time from a batch's largest timestamp to its arrival, in milliseconds.
        package var ageMs: LatencySummary?
        package var retries: Int
        package var damagedBatches: Int
        package var gaveUp: Bool
        package var firstError: String?
        package var clientCPUSecondsPerMillionRecords: Double
        package var server: ServerUse?
    }

    private let options: ConsumeOptions
    private let bootstrap: [BrokerAddress]

    package init(_ options: ConsumeOptions, bootstrap: [BrokerAddress]) {
        self.options = options
        self.bootstrap = bootstrap
    }

    /// Runs the benchmark to completion.
    ///
    /// - Throws: ``KafkaClientError``, ``ProcessMeter/Unreadable``.
    package func run() async throws -> Report {
        try options.validate()
        return try await BenchRun.on(threads: options.threads) { group in try await run(on: group) }
    }

    private func run(on group: MultiThreadedEventLoopGroup) async throws -> Report {
        let client = KafkaClient(bootstrap: bootstrap, options: options.client, group: group)
        let topic = try await client.waitForTopic(options.topic)
        let view = try await client.cluster(topics: [options.topic])
        var lanes: [Int32: ConsumeWorker.Lane] = [:]
        for partition in topic.partitions {
            let start = try await client.offset(of: .earliest, in: options.topic, partition: partition.index)
            let end = options.follows ? nil : try await client.offset(of: .latest, in: options.topic, partition: partition.index)
            lanes[partition.index] = ConsumeWorker.Lane(partition: partition.index, offset: start, end: end)
        }
        await client.close()
        let workers = min(options.connections, topic.partitions.count)
        let places = Share.partitions(topic.partitions.map(\.index), among: workers)
        let budget = options.records.map { RecordBudget($0) }

        let meter = try UseMeter(server: options.serverPID)
        var results: [EventLoopFuture<ConsumeResult>] = []
        for worker in 0..<workers {
            let loop = group.next()
            let mine = places[worker].compactMap { lanes[$0] }
            let result: EventLoopFuture<ConsumeResult> = loop.startWorker { done in
                let links = Links(loop: loop, options: options.client, bootstrap: bootstrap, view: view, topic: topic)
                ConsumeWorker(options, lanes: mine, links: links, budget: budget, done: done).start()
            }
            results.append(result)
        }
        var result = ConsumeResult()
        for future in results { result.merge(try await future.get()) }
        let seconds = meter.seconds
        return report(
            result, partitions: topic.partitions.count, seconds, try meter.ownCPUSeconds(), try meter.serverUse(records: result.records))
    }

    private func report(_ result: ConsumeResult, partitions: Int, _ seconds: Double, _ ownCPU: Double, _ server: ServerUse?) -> Report {
        Report(
            topic: options.topic, partitions: partitions, records: result.records, bytes: result.bytes, requests: result.requests,
            emptyAnswers: result.emptyAnswers,
            recordsPerRequest: result.requests > 0 ? rounded(Double(result.records) / Double(result.requests), 1) : 0,
            seconds: rounded(seconds, 3), recordsPerSecond: (Double(result.records) / seconds).rounded(),
            megabytesPerSecond: rounded(Double(result.bytes) / seconds / 1e6, 2), latencyMs: LatencySummary(result.latencies),
            ageMs: options.follows ? LatencySummary(result.ages) : nil, retries: result.retries, damagedBatches: result.damagedBatches,
            gaveUp: result.gaveUp, firstError: result.firstError,
            clientCPUSecondsPerMillionRecords: result.records > 0 ? rounded(ownCPU * 1e6 / Double(result.records), 4) : 0, server: server)
    }
}
