import ArchiveFormat
import ClusterMetadata
import Environment
import Gateway
import KafkaProtocol
import Node
import Raft
import Replication
import Storage
import TieredStorage

/// On the controller, claims an archive that has no owner, and keeps the cluster's part of the manifest up to date. Runs on the home core.
///
/// Every node notes which topics are deleted, because it may become the controller before the manifest says so.
final class ClusterArchiver: CoreService {
    /// What the controller of one term has done.
    private struct Leadership {
        let term: Term
        let since: Instant
        /// The metadata that the manifest is known to match.
        var written: (version: UInt64, ownerEpoch: UInt32, content: ClusterManifest)?
        var archiveID = ""
        var attempts: Int64 = 0
        var pause = RetryPause(.seconds(1) ... .seconds(32))
        var pausedUntil = Instant.origin
        let sweeper: DeletedTopicSweeper
    }

    private struct Written: Sendable {
        var content: ClusterManifest
        /// nil if nothing had changed.
        var outcome: ClusterManifestWriter.Outcome?
    }

    private static let interval: Duration = .seconds(1)
    /// How long the partitions of a restarted node may take to report their objects.
    private static let reportTimeMax: Duration = .seconds(5)
    private static let subject = JobSubject.named("the cluster's manifest")
    /// Deletions that a node remembers. The objects of topics beyond that stay in the store.
    private static let deletionsMax = 100_000

    private let context: CoreContext
    private let status: ArchiveStanding
    private let watch: JobWatch
    private let store: OwnedArchive
    private let participant: Int
    private var next = Instant.origin
    private var isBusy = false
    private var leadership: Leadership?
    /// The topics that use the archive, or did so earlier.
    private var topics: [KafkaUUID: TopicRecord] = [:]
    private var topicsVersion: UInt64?
    private var deletions: [ClusterManifestWriter.Deletion] = []
    /// The latest flush, and the version of the metadata that it waits for.
    private var flushing = (serial: 0, version: UInt64(0))

    init(_ context: CoreContext, status: ArchiveStanding, store: OwnedArchive) {
        self.context = context
        self.status = status
        watch = context.environment.watchArchiveUpkeep()
        self.store = store
        participant = status.flushes.addParticipant()
        if let image = context.imageAtStart { noteTopics(of: image) }
    }

    func metadataChanged(_ delta: MetadataDelta, _ image: MetadataImage) {
        // A topic may be gone again before the next turn looks at it.
        for id in delta.topicsConfigured.union(delta.created.map(\.topic)) {
            guard let topic = image.topic(id: id), topic.writesToArchive else { continue }
            if topics.isEmpty { next = .origin }
            // A flush's recovery point may enable tiered storage for a dead-letter topic, which the manifest must then show.
            if topics[id] == nil, delta.topicsConfigured.contains(id) { flushing.version = max(flushing.version, image.version) }
            topics[id] = topic
            topicsVersion = nil
        }
    }

    func turn(at now: Instant) -> Instant? {
        let serial = status.flushes.serial(at: now)
        guard now >= next || serial ?? 0 > flushing.serial else { return next }
        next = now + (serial == nil ? Self.interval : ArchiveFlushes.interval)
        guard let controller = context.gateway.controller else { return next }
        let image = controller.image
        let isLeading = controller.isLeading
        if leadership?.term != (isLeading ? controller.replica.term : nil) {
            leadership?.sweeper.stop()
            let term = controller.replica.term
            leadership =
                isLeading
                ? Leadership(term: term, since: now, sweeper: DeletedTopicSweeper(context, store: store)) : nil
            watch.noteSuccess(of: Self.subject)
        }
        if topicsVersion != image.version { noteTopics(of: image) }
        if let serial, serial > flushing.serial {
            flushing = (serial, image.version)
            leadership?.pausedUntil = now
        }
        let archiveID = context.configuration.brokerSettings(in: image)[BrokerConfigs.archiveID]
        if !isBusy, leadership?.archiveID != archiveID {
            leadership?.archiveID = archiveID
            leadership?.written = nil
        }
        if let leadership {
            leadership.sweeper.turn(at: now)
            if !isBusy, now >= leadership.pausedUntil { startJob(image, leadership) }
        }
        if let serial { status.flushes.note(flushProgress, serial: serial, from: participant) }
        return next
    }

    private func noteTopics(of image: MetadataImage) {
        topicsVersion = image.version
        for topic in image.topics.values where topic.writesToArchive { topics[topic.id] = topic }
        let gone = topics.values.filter { image.topicNames[$0.id] == nil }.sorted { ($0.name, "\($0.id)") < ($1.name, "\($1.id)") }
        for topic in gone { topics[topic.id] = nil }
        deletions += gone.map { ClusterManifestWriter.Deletion(ClusterManifest.Topic($0), isRecent: leadership != nil) }
        if deletions.count > Self.deletionsMax, !isBusy { deletions.removeFirst(deletions.count - Self.deletionsMax) }
    }

    private var flushProgress: ArchiveFlushes.Progress {
        guard let leadership, !topics.isEmpty, leadership.written?.version ?? 0 < flushing.version else { return ArchiveFlushes.Progress() }
        let isFailing = leadership.pause.failures > 0 || status.obstacle != nil
        return ArchiveFlushes.Progress(waiting: isFailing ? 0 : 1, failing: isFailing ? 1 : 0)
    }

    private func startJob(_ image: MetadataImage, _ leadership: Leadership) {
        let broker = context.configuration.brokerSettings(in: image)
        if case .owned(let epoch) = store.standing {
            let isCurrent = leadership.written?.version == image.version && leadership.written?.ownerEpoch == epoch
            if !isCurrent || !deletions.isEmpty || !leadership.sweeper.swept.isEmpty { write(image, broker, epoch, leadership) }
        } else if store.standing == .unknown, broker[BrokerConfigs.archiveID].isEmpty {
            let ours = topics.values.sorted { $0.name < $1.name }.map { ClusterManifest.Topic($0) }
            let deleted = deletions.filter(\.isRecent).map(\.topic)
            // A cluster with a mark has had an archive, so the operator has deleted its id in order to begin a new one.
            let isConfirmed = ArchiveMark(in: image) != nil || broker[BrokerConfigs.archiveTakeoverEpoch] == 0
            let hasObjects = status.hasObjects
            let mayLackReports = context.hadEarlierLife && context.environment.clock.now - leadership.since < Self.reportTimeMax
            guard isConfirmed || hasObjects || !mayLackReports else { return }
            let claim = ArchiveClaim(for: "\(image.clusterID)", topics: ours, deleted: deleted, expectsObjects: !isConfirmed && hasObjects)
            if !ours.isEmpty || !deleted.isEmpty { make(claim, for: "\(image.clusterID)", leadership.term) }
        } else {
            // ``ArchiveOwnerWatch`` reports why.
            watch.noteSuccess(of: Self.subject)
        }
    }

    /// Ends a job. A failure is reported, and delays the next one.
    private func finish(_ term: Term, failure: String?) {
        isBusy = false
        guard leadership?.term == term else { return }
        if let failure, leadership?.pause.failures == 0 { context.environment.log(.warning, failure) }
        watch.noteOutcome(of: Self.subject, failure: failure)
        if failure == nil {
            leadership?.pause.reset()
        } else if let pause = leadership?.pause.failed() {
            leadership?.pausedUntil = context.environment.clock.now + pause
        }
    }

    // MARK: - Claiming the archive

    private func make(_ claim: ArchiveClaim, for clusterID: String, _ term: Term) {
        var random = context.environment.random(for: "archive id")
        let store = store.base
        let newID = "\(KafkaUUID.random(using: &random))"
        isBusy = true
        context.gateway.runtime.runOnLane(context.environment.archivingLane) { environment -> Result<ArchiveOwner, ObjectStoreError> in
            do {
                return .success(try claim.make(newArchiveID: newID, at: environment.clock.wallTime, in: store))
            } catch {
                return .failure(error as? ObjectStoreError ?? .notOwner("\(error)"))
            }
        } done: { [weak self] (result: Result<ArchiveOwner, ObjectStoreError>) in
            switch result {
            case .success(let owner) where owner.clusterID == clusterID: self?.record(owner, term)
            case .success(let owner): self?.finish(term, failure: OwnedArchive.Standing.foreign(owner).refusal)
            case .failure(let error): self?.finish(term, failure: "cannot take ownership of the archive: \(error)")
            }
        }
    }

    /// Stores the archive's id in the metadata. From then on, a node with another prefix writes nothing.
    private func record(_ owner: ArchiveOwner, _ term: Term) {
        guard let controller = context.gateway.controller else { return finish(term, failure: nil) }
        let name = BrokerConfigs.archiveID.name
        controller.perform { image -> MetadataDecision<Void> in
            guard image.brokerConfigs[MetadataImage.clusterDefaults]?[name] ?? "" == "" else { return MetadataDecision([], ()) }
            let updates = [
                ConfigUpdate(name: name, value: owner.archiveID), ConfigUpdate(name: BrokerConfigs.archiveTakeoverEpoch.name, value: nil),
            ]
            return MetadataDecision([.setBrokerConfigs(node: MetadataImage.clusterDefaults, updates)], ())
        } done: { [weak self] result in
            if case .failure(let error) = result {
                self?.finish(term, failure: "cannot record the archive's id: \(error)")
            } else {
                self?.context.environment.log(.info, "this cluster owns archive \(owner.archiveID), with owner epoch \(owner.epoch)")
                self?.finish(term, failure: nil)
            }
        }
    }

    // MARK: - Writing the manifest

    private func write(_ image: MetadataImage, _ broker: BrokerSettings, _ ownerEpoch: UInt32, _ current: Leadership) {
        let store = store
        let deletions = deletions
        let swept = current.sweeper.swept
        let term = current.term
        let known = current.written?.ownerEpoch == ownerEpoch && deletions.isEmpty && swept.isEmpty ? current.written?.content : nil
        let stamp = ManifestFile.Stamp(rank: Int64(clamping: term.rawValue), sequence: current.attempts)
        leadership?.attempts += 1
        isBusy = true
        context.gateway.runtime.runOnLane(context.environment.archivingLane) { environment -> Result<Written, ObjectStoreError> in
            // Most changes of the metadata, such as new producer ids, do not concern the manifest.
            let content = ClusterManifest(of: image, broker: broker)
            guard content != known else { return .success(Written(content: content)) }
            do {
                let writer = ClusterManifestWriter(content, deletions: deletions, swept: swept)
                let outcome = try writer.write(ownerEpoch: ownerEpoch, stamp: stamp, at: environment.clock.wallTime, to: store)
                return .success(Written(content: content, outcome: outcome))
            } catch {
                return .failure(error as? ObjectStoreError ?? .notOwner("\(error)"))
            }
        } done: { [weak self] (result: Result<Written, ObjectStoreError>) in
            guard let self else { return }
            switch result {
            case .success(let written):
                self.deletions.removeFirst(deletions.count)
                if leadership?.term == term { leadership?.written = (image.version, ownerEpoch, written.content) }
                if let outcome = written.outcome {
                    current.sweeper.adopt(outcome.deletedTopics, ownerEpoch: ownerEpoch, forgetting: swept)
                    logAbandoned(outcome.abandoned)
                    if outcome.hasChanged { status.noteClusterWrite() }
                }
                finish(term, failure: nil)
            case .failure(let error):
                // One copy may have been written.
                if leadership?.term == term { leadership?.written = nil }
                finish(term, failure: "cannot write the archive's manifest: \(error)")
            }
        }
    }

    private func logAbandoned(_ topics: [ClusterManifest.Topic]) {
        for topic in topics {
            let prefix = ArchivePlace.prefix(ofTopic: topic.folder, id: topic.id)
            context.environment.log(
                .warning, "the cluster no longer has \(topic.name), but this node has not seen its deletion: \(prefix) stays in the archive"
            )
        }
    }
}
