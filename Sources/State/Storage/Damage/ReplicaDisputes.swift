package import Environment
import Raft
import RecordLog
import Replication

/// Follows up the offsets at which the replicas of a core's partitions differ, until they agree again.
///
/// Each replica judges only its own copy. One that a majority outvotes marks its batches as damaged, and `SegmentRepairs` replaces them.
package final class ReplicaDisputes {
    private final class Dispute {
        let partition: PartitionView
        /// What the next round examines.
        var offsets: Range<Int64>
        /// Where the current round continues; nil between rounds.
        var position: Int64?
        /// Where the current round first failed to find agreement.
        var firstOpen: Int64?
        var due = Instant.origin
        /// Nil until this replica has seen a difference in a round.
        var problem: NodeProblem?

        init(_ partition: PartitionView, offsets: Range<Int64>) {
            self.partition = partition
            self.offsets = offsets
        }
    }

    let peers: any RepairPeers
    private let environment: any NodeEnvironment
    private let core: Int
    private var disputes: [RaftGroupID: Dispute] = [:]
    /// The steps of all disputes run one at a time, and not before this; nil while one is running.
    private var nextStep: Instant? = .origin
    /// Describes one of the disputes; nil if no replicas are known to differ.
    package private(set) var problem: NodeProblem?

    private static let stepPause: Duration = .milliseconds(100)
    private static let roundPause: Duration = .seconds(3)

    package init(environment: any NodeEnvironment, core: Int, peers: any RepairPeers) {
        self.environment = environment
        self.core = core
        self.peers = peers
    }

    package var isEmpty: Bool { disputes.isEmpty }

    /// The offsets of each partition that are not known to agree.
    package var openOffsets: [RaftGroupID: Range<Int64>] { disputes.mapValues(\.offsets) }

    /// Has these offsets compared with all other voters.
    package func open(_ offsets: Range<Int64>, of partition: Partition) { open(offsets, in: partition.state.view) }

    func open(_ offsets: Range<Int64>, in partition: PartitionView) {
        if let known = disputes[partition.group], known.partition == partition {
            if offsets.lowerBound < known.offsets.lowerBound, known.position != nil { known.firstOpen = offsets.lowerBound }
            known.offsets = min(known.offsets.lowerBound, offsets.lowerBound)..<max(known.offsets.upperBound, offsets.upperBound)
        } else {
            disputes[partition.group] = Dispute(partition, offsets: offsets)
        }
        environment.cores.wake(core: core)
    }

    /// - Returns: when the next step is due.
    package func turn(at now: Instant) -> Instant? {
        guard !disputes.isEmpty, let nextStep,
            let dispute = disputes.values.min(by: { ($0.due, $0.partition.group) < ($1.due, $1.partition.group) })
        else { return nil }
        guard max(nextStep, dispute.due) <= now else { return max(nextStep, dispute.due) }
        self.nextStep = nil
        step(dispute)
        return nil
    }

    private func step(_ dispute: Dispute) {
        let checksums = ReplicaChecksums(partition: dispute.partition, peers: peers)
        let nodes = checksums.others
        let start = dispute.position ?? dispute.offsets.lowerBound
        guard !nodes.isEmpty else {
            // One of two replicas may have been left out. The comparison resumes when both vote again.
            let awaitsVoter = !dispute.partition.isRemoved && !dispute.partition.replica.configuration.learners.isEmpty
            dispute.firstOpen = awaitsVoter ? dispute.firstOpen ?? start : nil
            return finishStep(of: dispute, next: nil)
        }
        dispute.position = start
        ReplicaChecksums.read(start..<Int64.max, of: dispute.partition) { [weak self] list in
            guard let self else { return }
            guard let list else {
                dispute.firstOpen = dispute.firstOpen ?? start
                return finishStep(of: dispute, next: nil)
            }
            let comparison = ReplicaComparison(own: list.batches, voterCount: nodes.count + 1)
            collect(from: nodes[...], into: comparison, of: start..<list.end, dispute)
        }
    }

    private func collect(from nodes: ArraySlice<NodeID>, into comparison: ReplicaComparison, of offsets: Range<Int64>, _ dispute: Dispute) {
        guard let node = nodes.first else { return judge(comparison, of: offsets, dispute) }
        let checksums = ReplicaChecksums(partition: dispute.partition, peers: peers)
        checksums.fetch(counterpartsOf: comparison.own[...], from: node, isDisputed: dispute.problem != nil) { [weak self] batches in
            var comparison = comparison
            if let batches { comparison.others.append((node, batches)) }
            self?.collect(from: nodes.dropFirst(), into: comparison, of: offsets, dispute)
        }
    }

    private func judge(_ comparison: ReplicaComparison, of offsets: Range<Int64>, _ dispute: Dispute) {
        let partition = dispute.partition
        let differences = comparison.differences
        guard !partition.isRemoved, let worst = differences.max(by: { $0.verdict < $1.verdict }) else {
            // A replica that did not respond may be the one that differs.
            let isComplete = comparison.others.count + 1 == comparison.voterCount
            if !isComplete { dispute.firstOpen = dispute.firstOpen ?? offsets.lowerBound }
            return finishStep(of: dispute, next: isComplete && offsets.upperBound < dispute.offsets.upperBound ? offsets.upperBound : nil)
        }
        dispute.firstOpen = dispute.firstOpen ?? offsets.lowerBound
        // Agreement counts only once it includes the step after the last difference.
        dispute.offsets = dispute.offsets.lowerBound..<max(dispute.offsets.upperBound, min(offsets.upperBound, .max - 1) + 1)
        let problem = Self.describe(worst, in: partition)
        if problem.remedy != dispute.problem?.remedy { environment.log(.error, "\(problem.text): \(problem.remedy)") }
        dispute.problem = problem
        switch worst.verdict {
        case .repairable: ComparedLog(partition.log).noteOutvoted(differences.filter { $0.verdict == .repairable }.map(\.batch))
        case .othersAreWrong: for node in worst.nodes { partition.replica.noteDamaged(on: node, for: Self.roundPause * 4) }
        case .beyondRepair: partition.replica.giveLeadership(toOneOf: worst.nodes)
        case .noMajority: break
        }
        // One rewrite should repair a whole segment. In the other cases, more differences would change nothing.
        finishStep(of: dispute, next: worst.verdict == .repairable ? offsets.upperBound : nil)
    }

    /// - Parameter next: where the round continues; nil ends it.
    private func finishStep(of dispute: Dispute, next: Int64?) {
        let now = environment.clock.now
        dispute.position = next
        dispute.due = next == nil ? now + Self.roundPause : now
        nextStep = now + Self.stepPause
        if next == nil {
            if let first = dispute.firstOpen.take() {
                dispute.offsets = first..<max(first + 1, dispute.offsets.upperBound)
            } else if disputes[dispute.partition.group] === dispute {
                disputes[dispute.partition.group] = nil
            }
        }
        problem = disputes.filter { $0.value.problem != nil }.min { $0.key < $1.key }?.value.problem
        environment.cores.wake(core: core)
    }

    private static func describe(_ difference: ReplicaComparison.Difference, in partition: PartitionView) -> NodeProblem {
        let nodes = "node " + difference.nodes.map { "\($0)" }.joined(separator: " and node ")
        let remedy =
            switch difference.verdict {
            case .othersAreWrong: "most replicas agree with this one; the other node repairs its replica, or reports why it cannot"
            case .repairable: "the node replaces its records with those that most replicas have"
            case .noMajority:
                "no majority agrees on either: start any replica that is down, or compare the copies with `martlet dump segment` and "
                    + "remove the wrong one with `martlet topics reassign`"
            case .beyondRepair:
                "most replicas have other transactions or leader epochs, so this one must be rebuilt: move it off this node with "
                    + "`martlet topics reassign`, and then back"
            }
        let text = "\(partition.name) has other records at offset \(difference.batch.offsets.lowerBound) than on \(nodes)"
        return NodeProblem(.damagedData, text, remedy: remedy)
    }
}
