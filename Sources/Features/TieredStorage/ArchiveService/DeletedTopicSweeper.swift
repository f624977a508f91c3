import ArchiveFormat
import ClusterMetadata
import Environment
import Gateway
import Node
import Storage
import TieredStorage

/// Deletes the objects of the topics that the manifest lists as deleted, one topic at a time. Lasts for one term of the controller.
///
/// The objects first stay for `ArchiveLimits.keepReplaced`, so that a cluster which became the owner by mistake does no final harm. A topic
/// that was restored a short time ago waits longer, because deleting it is how an operator begins to repeat a mistaken restore. Each topic
/// is swept twice, because an upload that was running during the deletion may end after the first sweep.
final class DeletedTopicSweeper {
    private struct Pending {
        var topic: ClusterManifest.Topic
        var due = Instant.origin
        var isSweptOnce = false
        var pause = RetryPause(.seconds(1) ... .seconds(64))
    }

    private enum Sweep: Sendable {
        case done
        case kept(for: Duration)
        case failed(String)
    }

    private static let subject = JobSubject.named("deleted topics")

    private let context: CoreContext
    private let watch: JobWatch
    private let store: OwnedArchive
    private var pending: [Pending] = []
    private var ownerEpoch: UInt32 = 0
    private var isRunning = false
    private var isStopped = false
    /// The ids of the topics that the manifest no longer has to list.
    private(set) var swept: Set<String> = []

    init(_ context: CoreContext, store: OwnedArchive) {
        self.context = context
        watch = context.environment.watchArchiveUpkeep()
        self.store = store
    }

    /// Takes the deleted topics of a manifest that has just been written.
    /// - Parameter dropped: the swept topics that it no longer lists.
    func adopt(_ topics: [ClusterManifest.Topic], ownerEpoch: UInt32, forgetting dropped: Set<String>) {
        swept.subtract(dropped)
        let known = Dictionary(pending.map { ($0.topic.id, $0) }) { first, _ in first }
        pending = topics.filter { !swept.contains($0.id) }.map { topic in
            known[topic.id].flatMap { $0.topic == topic ? $0 : nil } ?? Pending(topic: topic)
        }
        self.ownerEpoch = ownerEpoch
        turn(at: context.environment.clock.now)
    }

    func stop() {
        isStopped = true
        watch.noteSuccess(of: Self.subject)
    }

    func turn(at now: Instant) {
        guard !isRunning, !isStopped, store.standing == .owned(epoch: ownerEpoch), pending.contains(where: { now >= $0.due }),
            let time = context.environment.clock.confirmedWallTime
        else { return }
        let corrections = context.environment.clock.corrections
        for index in pending.indices where now >= pending[index].due {
            let deletedAt = corrections.actualTime(of: pending[index].topic.deletedAt ?? time)
            if let left = ObjectAges.left(of: context.limits.archive.keepReplaced, since: deletedAt, at: time) {
                pending[index].due = now + left
            }
        }
        guard let next = pending.first(where: { now >= $0.due }) else { return }
        let store = store
        let epoch = ownerEpoch
        let topic = next.topic
        // The first sweep has deleted the manifests, so the second goes by the listing alone.
        let partitions = next.isSweptOnce ? 0 : next.topic.partitions
        let keep = context.limits.archive.keepInherited
        isRunning = true
        context.gateway.runtime.runOnLane(context.environment.archivingLane) { _ -> Sweep in
            do {
                if let left = try store.inheritanceLeft(ofTopicID: topic.id, partitions: partitions, keep: keep, at: time, corrections) {
                    return .kept(for: left)
                }
                guard try store.confirmNow() == epoch else { return .failed("the archive has changed its owner") }
                try store.removeTopic(named: topic.folder, id: topic.id, partitions: partitions, ownerEpoch: epoch)
                return .done
            } catch {
                return .failed("\(error)")
            }
        } done: { [weak self] (sweep: Sweep) in
            self?.finish(topic, sweep)
        }
    }

    private func finish(_ topic: ClusterManifest.Topic, _ sweep: Sweep) {
        isRunning = false
        guard !isStopped, let index = pending.firstIndex(where: { $0.topic.id == topic.id }) else { return }
        let now = context.environment.clock.now
        switch sweep {
        case .failed(let failure):
            let text = "cannot remove the objects of the deleted topic \(topic.name) from the archive, will retry: \(failure)"
            if pending[index].pause.failures == 0 { context.environment.log(.warning, text) }
            watch.noteFailure(of: Self.subject, text)
            let pause = pending[index].pause.failed()
            pending[index].due = now + pause
            return
        case .kept(let left):
            context.environment.log(
                .info,
                "the deleted topic \(topic.name) was restored or taken over recently: its objects stay for \(left.components.seconds) s more"
            )
            pending[index] = Pending(topic: topic, due: now + left)
        case .done where pending[index].isSweptOnce: swept.insert(pending.remove(at: index).topic.id)
        case .done:
            pending[index] = Pending(topic: topic, due: now + context.limits.archive.secondSweepDelay, isSweptOnce: true)
        }
        if pending.allSatisfy({ $0.pause.failures == 0 }) { watch.noteSuccess(of: Self.subject) }
        turn(at: now)
    }
}
