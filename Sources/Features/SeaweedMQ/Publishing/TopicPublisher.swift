import DisplayText
import Environment
import KafkaProtocol
import NIOCore
import Node
import Storage

/// Forwards the committed records of the partitions that this core leads to another system (`seaweedmq.topic`).
///
/// The leader sends the records in order, and logs in the partition how far the target has stored them. The next leader resumes from that
/// offset, so no record is skipped, and some may be sent twice. A new or recreated target starts at the log start offset.
final class TopicPublisher: FeatureObserver {
    private static let interval: Duration = .seconds(1)
    /// A new leader waits this long for the previous leader's stream to end. A SeaweedMQ broker (4.18, 4.44) crashes if one publisher's
    /// stream ends while another's begins, because it closes what the second one writes to.
    private static let takeoverDelay: Duration = .seconds(5)
    /// Bytes of a partition's log that are read at a time.
    private static let pieceBytesMax = 512 << 10

    private let context: CoreContext
    private let features: PartitionFeatures
    private let layouts: RowLayouts
    private var permissions: PublishingPermissions
    private var partitions: [Partition] = []
    private var streams: [RaftGroupID: PublishedStream] = [:] {
        didSet { streamCount.set(streams.count) }
    }
    private var streamCount: NodeTotal.Part
    /// When this node began to lead each partition.
    private var ledSince: [RaftGroupID: Instant] = [:]
    /// The backoff of each partition whose last stream failed.
    private var pauses: [RaftGroupID: PublishingPause] = [:]
    /// How many streams in a row the target has miscounted.
    private var miscounts: [RaftGroupID: Int] = [:]
    private let watch: JobWatch
    /// How far each partition that has a backlog was published in the last round.
    private var backlogs: [RaftGroupID: Int64] = [:]
    private var nextRound = Instant.origin
    private var nextNumber = 0

    init(_ context: CoreContext, features: PartitionFeatures, streamCount: NodeTotal) {
        self.context = context
        self.features = features
        self.streamCount = NodeTotal.Part(of: streamCount)
        layouts = RowLayouts(context: context)
        permissions = PublishingPermissions(context: context)
        let limit = context.limits.seaweedmq.stallMax
        watch = context.environment.watch(.publishing, patience: limit) { subject, cause in
            NodeProblem(
                .publishingStalled,
                "SeaweedMQ has stored no record of \(subject) for \(limit.milliseconds / 1000) s" + (cause.map { ": \($0)" } ?? ""),
                remedy: "check the SeaweedMQ broker and its filer, or remove the topic's seaweedmq.topic; "
                    + "if both are running, restart the broker, which may be deadlocked")
        }
    }

    private var isUsed: Bool { features.needingTurns.contains(.publishing) }

    var metrics: (any Sendable)? {
        isUsed ? PublishingMetrics(replicas: context.engine.published.compactMap(\.publishing.report)) : nil
    }

    func turn(at now: Instant) -> Instant? {
        guard isUsed || !partitions.isEmpty else { return nil }
        if now >= nextRound { beginRound(at: now) }
        if permissions.isOutdated { permissions.check(partitions) }
        for partition in partitions { publish(partition, at: now) }
        return nextRound
    }

    private func beginRound(at now: Instant) {
        nextRound = now + Self.interval
        partitions = context.engine.published
        permissions.check(partitions)
        for partition in partitions {
            partition.publishing.noteWaiting(at: now)
            if partition.publishing.isActive { updatePosition(of: partition) }
        }
        let groups = Set(partitions.map(\.group))
        for group in streams.keys.sorted() where !groups.contains(group) { closeStream(group) }
        pauses = pauses.filter { groups.contains($0.key) }
        ledSince = ledSince.filter { groups.contains($0.key) }
        reportProgress()
        reportSkipped()
        miscounts = miscounts.filter { groups.contains($0.key) }
        reportMiscounted()
    }

    private func updatePosition(of partition: Partition) {
        let group = partition.group
        let publishing = partition.publishing
        if let stream = streams[group], stream.target.partitionCount != partition.target?.partitionCount {
            // Partition 0 may be about to replace the target's partitions. The streams of all nodes must end before that.
            ledSince[group] = nil
            closeStream(group)
        }
        if publishing.isOutdated {
            closeStream(group)
            pauses[group] = nil
            return publishing.applySettings()
        }
        guard let stream = streams[group] else { return publishing.noteDeleted() }
        if let log = stream.log { publishing.notePublished(to: log.stored, skipped: log.skipped) } else { publishing.noteDeleted() }
        if stream.target != partition.target || stream.log != nil && publishing.lacksPosition { return closeStream(group) }
        if let format = stream.format, format.layout != layouts.layout(of: partition) { stream.isDraining = true }
        if stream.isDraining, stream.log?.isReading != true, (stream.log?.next ?? 0) <= publishing.publishedTo { closeStream(group) }
    }

    private func reportSkipped() {
        let affected = partitions.filter { $0.publishing.isActive && ($0.publishing.position?.skipped ?? 0) > 0 }
        let problem = affected.first.map { first in
            let command = ShownName(first.settings.topicName).command("martlet topics publishing", options: "--accept-loss --execute")
            let others = affected.count == 1 ? "" : ", as were records of \(affected.count - 1) more"
            return NodeProblem(
                .publishingSkipped,
                "up to \(first.publishing.position?.skipped ?? 0) records of \(first.name) were deleted before SeaweedMQ had stored them"
                    + others,
                remedy: "raise the topic's retention, then run `\(command)`")
        }
        context.problems.set("skipped publishing on core \(context.index)", problem)
    }

    /// A broker reloads a partition between two streams only if it has no other publisher or subscriber.
    private func reportMiscounted() {
        let problem = partitions.first { $0.publishing.isActive && miscounts[$0.group, default: 0] > 1 }.map {
            NodeProblem(
                .publishingStalled, "SeaweedMQ's broker miscounts the records of \($0.name), so groups at its Kafka gateway may skip some",
                remedy: "restart the broker; the problem clears with the next record")
        }
        context.problems.set("miscounted publishing on core \(context.index)", problem)
    }

    private func reportProgress() {
        let former = exchange(&backlogs, with: [:])
        for partition in partitions.filter(permissions.allows) where partition.publishing.isActive {
            let group = partition.group
            guard partition.publishing.publishedTo < partition.lastStableOffset else { continue }
            backlogs[group] = partition.publishing.publishedTo
            if backlogs[group] != former[group] { watch.noteSuccess(of: .group(group)) }
            if let failure = pauses[group]?.reason {
                watch.noteFailure(of: .group(group), failure)
            } else {
                watch.noteWork(on: .group(group))
            }
        }
        watch.forgetGroups { backlogs[$0] != nil }
    }

    private func closeStream(_ group: RaftGroupID) { streams.removeValue(forKey: group)?.stream?.close() }

    private func publish(_ partition: Partition, at now: Instant) {
        let group = partition.group
        guard partition.publishing.isActive, permissions.allows(partition) else {
            ledSince[group] = nil
            return closeStream(group)
        }
        if streams[group] == nil { openStream(partition, at: now) }
        guard let stream = streams[group] else { return }
        if stream.log == nil { start(stream, of: partition) }
        guard stream.log?.isReading == false, !stream.isDraining else { return }
        stream.log?.skip(to: partition.logStart)
        // All partitions that wait for a slow target together hold at most a sixteenth of the memory for records.
        let share = max(1, context.limits.memory.bytesMax / 16 / max(1, streamCount.total))
        guard let next = stream.log?.next, next < partition.lastStableOffset, stream.log?.hasRoom(within: share) == true else { return }
        stream.log?.isReading = true
        var request = ReadRequest(offset: next, bytesMax: min(share, Self.pieceBytesMax), atLeastOneBatch: true)
        request.committedOnly = true
        let number = stream.number
        context.engine.read(request, from: group) { [weak self] read in self?.decodeAndSend(read, from: next, of: group, number) }
    }

    /// The first offset depends on the target that the stream has found.
    private func start(_ stream: PublishedStream, of partition: Partition) {
        guard let found = stream.found, let layout = stream.format?.layout, stream.target == partition.target,
            let position = partition.publishing.start(inGeneration: found.generation, isEmpty: found.isEmpty, layout: layout)
        else { return }
        stream.log = PublishedLog(from: position.offset, skipped: position.skipped)
        partition.publishing.activity.noteStream(from: position)
        if let former = stream.formerGeneration, former != found.generation {
            context.environment.log(
                .info, "SeaweedMQ's topic \(position.destination) was recreated: publishing \(partition.name) from its start")
        }
    }

    private func openStream(_ partition: Partition, at now: Instant) {
        let group = partition.group
        let begun = ledSince[group] ?? now
        ledSince[group] = begun
        guard now >= begun + Self.takeoverDelay, now >= pauses[group]?.until ?? now, !partition.publishing.isOutdated,
            let target = partition.target
        else { return }
        guard let publisher = context.configuration.publisher else {
            return pause(group, "this node has no SeaweedMQ broker configured: set seaweedmq.broker as on the other nodes")
        }
        let position = partition.publishing.position
        let stream = PublishedStream(number: nextNumber, target: target, formerGeneration: position?.generation)
        let source = partition.settings.topicID
        nextNumber += 1
        streams[group] = stream
        layouts.prepare(partition) { [weak self] prepared in
            guard let self, streams[group] === stream else { return }
            switch prepared {
            case .failure(let failure): failStream(group, failure.cause)
            case .success(let format):
                var published = target
                published.generation = position?.generation
                published.source = source
                published.columns = format.rows?.columns
                published.hasNewColumns = format.layout != position?.layout
                let inbox = context.inbox
                let number = stream.number
                stream.format = format
                stream.stream = publisher.open(published) { event in
                    inbox.post { $0.service(TopicPublisher.self).handle(event, of: group, number) }
                }
            }
        }
    }

    private func decodeAndSend(_ read: Result<ReadOutcome, StorageError>, from offset: Int64, of group: RaftGroupID, _ number: Int) {
        guard streams[group]?.number == number else { return }
        invariant(streams[group]?.log?.next == offset, "a stream's position must not move during a read")
        let outcome: ReadOutcome
        switch read {
        case .success(let read): outcome = read
        case .failure(let error): return failStream(group, "its records cannot be read: \(error.cause)")
        }
        let limit = context.limits.recordLog.searchBytesMax
        let rows = streams[group]?.format?.rows
        context.gateway.runtime.runOnLane { _ in
            Result { try CommittedRecords(outcome, from: offset, limit: limit, rows: rows) }.mapError { PublishingFailure(cause: "\($0)") }
        } done: { [weak self] records in
            guard let self, streams[group]?.number == number else { return }
            switch records {
            case .failure(let failure): failStream(group, "its records cannot be read: \(failure.cause)")
            case .success(let found) where found.lacksSchema: sendUnlessColumnsChanged(found, of: group, number)
            case .success(let found): send(found, of: group)
            }
        }
    }

    /// The missing schema may be newer than the stream's columns. The next stream then reads the records again.
    private func sendUnlessColumnsChanged(_ found: CommittedRecords, of group: RaftGroupID, _ number: Int) {
        layouts.awaitRegistry { [weak self] failure in
            guard let self, let stream = streams[group], stream.number == number else { return }
            if let failure { return failStream(group, failure.cause) }
            if context.engine.partition(group).map(layouts.layout) == stream.format?.layout { return send(found, of: group) }
            stream.log?.isReading = false
            stream.isDraining = true
        }
    }

    private func send(_ found: CommittedRecords, of group: RaftGroupID) {
        guard let stream = streams[group], let partition = context.engine.partition(group) else { return }
        invariant(stream.log?.isReading == true, "the records of a read must be sent only once")
        stream.log?.isReading = false
        stream.log?.advance(to: found.nextOffset, sent: found.records.last.map { $0.offset + 1 }, bytes: found.byteCount)
        partition.publishing.activity.noteSent(found.records, undecoded: found.undecodedCount)
        if !found.records.isEmpty { stream.stream?.send(found.records) }
        publish(partition, at: context.environment.clock.now)
    }

    private func handle(_ event: PublishingEvent, of group: RaftGroupID, _ number: Int) {
        guard streams[group]?.number == number else { return }
        switch event {
        case .opened(let generation, let isEmpty): streams[group]?.found = (generation, isEmpty)
        case .taken(let offset):
            streams[group]?.log?.take(before: offset)
        case .stored(let offset):
            streams[group]?.log?.store(before: offset)
            context.engine.partition(group)?.publishing.activity.noteStored(before: offset)
            pauses[group] = nil
            if streams[group]?.isDraining == false { miscounts[group] = nil }
        case .miscounted:
            miscounts[group, default: 0] += 1
            streams[group]?.isDraining = true
        case .broken(let reason): failStream(group, reason)
        }
    }

    /// Closes a stream after a failure. The records that the target has not stored are sent again later.
    private func failStream(_ group: RaftGroupID, _ reason: String) {
        if let log = streams[group]?.log, let publishing = context.engine.partition(group)?.publishing {
            publishing.notePublished(to: log.stored, skipped: log.skipped)
        }
        closeStream(group)
        pause(group, reason)
    }

    private func pause(_ group: RaftGroupID, _ reason: String) {
        let isFirstFailure = pauses[group] == nil
        pauses[group, default: PublishingPause()].begin(at: context.environment.clock.now, because: reason)
        guard let partition = context.engine.partition(group), isFirstFailure else { return }
        context.environment.log(
            .warning,
            "publishing \(partition.settings.topicName)-\(partition.settings.index) failed and will be retried from offset \(partition.publishing.publishedTo); some records may be delivered twice: \(reason)"
        )
    }
}

/// The stream of one partition to the other system.
private final class PublishedStream {
    /// Distinguishes its events from late events of an earlier stream.
    let number: Int
    let target: PublishedPartition
    /// The target's generation as it was logged when the stream was opened.
    let formerGeneration: Int64?
    /// Both are nil until the columns are known.
    var format: RowLayouts.Prepared?
    var stream: (any PublishingStream)?
    /// nil until the stream is open.
    var found: (generation: Int64, isEmpty: Bool)?
    /// nil until the stream's first position is logged.
    var log: PublishedLog?
    /// The columns have changed, or the target has miscounted. The stream reads no more, and ends when its records are stored, so that the
    /// next one repeats none.
    var isDraining = false

    init(number: Int, target: PublishedPartition, formerGeneration: Int64?) {
        self.number = number
        self.target = target
        self.formerGeneration = formerGeneration
    }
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
        target?.partition = settings.index
        return target
    }
}
