import ArchiveFormat
import Coordination
import Environment
import Gateway
import GroupCoordinator
import NIOCore
import Node
import PeerCalls
import Raft
import Replication
import Storage
import TieredStorage
import TransactionCoordinator

/// Runs the steps of a recovery point on the Raft groups that a core leads. ``RecoveryAttempt`` sends them.
final class RecoverySteps: CoreService {
    private let context: CoreContext
    /// The committed state of group shards, until the controller has requested their offsets.
    private var captured: [RaftGroupID: (attempt: UInt64, image: GroupsImage, catalog: any GroupCatalog)] = [:]
    /// The transaction shards that had already stopped when an attempt began.
    private var stopped: [RaftGroupID: UInt64] = [:]
    /// When ``captured`` is dropped, because its attempt must have failed.
    private var expiry: Instant?

    private static let keptMax: Duration = .seconds(60)

    init(_ context: CoreContext) { self.context = context }

    func turn(at now: Instant) -> Instant? {
        if let due = expiry, due <= now {
            captured = [:]
            expiry = nil
        }
        return expiry
    }

    /// - Parameter done: gets the results for those of this core's Raft groups on which the step succeeded.
    func run(_ call: RecoveryStepCall, done: @escaping ([RecoveryMark]) -> Void) {
        let marks = call.marks.filter { context.owns($0.group) }
        switch call.step {
        case .holdCommits: done(marks.compactMap { holdCommits(in: $0.group, for: call.attempt) })
        case .captureOffsets: done(marks.compactMap { captureOffsets(of: $0.group, for: call.attempt) })
        case .captureEnds: done(marks.compactMap { captureEnds(of: $0.group) })
        case .releaseCommits: done(marks.filter { releaseCommits(in: $0.group, for: call.attempt) })
        case .confirmLeadership: confirmLeadership(marks, done)
        case .upload: done(marks.compactMap(upload))
        case .notePublished:
            for mark in marks {
                context.engine.partition(mark.group)?.leadingArchiver?.compactor.noteRecoveryPoint(stableOffset: mark.stableOffset)
            }
            done(marks)
        }
    }

    private func holdCommits(in group: RaftGroupID, for attempt: UInt64) -> RecoveryMark? {
        guard let shard = context.gateway.transactions[group] else { return nil }
        // A stopping node takes a last point. Its coordinators commit nothing more, but they finish no commit either.
        if shard.isLeading, shard.hasStopped {
            guard !shard.image.active.contains(where: { $0.value.phase == .committing }) else { return nil }
            stopped[group] = attempt
            return RecoveryMark(group: group, term: shard.replica.term.rawValue)
        }
        var unfinished: Int?
        shard.submit { transactions, decision in unfinished = transactions.commitHold.hold(for: attempt, &decision) }
        return unfinished.map { RecoveryMark(group: group, term: shard.replica.term.rawValue, value: Int64($0)) }
    }

    private func releaseCommits(in group: RaftGroupID, for attempt: UInt64) -> Bool {
        var wasHeld = stopped[group] == attempt
        context.gateway.transactions[group]?.submit { transactions, decision in
            wasHeld = transactions.commitHold.release(for: attempt, &decision)
        }
        return wasHeld
    }

    /// Copying the image takes constant time, so the commits are not held while the offsets are encoded.
    private func captureOffsets(of group: RaftGroupID, for attempt: UInt64) -> RecoveryMark? {
        guard let shard = context.gateway.coordinators[group], shard.isLeading else { return nil }
        let count = shard.image.groups.count
        if count > 0 {
            captured[group] = (attempt, shard.image, context.gateway.cluster.groupCatalog)
            expiry = context.environment.clock.now + Self.keptMax
        }
        return RecoveryMark(
            group: group, term: shard.replica.term.rawValue, value: Int64(count), stableOffset: shard.image.hasShareGroups ? 1 : 0)
    }

    private func captureEnds(of group: RaftGroupID) -> RecoveryMark? {
        guard let partition = context.engine.partition(group), partition.isLeading, !partition.isToBeRestored else { return nil }
        return RecoveryMark(
            group: group, term: partition.replica.term.rawValue, value: partition.highWatermark, stableOffset: partition.lastStableOffset)
    }

    private func confirmLeadership(_ marks: [RecoveryMark], _ done: @escaping ([RecoveryMark]) -> Void) {
        var confirmed: [RecoveryMark] = []
        var open = marks.count + 1
        let finishOne = {
            open -= 1
            if open == 0 { done(confirmed) }
        }
        for mark in marks {
            guard let replica = context.replication.replica(mark.group), replica.term.rawValue == mark.term else {
                finishOne()
                continue
            }
            replica.confirmLeadership { isLeading in
                if isLeading { confirmed.append(mark) }
                finishOne()
            }
        }
        finishOne()
    }

    /// - Returns: how far the manifest reaches; nil if the partition cannot upload.
    private func upload(_ mark: RecoveryMark) -> RecoveryMark? {
        guard let partition = context.engine.partition(mark.group), partition.isLeading, let archiver = partition.archiver else {
            return nil
        }
        archiver.flush(through: mark.value)
        let end = archiver.manifestEnd ?? -1
        return end >= mark.value || archiver.uploadTrouble == nil ? RecoveryMark(group: mark.group, value: end) : nil
    }

    /// Encodes the captured offsets of a shard on a worker thread, as a recovery point that has nothing else.
    func sendOffsets(_ call: RecoveryOffsetsCall, respond: @escaping @Sendable (ByteBuffer?) -> Void) {
        guard let (attempt, image, catalog) = captured[call.shard], attempt == call.attempt else { return respond(nil) }
        captured[call.shard] = nil
        context.environment.readLane.run {
            let wanted = Set(call.topics)
            var part = RecoveryPoint()
            for (name, group) in image.groups.inOrder {
                for topic in group.offsets.withoutDeletedTopics(in: catalog).topics where wanted.contains(topic.name) {
                    let offsets = topic.partitions.map { entry in
                        RecoveryPoint.Offset(partition: entry.partition, offset: entry.offset.offset, metadata: entry.offset.metadata)
                    }
                    part.offsets.append(RecoveryPoint.GroupOffsets(group: name, topic: topic.name, offsets: offsets))
                }
                for topic in group.membership.share?.topicNames ?? [] where wanted.contains(topic) {
                    var entry = RecoveryPoint.GroupOffsets(group: name, topic: topic, offsets: [])
                    entry.isShareGroup = true
                    part.offsets.append(entry)
                }
            }
            respond(part.encoded)
        }
    }
}
