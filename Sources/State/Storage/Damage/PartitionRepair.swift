import Environment
import NIOCore
import RecordLog
import Replication

/// Repairs the damaged segments of one replica.
///
/// A *probe* looks for a healthy copy of one damaged range. It is repeated as long as there is damage: it moves the leadership to that
/// copy, and keeps it there. After a successful probe, a *rewrite* creates the segment's next generation.
final class PartitionRepair {
    let partition: PartitionView
    private let copies: HealthyCopies
    /// Called when a probe or a rewrite has ended, so that the owner can start the next one.
    private let changed: () -> Void

    private(set) var isProbing = false
    private(set) var nextProbe = Instant.origin
    private var probes = 0
    private var probePause = RetryPause(.milliseconds(100) ... .milliseconds(6400))
    /// The damage for which the last probe found a copy.
    private var repairable: SegmentDamage?
    private var source: NodeID?

    private(set) var isRewriting = false
    private var nextRewrite = Instant.origin
    private var failedRewrites = 0
    /// Why the repair makes no progress.
    private(set) var trouble: String?

    private static let withoutSource = "the other copies are offline, on an older release, or not compacted as far as this one"

    private static let probeIntervalMax: Duration = .seconds(5)
    /// Requests share a connection with Raft's votes and heartbeats, so a response stays small.
    private static let pieceBytesMax = 256 << 10

    init(_ partition: PartitionView, peers: any RepairPeers, changed: @escaping () -> Void) {
        self.partition = partition
        self.changed = changed
        copies = HealthyCopies(partition: partition, peers: peers)
    }

    private var now: Instant { partition.environment.clock.now }

    /// New damage is probed at once.
    func damageFound() {
        nextProbe = .origin
        probePause.reset()
    }

    // MARK: - Probing

    func probe() {
        // Probe one damaged range per segment, round-robin: a segment without a healthy copy must not block the others.
        let candidates = partition.log.newestDamage
        guard !candidates.isEmpty else { return }
        let damage = candidates[probes % candidates.count]
        isProbing = true
        probes += 1
        nextProbe = now + Self.probeIntervalMax
        let first = max(damage.offsets.lowerBound, partition.log.startOffset)
        guard first < damage.offsets.upperBound else { return finishProbe(damage, isRepairable: true) }
        // If another replica leads, try it first: the request also stops it from handing the leadership back.
        let preferred = partition.isLeading ? source : partition.leader
        copies.fetch(first..<damage.offsets.upperBound, bytesMax: 1, first: preferred) { [self] outcome in
            guard !partition.isRemoved else { return finishProbe(damage, isRepairable: false) }
            partition.log.note(damage, hasNoHealthyCopy: outcome.response == .noHealthyCopy)
            // A replica that cannot be the source, such as one of an older release, can still serve the consumers.
            partition.replica.giveLeadership(toOneOf: outcome.source.map { [$0] } ?? outcome.undecided)
            guard case .records = outcome.response else {
                // The first probes often fail only because the other nodes are starting.
                if outcome.response == .unavailable, probePause.failures >= 5, trouble == nil { note(Self.withoutSource) }
                return recheck(damage)
            }
            source = outcome.source
            if trouble == Self.withoutSource { trouble = nil }
            finishProbe(damage, isRepairable: true)
        }
    }

    private func note(_ reason: String) {
        if reason != trouble { partition.environment.log(.warning, "\(partition.name) cannot be repaired yet: \(reason)") }
        trouble = reason
    }

    private func recheck(_ damage: SegmentDamage) {
        guard !isRewriting, let recheck = partition.log.recheck(damage) else { return finishProbe(damage, isRepairable: false) }
        partition.replica.runOnWorker { () -> Result<Void, RecordLogError> in
            Result { () throws(RecordLogError) in try recheck.run() }
        } done: { [self] result in
            if case .success = result, !partition.isRemoved {
                partition.log.forget(damage)
                partition.environment.log(.warning, "\(partition.name): \(damage.offsetsText) can be read again")
            }
            finishProbe(damage, isRepairable: false)
        }
    }

    private func finishProbe(_ damage: SegmentDamage, isRepairable: Bool) {
        isProbing = false
        if isRepairable {
            repairable = damage
            probePause.reset()
        } else {
            nextProbe = min(nextProbe, now + probePause.failed())
        }
        changed()
    }

    // MARK: - Rewriting

    /// Starts a rewrite if one is possible now.
    /// - Parameter repaired: called if it succeeds.
    func rewrite(repaired: @escaping () -> Void) {
        guard let damage = repairable, now >= nextRewrite else { return }
        // A snapshot that replaces the segments would give its files the same generation.
        guard !partition.replica.isFetchingSnapshot else { return }
        guard !partition.log.isCleaning else {
            nextProbe = min(nextProbe, now + .milliseconds(200))
            return partition.log.stopCleaning()
        }
        repairable = nil
        guard let repair = partition.log.beginRepair(of: damage) else { return }
        isRewriting = true
        let reserve = partition.limits.journal.freeBytesReserve
        run(repair, repaired) { repair throws(RecordLogError) in try repair.prepare(freeBytesMin: reserve) }
    }

    private func proceed(_ repair: SegmentRepair, _ repaired: @escaping () -> Void) {
        guard !partition.isRemoved else { return endRewrite() }
        switch repair.step {
        case .done: finish(repair, repaired)
        case .copy: run(repair, repaired) { repair throws(RecordLogError) in try repair.copy() }
        case .fetch(let offsets):
            let bytesMax = min(Self.pieceBytesMax, partition.limits.snapshots.pieceBytesMax)
            copies.fetch(offsets, bytesMax: bytesMax, first: source) { [self] outcome in
                guard case .records(let batches, let end) = outcome.response else {
                    return abandon(repair, "no healthy copy of offset \(offsets.lowerBound) is available")
                }
                source = outcome.source ?? source
                run(repair, repaired) { repair throws(RecordLogError) in try repair.fill(with: batches, through: end) }
            }
        }
    }

    private func run(
        _ repair: SegmentRepair, _ repaired: @escaping () -> Void,
        _ work: @escaping @Sendable (inout SegmentRepair) throws(RecordLogError) -> Void
    ) {
        // The files of a deleted partition are removed after the jobs that are waiting now, so no further job may create one.
        guard !repair.isStopped else { return abandon(repair, nil) }
        partition.replica.runOnWorker(on: partition.environment.cleaningLane) { () -> (SegmentRepair, RecordLogError?) in
            var repair = repair
            do throws(RecordLogError) { try work(&repair) } catch { return (repair, error) }
            return (repair, nil)
        } done: { [self] repair, failure in
            if let failure { abandon(repair, failure.description) } else { proceed(repair, repaired) }
        }
    }

    private func finish(_ repair: SegmentRepair, _ repaired: () -> Void) {
        failedRewrites = 0
        trouble = nil
        defer { endRewrite() }
        partition.log.finishRepair(repair)
        partition.environment.log(
            .warning, "\(partition.name): repaired \(repair.path), with \(repair.fetchedOffsetCount) offsets from a healthy copy")
        nextProbe = .origin
        repaired()
    }

    /// - Parameter reason: nil if the repair was stopped.
    private func abandon(_ repair: SegmentRepair, _ reason: String?) {
        if let reason { note(reason) }
        // A rewrite copies the whole segment, so retries back off, up to about five minutes.
        nextRewrite = now + .milliseconds(300 << min(failedRewrites, 10))
        failedRewrites += 1
        guard !partition.isRemoved else { return endRewrite() }
        partition.replica.runOnWorker(on: partition.environment.cleaningLane) { () -> Result<Void, RecordLogError> in
            Result { () throws(RecordLogError) in try repair.discard() }
        } done: { [self] discarded in
            if case .failure(let error) = discarded { partition.environment.log(.warning, "\(partition.name): \(error)") }
            if !partition.isRemoved { partition.log.finishRepair(repair) }
            nextProbe = min(nextProbe, nextRewrite)
            endRewrite()
        }
    }

    private func endRewrite() {
        isRewriting = false
        changed()
    }
}
