import ClusterMetadata
import Environment
import Gateway
import PeerCalls
import Replication
package import Storage

/// Compacts the partitions of a core one at a time, beginning with the one that needs it most.
final class LogCompactor: CoreService {
    private enum State {
        case waiting(until: Instant)
        case compacting
    }

    /// The longest step is the sync of a new segment.
    private static let stepMax: Duration = .seconds(300)

    private let context: CoreContext
    private let watch: JobWatch
    private let steps: JobWatch
    private let featureServices: FeatureServices
    private var state: State

    init(_ context: CoreContext, featureServices: FeatureServices, at now: Instant) {
        self.context = context
        // A pass may take hours, so what counts is its failure, or a step that hangs.
        watch = context.environment.watch(.compaction, patience: .zero)
        steps = context.environment.watch(.compaction, patience: Self.stepMax)
        self.featureServices = featureServices
        state = .waiting(until: now)
    }

    func turn(at now: Instant) -> Instant? {
        if case .waiting(let next) = state, now >= next { compactNext(at: now) }
        guard case .waiting(let next) = state else { return nil }
        return next
    }

    private func compactNext(at now: Instant) {
        let settings = context.configuration.brokerSettings(in: context.gateway.metadata)
        let pause = settings[BrokerConfigs.logCleanerBackoff]
        state = .waiting(until: now + pause)
        let compacted = context.partitionFeatures.usesCompaction ? context.engine.compacted : []
        watch.forgetGroups { context.engine.partition($0)?.settings.compaction != nil }
        guard !compacted.isEmpty else { return }
        reportProgress(compacted)
        guard settings[BrokerConfigs.logCleanerEnable] else { return }
        // A pass both dates and expires tombstones.
        guard let wall = context.environment.clock.confirmedWallTime else { return state = .waiting(until: now + min(pause, .seconds(1))) }
        let budget = CompactionBudget(
            keyBytesMax: Int(settings[BrokerConfigs.logCleanerDedupeBufferSize]),
            freeBytesMin: 2 * context.limits.journal.freeBytesReserve)
        for observer in featureServices.observers { observer.compact(compacted, at: wall, budget) }
        guard let partition = compacted.mostUrgent(by: { $0.compactor.urgency(at: wall) }) else { return }
        state = .compacting
        let compactor = partition.compactor
        let group = partition.group
        compactor.compact(at: wall, budget, timing: steps) { [weak self] in
            guard let self else { return }
            // Continue soon, unless this pass failed. The pause leaves the disk to the journal, whose syncs are slower during a pass.
            let end = context.environment.clock.now
            state = .waiting(until: compactor.tally.trouble == nil ? end + min((end - now) * 2, pause) : now + pause)
            watch.noteOutcome(of: .group(group), failure: compactor.tally.trouble)
            context.replication.checkpoint([group], always: true)
            context.wake()
        }
    }

    /// Reports to the leaders how far this node has compacted its replicas.
    private func reportProgress(_ partitions: [Partition]) {
        var progress: [NodeID: [CompactedOffset]] = [:]
        for partition in partitions {
            guard let end = partition.compactionAgreement.offsetToReport, let leader = partition.leader, leader != context.nodeID else {
                continue
            }
            progress[leader, default: []].append(CompactedOffset(group: partition.group, end: end))
        }
        for (leader, groups) in progress.sorted(by: { $0.key < $1.key }) {
            let reported = Array(groups.prefix(CompactedOffsetsReport.partitionsMax))
            context.peerClient.notify(leader, of: CompactedOffsetsReport(voter: context.voter, partitions: reported))
        }
    }
}

extension [Partition] {
    package func mostUrgent(by urgency: (Partition) -> Double?) -> Partition? {
        compactMap { partition in urgency(partition).map { (partition, $0) } }.max { ($0.1, $1.0.group) < ($1.1, $0.0.group) }?.0
    }
}

extension CompactedOffsetsReport {
    /// Partitions in one report. Further partitions are reported when the leader has committed the progress of these.
    static let partitionsMax = 10_000
}
