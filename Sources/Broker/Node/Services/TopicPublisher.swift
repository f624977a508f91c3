import Environment
import KafkaProtocol
import NIOCore
import Storage

/// Forwards the committed records of the partitions that this core leads to another system (`seaweedmq.topic`).
///
/// The leader sends the records in order, and logs in the partition how far the target has stored them. The next leader resumes from that
/// offset, so no record is skipped, and some may be sent twice.
final class TopicPublisher: CoreService {
    private static let interval: Duration = .seconds(1)
    /// A new leader waits this long for the previous leader's stream to end. A SeaweedMQ broker (4.18, 4.44) crashes if one publisher's
    /// stream ends while another's begins, because it closes what the second one writes to.
    private static let takeoverDelay: Duration = .seconds(5)
    /// Bytes of a partition's log that are read at a time.
    private static let pieceBytesMax = 512 << 10

    private let context: CoreContext
    private let features: PartitionFeatures
    private var partitions: [Partition] = []
    private var streams: [RaftGroupID: PublishedStream] = [:]
    /// When this node began to lead each partition.
    private var ledSince: [RaftGroupID: Instant] = [:]
    /// The backoff of each partition whose last stream failed.
    private var pauses: [RaftGroupID: PublishingPause] = [:]
    private var stalls = PublishingStalls()
    private var nextRound = Instant.origin
    private var nextNumber = 0

    init(_ context: CoreContext, features: PartitionFeatures) {
        self.context = context
        self.features = features
    }

    func turn(at now: Instant) -> Instant? {
        guard features.usesPublishing || !partitions.isEmpty else { return nil }
        if now >= nextRound { beginRound(at: now) }
        for partition in partitions { publish(partition, at: now) }
        return nextRound
    }

    private func beginRound(at now: Instant) {
        nextRound = now + Self.interval
        partitions = context.engine.published
        for partition in partitions {
            guard let stream = streams[partition.group] else { continue }
            partition.publishing.notePublished(to: stream.log.stored)
            // The target topic has another name, or the topic has more partitions.
            if partition.target != stream.target { closeStream(partition.group) }
        }
        let groups = Set(partitions.map(\.group))
        for group in streams.keys.sorted() where !groups.contains(group) { closeStream(group) }
        pauses = pauses.filter { groups.contains($0.key) }
        ledSince = ledSince.filter { groups.contains($0.key) }
        reportStalls(at: now)
    }

    private func reportStalls(at now: Instant) {
        let backlogs = partitions.filter { $0.publishing.isActive && $0.publishing.publishedTo < $0.lastStableOffset }.map {
            PublishingStalls.Backlog(
                group: $0.group, name: "\($0.settings.topicName)-\($0.settings.place.partition)", publishedTo: $0.publishing.publishedTo,
                failure: pauses[$0.group]?.reason)
        }
        let problem = stalls.check(backlogs, limit: context.limits.seaweedmq.stallMax, at: now)
        context.problems.set("publishing on core \(context.index)", problem)
    }

    private func closeStream(_ group: RaftGroupID) { streams.removeValue(forKey: group)?.stream.close() }

    private func publish(_ partition: Partition, at now: Instant) {
        let group = partition.group
        guard partition.publishing.isActive else {
            ledSince[group] = nil
            return closeStream(group)
        }
        if streams[group] == nil { openStream(partition, at: now) }
        // All partitions that wait for a slow target together hold at most a sixteenth of the memory for records.
        let share = max(
            1, context.limits.memory.bytesMax / 16 / context.environment.cores.coreCount / max(1, streams.count))
        guard let (number, log) = streams[group].map({ ($0.number, $0.log) }), !log.isReading, log.hasRoom(within: share),
            log.next < partition.lastStableOffset
        else { return }
        streams[group]?.log.isReading = true
        // Skip the records that retention has deleted in the meantime.
        let next = max(log.next, partition.logStart)
        var request = ReadRequest(offset: next, bytesMax: min(share, Self.pieceBytesMax), atLeastOneBatch: true)
        request.committedOnly = true
        context.engine.read(request, from: group) { [weak self] read in self?.decodeAndSend(read, from: next, of: group, number) }
    }

    private func openStream(_ partition: Partition, at now: Instant) {
        let group = partition.group
        let begun = ledSince[group] ?? now
        ledSince[group] = begun
        guard now >= begun + Self.takeoverDelay, now >= pauses[group]?.until ?? now, let published = partition.target
        else { return }
        guard let publisher = context.configuration.publisher else {
            return pause(group, "this node has no SeaweedMQ broker configured: set seaweedmq.broker as on the other nodes")
        }
        let number = nextNumber
        nextNumber += 1
        let inbox = context.inbox
        let stream = publisher.open(published) { event in inbox.post { $0.publisher.handle(event, of: group, number) } }
        streams[group] = PublishedStream(
            number: number, target: published, stream: stream, log: PublishedLog(from: partition.publishing.publishedTo))
    }

    private func decodeAndSend(_ read: Result<ReadOutcome, StorageError>, from offset: Int64, of group: RaftGroupID, _ number: Int) {
        guard streams[group]?.number == number else { return }
        let outcome: ReadOutcome
        switch read {
        case .success(let read): outcome = read
        case .failure(let error): return failStream(group, "its records cannot be read: \(error)")
        }
        let limit = context.limits.recordLog.searchBytesMax
        context.gateway.runtime.runOnLane { _ in
            Result { try CommittedRecords(outcome, from: offset, limit: limit) }.mapError { PublishingFailure(cause: "\($0)") }
        } done: { [weak self] records in
            guard let self, streams[group]?.number == number else { return }
            switch records {
            case .failure(let failure): failStream(group, "its records cannot be read: \(failure.cause)")
            case .success(let found):
                streams[group]?.log.isReading = false
                streams[group]?.log.advance(
                    to: found.nextOffset, sent: found.records.last.map { $0.offset + 1 }, bytes: found.byteCount)
                if !found.records.isEmpty { streams[group]?.stream.send(found.records) }
                if let partition = context.engine.partition(group) { publish(partition, at: context.environment.clock.now) }
            }
        }
    }

    private func handle(_ event: PublishingEvent, of group: RaftGroupID, _ number: Int) {
        guard streams[group]?.number == number else { return }
        switch event {
        case .taken(let offset):
            streams[group]?.log.take(before: offset)
            if context.configuration.mutant == .publishedTooEarly { streams[group]?.log.store(before: offset) }
        case .stored(let offset):
            streams[group]?.log.store(before: offset)
            pauses[group] = nil
        case .broken(let reason): failStream(group, reason)
        }
    }

    /// Closes a stream after a failure. The records that the target has not stored are sent again later.
    private func failStream(_ group: RaftGroupID, _ reason: String) {
        if let log = streams[group]?.log { context.engine.partition(group)?.publishing.notePublished(to: log.stored) }
        closeStream(group)
        pause(group, reason)
    }

    private func pause(_ group: RaftGroupID, _ reason: String) {
        let isFirstFailure = pauses[group] == nil
        pauses[group, default: PublishingPause()].begin(at: context.environment.clock.now, because: reason)
        guard let partition = context.engine.partition(group), isFirstFailure else { return }
        let place = partition.settings.place
        context.environment.log(
            .warning,
            "publishing \(partition.settings.topicName)-\(place.partition) failed and will be retried from offset \(partition.publishing.publishedTo); some records may be delivered twice: \(reason)"
        )
    }
}

/// The stream of one partition to the other system.
private struct PublishedStream {
    /// Distinguishes its events from late events of an earlier stream.
    let number: Int
    let target: PublishedPartition
    let stream: any PublishingStream
    var log: PublishedLog
}

private struct PublishingPause {
    private(set) var until = Instant.origin
    private(set) var reason = ""
    private var pause = RetryPause(.seconds(1) ... .seconds(60))

    mutating func begin(at now: Instant, because reason: String) {
        self.reason = reason
        until = now + pause.failed()
    }
}

extension Partition {
    /// The partition in the other system that this one is published to.
    fileprivate var target: PublishedPartition? {
        var target = settings.published
        target?.partition = settings.place.partition
        return target
    }
}

private struct PublishingFailure: Error, Sendable {
    var cause: String
}
