import KafkaClient
import KafkaMessages
import KafkaProtocol
import KafkaRecords
import NIOCore

/// One producing client. It keeps `depth` requests of one batch each in flight until its share of the records is acknowledged. Confined to
/// its event loop; it uses callbacks, not tasks.
final class ProduceWorker {
    /// A batch that has not been acknowledged yet.
    private final class Batch {
        let lane: Int
        let records: Int
        var bytes: ByteBuffer
        var baseSequence: Int32 = -1
        var due: Int64 = 0
        var baseOffset: Int64 = -1

        init(lane: Int, records: Int, bytes: ByteBuffer) {
            self.lane = lane
            self.records = records
            self.bytes = bytes
        }
    }

    /// The state of one target partition.
    private struct Lane {
        let partition: Int32
        var nextSequence: Int32 = 0
        var nextKey = 0
        var inFlight = 0
        /// Batches to retry, in sequence order. No new batch is sent before them.
        var again: [Batch] = []
    }

    private let options: ProduceOptions
    private let links: Links
    private var producer: ProducerNumber
    /// Nil if the worker does not use transactions.
    private let transactions: TransactionalID?
    /// When to commit the open transaction; nil if none is open.
    private var transactionEnd: Int64?
    private var isCommitting = false
    private let probe: SyncProbe?
    private var factory: BatchFactory
    private var pacer: Pacer
    private var lanes: [Lane]
    private var nextLane = 0
    private var inFlight = 0
    private var waiting: Scheduled<Void>?
    /// Reusable buffers of acknowledged batches, by record count.
    private var spare: [Int: [ByteBuffer]] = [:]
    /// Records that the pacer has released, but that no partition can accept yet.
    private var held: (records: Int, due: Int64)?
    private let deadlineAfterLastResponse: Duration
    private var lastResponse: NIODeadline
    private var result = ProduceResult()
    private let done: EventLoopPromise<ProduceResult>
    private var isDone = false
    /// Gets the offsets of each acknowledged batch, and when its first record was due.
    var onAcknowledged: ((_ partition: Int32, Range<Int64>, _ due: Int64) -> Void)?

    /// - Parameter share: the number of records to send.
    init(
        _ options: ProduceOptions, share: Int, rate: Double?, partitions: [Int32], links: Links, factory: BatchFactory,
        producer: ProducerNumber?, transactions: TransactionalID?, probe: SyncProbe?, done: EventLoopPromise<ProduceResult>
    ) {
        self.options = options
        self.links = links
        self.factory = factory
        self.probe = probe
        self.done = done
        self.producer = producer ?? ProducerNumber(id: -1, epoch: -1)
        self.transactions = transactions
        lanes = partitions.map { Lane(partition: $0) }
        deadlineAfterLastResponse = options.client.retryTimeout
        lastResponse = .now()
        pacer = Pacer(
            start: Self.now(), total: share, batchRecords: factory.recordsMax, rate: rate,
            linger: Int64(TimeAmount(options.linger).nanoseconds))
        links.changed = { [weak self] in self?.pump() }
    }

    func start() {
        watch()
        pump()
    }

    private static func now() -> Int64 { Int64(clamping: NIODeadline.now().uptimeNanoseconds) }

    /// Sends batches up to the in-flight limit.
    private func pump() {
        guard !isDone, !isCommitting else { return }
        while inFlight < options.depth {
            if resend() { continue }
            if let end = transactionEnd, end <= Self.now() { return commitIfIdle() }
            guard let next = take() else { break }
            guard let lane = freeLane() else {
                held = next
                break
            }
            send(next.records, due: next.due, on: lane)
        }
    }

    private func take() -> (records: Int, due: Int64)? {
        if let next = held.take() { return next }
        let now = Self.now()
        switch pacer.next(at: now) {
        case .send(let records, let due): return (records, due)
        case .done:
            finishIfIdle()
            return nil
        case .wait(let until):
            guard waiting == nil else { return nil }
            waiting = links.loop.assumeIsolated().scheduleTask(in: .nanoseconds(until - now)) {
                self.waiting = nil
                self.pump()
            }
            return nil
        }
    }

    /// The next partition that can accept a new batch.
    private func freeLane() -> Int? {
        for step in 0..<lanes.count {
            let lane = (nextLane + step) % lanes.count
            guard lanes[lane].again.isEmpty, !options.isNumbered || lanes[lane].inFlight < 5 else { continue }
            guard links.pipe(for: lanes[lane].partition) != nil else { continue }
            nextLane = (lane + 1) % lanes.count
            return lane
        }
        return nil
    }

    private func resend() -> Bool {
        for lane in lanes.indices {
            guard let batch = lanes[lane].again.first else { continue }
            // Wait for the batches in flight, so that the earliest failed batch is retried first: the server rejects any other order.
            if options.isNumbered, lanes[lane].inFlight > 0 { continue }
            guard let pipe = links.pipe(for: lanes[lane].partition) else { continue }
            lanes[lane].again.removeFirst()
            result.retries += 1
            send(batch, on: pipe)
            return true
        }
        return false
    }

    private func send(_ records: Int, due: Int64, on lane: Int) {
        do throws(RecordsError) {
            let bytes: ByteBuffer
            if let reused = spare[records]?.popLast() {
                bytes = reused
            } else {
                bytes = try factory.batch(records: records, firstKey: lanes[lane].nextKey)
                if options.keys > 0 { lanes[lane].nextKey = (lanes[lane].nextKey + records) % options.keys }
            }
            let batch = Batch(lane: lane, records: records, bytes: bytes)
            batch.due = options.rate == nil ? Self.now() : due
            if options.isNumbered {
                batch.baseSequence = lanes[lane].nextSequence
                lanes[lane].nextSequence = Int32(truncatingIfNeeded: (Int64(batch.baseSequence) + Int64(records)) & Int64(Int32.max))
            }
            BatchStamp.write(
                into: &batch.bytes, timestamp: WallClock.milliseconds(), producerID: producer.id, producerEpoch: producer.epoch,
                baseSequence: batch.baseSequence)
            guard let pipe = links.pipe(for: lanes[lane].partition) else {
                lanes[lane].again.append(batch)
                return
            }
            send(batch, on: pipe)
        } catch {
            fail(records, error.message)
        }
    }

    private func send(_ batch: Batch, on pipe: RequestPipe) {
        let version: Int16
        do throws(KafkaClientError) {
            version = try pipe.version(for: ProduceRequest.self)
        } catch {
            return fail(batch.records, error.description)
        }
        inFlight += 1
        lanes[batch.lane].inFlight += 1
        result.requests += 1
        var request = ProduceRequest()
        request.acks = options.acks
        request.timeoutMs = 30_000
        request.transactionalId = transactions?.name
        if let length = options.transactionLength { transactionEnd = transactionEnd ?? Self.now() + TimeAmount(length).nanoseconds }
        var partition = ProduceRequest.PartitionProduceData()
        partition.index = lanes[batch.lane].partition
        partition.records = .bytes(batch.bytes)
        var topic = ProduceRequest.TopicProduceData()
        topic.name = options.topic
        topic.topicId = links.topicID
        topic.partitionData = [partition]
        request.topicData = [topic]
        guard options.acks != 0 else {
            return pipe.sendWithoutAnswer(request, version: version) { self.answered(batch, $0.map { .none }) }
        }
        pipe.send(request, version: version) { response in
            let partition = response.map { $0.responses.first?.partitionResponses.first }
            if case .success(let partition?) = partition { batch.baseOffset = partition.baseOffset }
            self.answered(batch, partition.map { $0?.errorCode ?? .unknownServerError })
        }
    }

    private func answered(_ batch: Batch, _ response: Result<ErrorCode, KafkaClientError>) {
        inFlight -= 1
        lanes[batch.lane].inFlight -= 1
        switch response {
        case .success(.none), .success(.duplicateSequenceNumber): acknowledged(batch)
        case .success(let code):
            let follows = code == .outOfOrderSequenceNumber && !lanes[batch.lane].again.isEmpty
            if code.retriable || follows {
                again(batch, code.name)
            } else {
                fail(batch.records, "\(code.name): \(code.message)")
            }
        case .failure(let error):
            if error.isRetriable { again(batch, error.description) } else { fail(batch.records, error.description) }
        }
        pump()
    }

    private func acknowledged(_ batch: Batch) {
        lastResponse = .now()
        result.latencies.record(nanoseconds: Self.now() - batch.due)
        result.records += batch.records
        onAcknowledged?(lanes[batch.lane].partition, batch.baseOffset..<batch.baseOffset + Int64(batch.records), batch.due)
        result.bytes += batch.bytes.readableBytes
        // Take the buffer out of the batch, so that it is uniquely owned and the next stamp does not copy it.
        let bytes = batch.bytes
        batch.bytes = ByteBuffer()
        if factory.isRepeatable { spare[batch.records, default: []].append(bytes) }
        do throws(SyncProbe.Failure) {
            try probe?.run()
        } catch {
            result.firstError = result.firstError ?? error.description
        }
    }

    private func again(_ batch: Batch, _ why: String) {
        result.firstError = result.firstError ?? why
        let place = lanes[batch.lane].again.firstIndex { $0.baseSequence > batch.baseSequence } ?? lanes[batch.lane].again.endIndex
        lanes[batch.lane].again.insert(batch, at: place)
        links.refresh()
    }

    private func fail(_ records: Int, _ why: String) {
        lastResponse = .now()
        result.failedRecords += records
        result.firstError = result.firstError ?? why
    }

    /// Gives up if nothing was acknowledged within the retry timeout, so that a dead server cannot hang the benchmark.
    private func watch() {
        links.loop.assumeIsolated().scheduleTask(in: .milliseconds(500)) {
            guard !self.isDone else { return }
            let idle = NIODeadline.now() - self.lastResponse
            // With a rate, there may be nothing to send for a long time.
            let owes = self.inFlight > 0 || self.held != nil || self.lanes.contains { !$0.again.isEmpty }
            if owes, idle > TimeAmount(self.deadlineAfterLastResponse) {
                self.result.firstError = self.links.lastFailure?.description ?? self.result.firstError ?? "no responses"
                self.result.failedRecords += self.pacer.taken - self.result.records - self.result.failedRecords
                return self.finish()
            }
            if !owes { self.lastResponse = .now() }
            self.watch()
        }
    }

    private func finishIfIdle() {
        guard inFlight == 0, held == nil, lanes.allSatisfy({ $0.again.isEmpty }) else { return }
        if transactionEnd != nil { commitIfIdle() } else { finish() }
    }

    /// Commits once all records of the transaction are acknowledged.
    private func commitIfIdle() {
        guard inFlight == 0, lanes.allSatisfy({ $0.again.isEmpty }), !isCommitting, let transactions else { return }
        isCommitting = true
        let promise = links.loop.makePromise(of: ProducerNumber.self)
        promise.completeWithTask { [producer] in try await transactions.commit(producer).next }
        promise.futureResult.assumeIsolated().whenComplete { self.committed($0) }
    }

    private func committed(_ outcome: Result<ProducerNumber, any Error>) {
        isCommitting = false
        transactionEnd = nil
        switch outcome {
        case .success(let next):
            result.transactions += 1
            if next != producer { for lane in lanes.indices { lanes[lane].nextSequence = 0 } }
            producer = next
            lastResponse = .now()
            pump()
        case .failure(let error):
            // The records since the last commit are lost. Their number is not tracked, so count all records as failed.
            fail(result.records, "\(error)")
            finish()
        }
    }

    private func finish() {
        guard !isDone else { return }
        isDone = true
        waiting?.cancel()
        links.stop()
        result.probe = probe?.latencies
        done.succeed(result)
    }
}
