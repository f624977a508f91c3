import ArchiveFormat
import ClusterMetadata
import Environment
import Gateway
import Node
import Replication
import Storage
import TieredStorage

/// Keeps the `ArchiveMark`, which tells the archive's owner from a copy of it. Runs on the home core.
///
/// The controller moves the mark after it has written a recovery point or changed the cluster's manifest. It also does so when a node
/// stops or returns, because that is when backups are made. A node that finds the archive ahead of the cluster records that in the mark,
/// which stops all nodes until the operator asks for a takeover.
final class ArchiveMarker: CoreService {
    private enum Step {
        case commit(ArchiveMark, also: [MetadataCommand] = [])
        case publish(ArchiveMark)
        case takeOver(ArchiveMark)
    }

    /// The changes that a mark stands for.
    private struct Changes: Equatable {
        var writes = 0
        /// nil until this controller has written something. Before that, it may belong to a copy whose partitions are outdated.
        var living: Set<NodeID>?
    }

    private static let interval: Duration = .seconds(1)
    private static let subject = JobSubject.named("the owner's mark")

    private let context: CoreContext
    private let status: ArchiveStanding
    private let watch: JobWatch
    private let store: OwnedArchive
    private let participant: Int
    private var random: SeededRandom
    private var next = Instant.origin
    private var isBusy = false
    private var pause = RetryPause(.seconds(1) ... .seconds(30))
    private var pausedUntil = Instant.origin
    /// What the mark in the metadata stands for.
    private var committed = Changes()
    /// The writes that the mark in the store stands for.
    private var publishedWrites = 0

    init(_ context: CoreContext, status: ArchiveStanding, store: OwnedArchive) {
        self.context = context
        self.status = status
        watch = context.environment.watchArchiveUpkeep()
        self.store = store
        participant = status.flushes.addParticipant()
        random = context.environment.random(for: "archive marks")
    }

    func turn(at now: Instant) -> Instant? {
        let serial = status.flushes.serial(at: now)
        guard now >= next || serial != nil else { return next }
        next = now + Self.interval
        let writes = status.clusterWrites
        if context.gateway.controller?.isLeading != true || store.scope == nil {
            committed = Changes(writes: writes)
            publishedWrites = writes
        }
        // The store learns of a new mark a moment after the controller's image.
        if !isBusy, let controller = context.gateway.controller, store.expected.mark == ArchiveMark(in: controller.image) {
            let changes = changes(writes: writes)
            if let step = nextStep(for: changes, controller) {
                if now >= pausedUntil { run(step, for: changes, controller) }
            } else {
                publishedWrites = committed.writes
                noteOutcome(nil)
            }
        }
        if let serial {
            let open = writes == publishedWrites ? 0 : 1
            let isFailing = pause.failures > 0
            status.flushes.note(isFailing ? .init(failing: open) : .init(waiting: open), serial: serial, from: participant)
        }
        return next
    }

    private func changes(writes: Int) -> Changes {
        guard writes != committed.writes || committed.living != nil else { return committed }
        return Changes(writes: writes, living: context.liveCluster.presence.living)
    }

    // MARK: - Deciding

    private func nextStep(for changes: Changes, _ controller: MetadataMachine) -> Step? {
        let standing = store.standing
        let mark = store.expected.mark
        let scope: OwnedArchive.Scope
        switch standing {
        case .owned(let epoch): scope = OwnedArchive.Scope(archiveID: store.expected.archiveID, ownerEpoch: epoch)
        case .unconfirmed(let own), .outdated(let own, _, _): scope = own
        // Only a former owner can take the archive back.
        case .foreign(let owner) where owner.archiveID == store.expected.archiveID:
            scope = OwnedArchive.Scope(archiveID: owner.archiveID, ownerEpoch: owner.epoch)
        case .unknown, .foreign, .misplaced: return nil
        }
        if let mark, mark.archiveID == scope.archiveID, mark.ownerEpoch == scope.ownerEpoch + 1 {
            return controller.isLeading ? .takeOver(mark) : nil
        }
        let setting = BrokerConfigs.archiveTakeoverEpoch
        if controller.isLeading, let asked = context.configuration.brokerSettings(in: controller.image)[setting],
            asked == scope.ownerEpoch
        {
            let removal = MetadataCommand.setBrokerConfigs(
                node: MetadataImage.clusterDefaults, [ConfigUpdate(name: setting.name, value: nil)])
            return .commit(newMark(scope.archiveID, scope.ownerEpoch + 1, sequence: 1), also: [removal])
        }
        if case .foreign = standing { return nil }
        let current = mark?.scope == scope ? mark : nil
        if case .outdated(_, let reason, let isRecorded) = standing {
            guard !isRecorded else { return nil }
            var stopped = current ?? newMark(scope.archiveID, scope.ownerEpoch, sequence: 0)
            stopped.conflict = reason
            return .commit(stopped)
        }
        guard controller.isLeading, standing.refusal == nil else { return nil }
        if let current, current != store.storedMark { return .publish(current) }
        return changes == committed ? nil : .commit(newMark(scope.archiveID, scope.ownerEpoch, sequence: (current?.sequence ?? 0) + 1))
    }

    private func newMark(_ archiveID: String, _ ownerEpoch: UInt32, sequence: Int64) -> ArchiveMark {
        ArchiveMark(archiveID: archiveID, ownerEpoch: ownerEpoch, sequence: sequence, nonce: random.next())
    }

    // MARK: - Acting

    private func run(_ step: Step, for changes: Changes, _ controller: MetadataMachine) {
        isBusy = true
        switch step {
        case .commit(let mark, let others):
            let seen = store.expected.mark
            // If the mark has moved meanwhile, this node has only lagged behind.
            controller.perform { image -> MetadataDecision<Bool> in
                let isCurrent = ArchiveMark(in: image) == seen
                return MetadataDecision(isCurrent ? [mark.command] + others : [], isCurrent)
            } done: { [weak self] result in
                guard let self else { return }
                if case .success(true) = result {
                    committed = changes
                } else {
                    // The health verdict already says why the metadata cannot be changed.
                    pausedUntil = context.environment.clock.now + Self.interval
                }
                finish()
            }
        case .publish(let mark): runOnLane("cannot write the archive's mark") { [store] in try store.publish(mark) }
        case .takeOver(let mark):
            if pause.failures == 0 { context.environment.log(.info, "taking over the archive, with owner epoch \(mark.ownerEpoch)") }
            runOnLane("cannot take over the archive") { [store] in try store.takeOver(with: mark) }
        }
    }

    private func runOnLane(_ problem: String, _ job: @escaping @Sendable () throws -> Void) {
        context.gateway.runtime.runOnLane(context.environment.archivingLane) { _ -> String? in
            do {
                try job()
                return nil
            } catch {
                return "\(problem): \(error)"
            }
        } done: { [weak self] (failure: String?) in
            self?.noteOutcome(failure)
            self?.finish()
        }
    }

    private func noteOutcome(_ failure: String?) {
        guard failure != nil || pause.failures > 0 else { return }
        watch.noteOutcome(of: Self.subject, failure: failure)
        guard let failure else { return pause.reset() }
        if pause.failures == 0 { context.environment.log(.warning, failure) }
        pausedUntil = context.environment.clock.now + pause.failed()
    }

    private func finish() {
        isBusy = false
        next = .origin
        context.wake()
    }
}
