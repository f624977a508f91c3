import Environment
import KafkaProtocol
import NIOCore
import Storage

// Topics that are published to another system, too (`seaweedmq.topic`). The leader of a partition sends its committed records in order, and has the partition know
// how far they are stored there: whoever leads next goes on from that place. So none is left out, and some may come twice.

struct PublishingSchedule {
    /// Whether any partition here is to be published.
    var isNeeded = false
    var partitions: [Partition] = []
    var streams: [RaftGroupID: PublishedStream] = [:]
    /// Since when this node leads.
    var begun: [RaftGroupID: Instant] = [:]
    /// After a failure.
    var pauses: [RaftGroupID: PublishingPause] = [:]
    var nextRound = Instant.origin
    var nextNumber = 0

    static let interval: Duration = .seconds(1)
    /// A broker of SeaweedMQ (4.18, 4.44) that ends the stream of one publisher while another begins closes what the second writes to, and dies of it. So the leader
    /// before is given time to be gone.
    static let courtesy: Duration = .seconds(5)
}

/// One partition's way to the other system.
struct PublishedStream {
    /// Events of an earlier stream may still be on their way.
    let number: Int
    /// Where it goes.
    let target: PublishedPartition
    let stream: any PublishingStream
    var log: PublishedLog
}

struct PublishingPause {
    private(set) var until = Instant.origin
    private var next = Self.shortest

    private static let shortest: Duration = .seconds(1)
    private static let longest: Duration = .seconds(60)

    mutating func begin(at now: Instant) {
        until = now + next
        next = min(next * 2, Self.longest)
    }
}

extension NodeCore {
    /// Bytes of a partition's log that are read at a time.
    private static let pieceBytesMax = 512 << 10

    /// - Returns: when it is to be looked at next; nil: nothing is published here.
    func publishLogs(at now: Instant) -> Instant? {
        guard publishing.isNeeded || !publishing.partitions.isEmpty else { return nil }
        if now >= publishing.nextRound { beginPublishingRound(at: now) }
        for partition in publishing.partitions { publish(partition, at: now) }
        return publishing.nextRound
    }

    private func beginPublishingRound(at now: Instant) {
        publishing.nextRound = now + PublishingSchedule.interval
        publishing.partitions = engine.published
        for partition in publishing.partitions {
            guard let stream = publishing.streams[partition.group] else { continue }
            partition.notePublished(to: stream.log.stored)
            // The topic was given another name there, or more partitions.
            if partition.target != stream.target { endPublishing(partition.group) }
        }
        let groups = Set(publishing.partitions.map(\.group))
        for group in publishing.streams.keys.sorted() where !groups.contains(group) { endPublishing(group) }
        publishing.pauses = publishing.pauses.filter { groups.contains($0.key) }
        publishing.begun = publishing.begun.filter { groups.contains($0.key) }
    }

    private func endPublishing(_ group: RaftGroupID) { publishing.streams.removeValue(forKey: group)?.stream.close() }

    private func publish(_ partition: Partition, at now: Instant) {
        let group = partition.group
        guard partition.isPublishing else {
            publishing.begun[group] = nil
            return endPublishing(group)
        }
        if publishing.streams[group] == nil { openStream(partition, at: now) }
        // However many partitions wait for a slow queue, together they keep no more than a sixteenth of the memory for records.
        let share = max(
            1, node.configuration.limits.memory.bytesMax / 16 / node.environment.cores.coreCount / max(1, publishing.streams.count))
        guard let (number, log) = publishing.streams[group].map({ ($0.number, $0.log) }), !log.isReading, log.hasRoom(within: share),
            log.next < partition.lastStableOffset
        else { return }
        publishing.streams[group]?.log.isReading = true
        // What retention has taken meanwhile is gone for everybody.
        let next = max(log.next, partition.logStart)
        var request = ReadRequest(offset: next, bytesMax: min(share, Self.pieceBytesMax), atLeastOneBatch: true)
        request.committedOnly = true
        engine.read(request, from: group) { [weak self] read in self?.take(read, from: next, of: group, number) }
    }

    private func openStream(_ partition: Partition, at now: Instant) {
        let group = partition.group
        let begun = publishing.begun[group] ?? now
        publishing.begun[group] = begun
        guard now >= begun + PublishingSchedule.courtesy, now >= publishing.pauses[group]?.until ?? now, let published = partition.target
        else { return }
        guard let publisher = node.configuration.publisher else {
            return pausePublishing(group, "this node has no SeaweedMQ broker configured: set seaweedmq.broker as on the other nodes")
        }
        let number = publishing.nextNumber
        publishing.nextNumber += 1
        let inbox = node.inboxes[index]
        let stream = publisher.open(published) { event in inbox.post { $0.take(event, of: group, number) } }
        publishing.streams[group] = PublishedStream(
            number: number, target: published, stream: stream, log: PublishedLog(from: partition.publishedTo))
    }

    private func take(_ read: Result<ReadOutcome, StorageError>, from offset: Int64, of group: RaftGroupID, _ number: Int) {
        guard publishing.streams[group]?.number == number else { return }
        let outcome: ReadOutcome
        switch read {
        case .success(let read): outcome = read
        case .failure(let error): return breakOff(group, "its records cannot be read: \(error)")
        }
        let limit = node.configuration.limits.recordLog.searchBytesMax
        gateway.runtime.runOnLane { _ in
            Result { try CommittedRecords(outcome, from: offset, limit: limit) }.mapError { PublishingFailure(cause: "\($0)") }
        } done: { [weak self] records in
            guard let self, publishing.streams[group]?.number == number else { return }
            switch records {
            case .failure(let failure): breakOff(group, "its records cannot be read: \(failure.cause)")
            case .success(let found):
                publishing.streams[group]?.log.isReading = false
                publishing.streams[group]?.log.advance(
                    to: found.nextOffset, sent: found.records.last.map { $0.offset + 1 }, bytes: found.byteCount)
                if !found.records.isEmpty { publishing.streams[group]?.stream.send(found.records) }
                if let partition = engine.partition(group) { publish(partition, at: node.environment.clock.now) }
            }
        }
    }

    private func take(_ event: PublishingEvent, of group: RaftGroupID, _ number: Int) {
        guard publishing.streams[group]?.number == number else { return }
        switch event {
        case .taken(let offset):
            publishing.streams[group]?.log.take(before: offset)
            if node.configuration.mutant == .publishedTooEarly { publishing.streams[group]?.log.store(before: offset) }
        case .stored(let offset):
            publishing.streams[group]?.log.store(before: offset)
            publishing.pauses[group] = nil
        case .broken(let why): breakOff(group, why)
        }
    }

    /// What is not stored is sent again, later.
    private func breakOff(_ group: RaftGroupID, _ why: String) {
        if let log = publishing.streams[group]?.log { engine.partition(group)?.notePublished(to: log.stored) }
        endPublishing(group)
        pausePublishing(group, why)
    }

    private func pausePublishing(_ group: RaftGroupID, _ why: String) {
        let isNews = publishing.pauses[group] == nil
        publishing.pauses[group, default: PublishingPause()].begin(at: node.environment.clock.now)
        guard let partition = engine.partition(group), isNews else { return }
        let place = partition.settings.place
        node.environment.log(
            .warning,
            "publishing \(place.topic)-\(place.partition) failed and will be retried from offset \(partition.publishedTo); some records may be delivered twice: \(why)"
        )
    }
}

extension Partition {
    /// Where it is published to.
    fileprivate var target: PublishedPartition? {
        var target = settings.published
        target?.partition = settings.place.partition
        return target
    }
}

private struct PublishingFailure: Error, Sendable {
    var cause: String
}
