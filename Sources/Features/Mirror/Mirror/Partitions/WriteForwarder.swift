import ClusterMetadata
import Environment
import Gateway
import KafkaMessages
import KafkaProtocol
import Storage

/// Sends the batches that producers write to a mirrored partition to its source. They return through the copy.
///
/// It has no queue. A batch that must wait stays in the gateway's `AppendQueues`, which also release it in order after a promotion.
final class WriteForwarder {
    typealias Completion = (Result<AppendOutcome, StorageError>) -> Void

    private struct Flight {
        let number: Int
        let batch: AppendBatch
        let done: Completion
    }

    /// Set by the leader. While it is false, batches wait.
    var isOpen = false
    /// Until then, a batch whose outcome is unknown may well reach the source. That includes those of the previous leader.
    private(set) var settlesAt: Instant
    private(set) var forwardedRecords: Int64 = 0
    /// The source's offset after the batches that it has accepted. 0 after ``abandon()``.
    private(set) var forwardedEnd: Int64 = 0
    /// Why the source has rejected the last batch, if only an operator can help.
    private(set) var denial: (text: String, since: Instant)?

    private let partition: MirroredPartition
    private var flights: [Flight] = []
    private var flightCount = 0
    private var attempt = 0
    private weak var producer: SourceProducer?
    /// The producers that the source has accepted a batch of, so that it checks their sequence numbers.
    private var accepted: Set<Int64> = []
    private var held: (since: Instant, last: Instant)?
    private var rejectsUntil = Instant.origin
    private var trustedUntil = Instant.origin
    private var isConfirming = false

    private static let flightsMax = 32
    private static let acceptedMax = 10_000
    /// Half of the back-off that clients have by default. The batches that follow a failed one fail too, and its retry comes first.
    private static let fenceTime = Duration.milliseconds(50)

    init(_ partition: MirroredPartition) {
        self.partition = partition
        settlesAt = partition.now + partition.host.pacing.settleTime
    }

    var isIdle: Bool { flights.isEmpty }
    private var isReadOnly: Bool { !partition.order.forwardsWrites && partition.order.step == .copy }
    private var log: CopiedLog { partition.log }
    private var promoteCommand: String { "`martlet mirror promote \(partition.order.link) \(TopicsOption.naming([partition.key.topic]))`" }

    func holds(_ batch: AppendBatch) -> Bool {
        let now = partition.now
        let holdMax = partition.host.pacing.holdMax
        guard !batch.isTransactional, !isReadOnly, now >= rejectsUntil else { return false }
        if canSend(batch), isTrusted(at: now) { return false }
        let since = held.flatMap { now - $0.last < holdMax * 2 ? $0.since : nil } ?? now
        held = (since, now)
        guard now - since < holdMax || canSend(batch) && isConfirming else { return false }
        if now - since < holdMax { partition.wake(at: since + holdMax) }
        return true
    }

    private func canSend(_ batch: AppendBatch) -> Bool {
        guard isOpen, partition.source != nil, flights.count < Self.flightsMax, !log.isTransferring else { return false }
        // Another connection could overtake the batches in flight.
        guard flights.isEmpty || attempt == partition.attempt else { return false }
        // The source accepts an unknown producer at any sequence number, even if the batch before has failed.
        return isKnown(batch.producerID) || !flights.contains { $0.batch.producerID == batch.producerID }
    }

    private func isKnown(_ producer: Int64) -> Bool { producer < 0 || accepted.contains(producer) || log.producerStates[producer] != nil }

    /// Keeps a leader that was deposed long ago from writing to the source after a promotion. Safety does not rest on this clock.
    private func isTrusted(at now: Instant) -> Bool {
        if now >= trustedUntil, !isConfirming {
            isConfirming = true
            confirmLeadership { forwarder, isConfirmed in
                forwarder.isConfirming = false
                if !isConfirmed { forwarder.rejectsUntil = forwarder.partition.now + Self.fenceTime }
            }
        }
        return now < trustedUntil
    }

    private func confirmLeadership(_ done: @escaping (WriteForwarder, Bool) -> Void) {
        log.confirmLeadership { [weak self] isConfirmed in
            guard let self else { return }
            if isConfirmed { trustedUntil = partition.now + partition.host.pacing.settleTime }
            done(self, isConfirmed)
            partition.wake()
        }
    }

    func forward(_ batch: AppendBatch, done: @escaping Completion) {
        guard !batch.isTransactional else {
            let reason = "Topic \(partition.key.topic) is a mirror, and accepts transactions only after \(promoteCommand)"
            return done(.failure(.notForwarded(.invalidTxnState, reason: reason)))
        }
        // The error is retriable, so that producers which a failover has sent here go on after the promotion.
        guard !isReadOnly else { return reject(batch, unavailable("its link is read-only until \(promoteCommand)"), done) }
        guard partition.now >= rejectsUntil, canSend(batch), let source = partition.source,
            let producer = partition.link?.broker(source.broker)?.producer
        else { return reject(batch, unavailable(partition.trouble?.text ?? "its writes are paused"), done) }
        if !isKnown(batch.producerID), log.awaitsEarlierBatch(than: batch) { return reject(batch, .earlierBatchAwaited, done) }
        flightCount += 1
        partition.directWrites.expect(batch.recordCount, of: batch.producerID, at: partition.now)
        flights.append(Flight(number: flightCount, batch: batch, done: done))
        attempt = partition.attempt
        held = nil
        self.producer = producer
        let sender: SourceProducer.Sender = batch.producerID >= 0 ? .producer(batch.producerID) : .client(batch.connection)
        let number = flightCount
        producer.add(batch.bytes, to: partition.key, from: sender) { [weak self, unowned host = partition.host] outcome in
            self?.receive(outcome, for: number)
            host.requestPass()
        }
        partition.host.requestPass()
    }

    /// Gives up the batches in flight, because the source's acknowledgement would no longer mean that this cluster gets them.
    func abandon() {
        isOpen = false
        forwardedEnd = 0
        guard !flights.isEmpty else { return }
        for flight in flights { fail(flight.number, .outcomeUnknown) }
        producer?.failWaiting(of: [partition.key])
    }

    // MARK: - Outcomes

    private func receive(_ outcome: SourceProducer.Outcome, for number: Int) {
        guard let batch = flights.first(where: { $0.number == number })?.batch else { return }
        switch outcome {
        case .failure(let failure):
            if !failure.wasSent { partition.directWrites.stopExpecting(batch.recordCount, of: batch.producerID) }
            if attempt == partition.attempt { partition.fail(failure.description) }
            fail(number, failure.wasSent ? .outcomeUnknown : unavailable(failure.description))
        case .success(let response) where response.errorCode.isNone: acknowledge(number, batch, response)
        case .success(let response):
            if !response.errorCode.retriable || response.errorCode == .notEnoughReplicas {
                partition.directWrites.stopExpecting(batch.recordCount, of: batch.producerID)
            }
            passOn(response.errorCode, response.errorMessage, to: number)
        }
    }

    /// Another leader may have drained and promoted the partition meanwhile. If this one still leads now, every later drain sees the batch.
    private func acknowledge(_ number: Int, _ batch: AppendBatch, _ response: ProduceResponse.PartitionProduceResponse) {
        if accepted.count >= Self.acceptedMax { accepted = [] }
        accepted.insert(batch.producerID)
        log.noteForwarded(batch)
        let end = response.baseOffset &+ Int64(batch.recordCount)
        partition.noteSourceEnd(end)
        forwardedEnd = max(forwardedEnd, end)
        forwardedRecords = forwardedRecords + Int64(batch.recordCount)
        denial = nil
        let outcome = AppendOutcome(
            baseOffset: response.baseOffset, logStart: response.logStartOffset, originalTimestamp: response.logAppendTimeMs)
        confirmLeadership { forwarder, isConfirmed in
            if isConfirmed { forwarder.land(number)?.done(.success(outcome)) } else { forwarder.fail(number, .outcomeUnknown) }
        }
    }

    private func passOn(_ code: ErrorCode, _ message: String?, to number: Int) {
        let text = SourceFailure(code, to: .produce).description
        switch code {
        case .outOfOrderSequenceNumber where log.expectsRetries:
            if let flight = land(number) { reject(flight.batch, .earlierBatchAwaited, flight.done) }
        case .notEnoughReplicas: fail(number, unavailable(text))
        case _ where code.retriable && code != .corruptMessage:
            if attempt == partition.attempt { partition.fail(text) }
            // A leader that is deposed while it waits for its followers responds with NOT_LEADER_OR_FOLLOWER too.
            fail(number, .outcomeUnknown)
        default:
            if code == .topicAuthorizationFailed || code == .clusterAuthorizationFailed { denial = (text, denial?.since ?? partition.now) }
            land(number)?.done(
                .failure(.notForwarded(code, reason: "The topic is a mirror, and \(text)\(message.map { ": \($0)" } ?? "")")))
        }
    }

    private func unavailable(_ reason: String) -> StorageError {
        .notForwarded(.notEnoughReplicas, reason: "The topic is a mirror, and cannot forward the records now: \(reason)")
    }

    private func land(_ number: Int) -> Flight? {
        partition.wake()
        return flights.firstIndex { $0.number == number }.map { flights.remove(at: $0) }
    }

    private func fail(_ number: Int, _ error: StorageError) {
        guard let flight = land(number) else { return }
        rejectsUntil = partition.now + Self.fenceTime
        if error == .outcomeUnknown { settlesAt = partition.now + partition.host.pacing.settleTime }
        reject(flight.batch, error, flight.done)
    }

    private func reject(_ batch: AppendBatch, _ error: StorageError, _ done: Completion) {
        log.noteRejected(batch, with: error)
        done(.failure(error))
    }
}
