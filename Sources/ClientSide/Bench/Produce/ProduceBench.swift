package import KafkaClient
import KafkaMessages
import KafkaRecords
import NIOCore
import NIOPosix

/// Benchmarks producing to a topic, as fast as the server accepts records or at a fixed rate.
package struct ProduceBench: Sendable {
    /// The results of a run.
    package struct Report: Sendable, Codable {
        package var mode = "produce"
        package var topic: String
        package var partitions: Int
        package var records: Int
        /// The size of the batches as sent, excluding the rest of the requests.
        package var bytes: Int
        package var requests: Int
        package var recordsPerRequest: Double
        package var seconds: Double
        package var recordsPerSecond: Double
        package var megabytesPerSecond: Double
        /// The time from sending a batch to its response, in milliseconds. With a rate, it starts when the batch's first record was due.
        package var latencyMs: LatencySummary
        package var failedRecords: Int
        package var retries: Int
        /// Nil if transactions were not requested.
        package var transactions: Int?
        package var firstError: String?
        package var clientCPUSecondsPerMillionRecords: Double
        package var server: ServerUse?
        package var probe: SyncComparison?
    }

    private let options: ProduceOptions
    private let bootstrap: [BrokerAddress]

    package init(_ options: ProduceOptions, bootstrap: [BrokerAddress]) {
        self.options = options
        self.bootstrap = bootstrap
    }

    /// Runs the benchmark to completion.
    ///
    /// - Throws: ``KafkaClientError``, ``ProcessMeter/Unreadable``, ``SyncProbe/Failure``.
    package func run() async throws -> Report {
        try options.validate()
        return try await BenchRun.on(threads: options.threads) { group in try await run(on: group) }
    }

    private func run(on group: MultiThreadedEventLoopGroup) async throws -> Report {
        let client = KafkaClient(bootstrap: bootstrap, options: options.client, group: group)
        let topic = try await client.ensureTopic(
            NewTopic(name: options.topic, partitions: options.partitions, replicationFactor: options.replicationFactor))
        let view = try await client.cluster(topics: [options.topic])
        let partitions = topic.partitions.prefix(Int(options.partitions)).map(\.index)
        let factory = try factory()
        let shares = Share.of(options.records, among: options.connections)
        let places = Share.partitions(partitions, among: options.connections)
        var producers: [(ProducerNumber, TransactionalID?)?] = []
        for number in 0..<options.connections { producers.append(try await producer(number, client)) }
        let probeBytes = options.probeDirectory == nil ? 0 : try probeBytes(factory)

        let meter = try UseMeter(server: options.serverPID)
        var results: [EventLoopFuture<ProduceResult>] = []
        for worker in 0..<options.connections where shares[worker] > 0 {
            let loop = group.next()
            let share = shares[worker]
            let place = places[worker]
            let producer = producers[worker]
            let result: EventLoopFuture<ProduceResult> = loop.startWorker { done in
                let probe = try options.probeDirectory.map { path throws(SyncProbe.Failure) in
                    try SyncProbe(directory: path, byteCount: probeBytes)
                }
                let links = Links(loop: loop, options: options.client, bootstrap: bootstrap, view: view, topic: topic)
                ProduceWorker(
                    options, share: share, rate: options.rate.map { $0 / Double(options.connections) }, partitions: place, links: links,
                    factory: factory, producer: producer?.0, transactions: producer?.1, probe: probe, done: done
                ).start()
            }
            results.append(result)
        }
        var result = ProduceResult()
        for future in results { result.merge(try await future.get()) }
        await client.close()
        let seconds = meter.seconds
        return report(
            result, partitions: partitions.count, seconds, try meter.ownCPUSeconds(), try meter.serverUse(records: result.records))
    }

    private func report(_ result: ProduceResult, partitions: Int, _ seconds: Double, _ ownCPU: Double, _ server: ServerUse?) -> Report {
        let latency = LatencySummary(result.latencies)
        let probe = result.probe.map { SyncComparison($0, below: result.latencies) }
        return Report(
            topic: options.topic, partitions: partitions, records: result.records, bytes: result.bytes, requests: result.requests,
            recordsPerRequest: result.requests > 0 ? rounded(Double(result.records) / Double(result.requests), 1) : 0,
            seconds: rounded(seconds, 3), recordsPerSecond: (Double(result.records) / seconds).rounded(),
            megabytesPerSecond: rounded(Double(result.bytes) / seconds / 1e6, 2), latencyMs: latency, failedRecords: result.failedRecords,
            retries: result.retries, transactions: options.transactionLength.map { _ in result.transactions },
            firstError: result.firstError,
            clientCPUSecondsPerMillionRecords: result.records > 0 ? rounded(ownCPU * 1e6 / Double(result.records), 4) : 0, server: server,
            probe: probe)
    }

    /// Initializes one producer. Returns nil if it is neither idempotent nor transactional.
    private func producer(_ number: Int, _ client: KafkaClient) async throws -> (ProducerNumber, TransactionalID?)? {
        guard options.transactionLength == nil else {
            let transactions = try await TransactionalID("\(options.topic)-\(number)", client)
            return (try await transactions.begin(), transactions)
        }
        return options.isIdempotent ? (try await client.newProducerID(), nil) : nil
    }

    func factory() throws(KafkaClientError) -> BatchFactory {
        do throws(RecordsError) {
            return try BatchFactory(
                recordBytes: options.recordBytes, batchBytes: options.batchBytes, batchRecords: options.batchRecords, codec: options.codec,
                keys: options.keys, isTransactional: options.transactionLength != nil)
        } catch {
            throw .invalid("cannot build a batch: \(error.message)")
        }
    }

    /// The size of a full batch, so that the probe writes as much as the server does.
    private func probeBytes(_ factory: BatchFactory) throws -> Int {
        var factory = factory
        return try factory.batch(records: factory.recordsMax).readableBytes
    }
}

extension KafkaClient {
    /// Requests a new producer id for an idempotent producer (KIP-98).
    func newProducerID() async throws(KafkaClientError) -> ProducerNumber {
        try await retrying { () async throws(KafkaClientError) in
            let response = try await self.send(InitProducerIdRequest.with { $0.transactionalId = nil }, to: .any)
            guard response.errorCode.isNone else { throw .refused(response.errorCode, about: "a producer id", detail: nil) }
            return ProducerNumber(id: response.producerId, epoch: response.producerEpoch)
        }
    }
}
