import ClusterMetadata
import DequeModule
import Environment
import Gateway
import Node
import Raft
import Storage
import TieredStorage

/// Runs the tiered storage jobs of the partitions that this core leads, a few at a time and the most urgent first.
final class ArchiveUploader: FeatureObserver {
    private let context: CoreContext
    private let status: ArchiveStanding
    private let watch: JobWatch
    private let features: PartitionFeatures
    private let participant: Int
    private var nextRound = Instant.origin
    /// The latest flush, and when to look at its progress again.
    private var flushing = (serial: 0, next: Instant.origin)
    /// The partitions that may have a job. Each round sorts it anew.
    private var queue = Deque<RaftGroupID>()
    private var runningJobs = 0
    /// The bytes of the running jobs.
    private var memory: SharedLimit.Share
    private let prerequisites: [UploadPrerequisite]
    /// Their partitions, if they may have a job. They ignore the limits, because the uploads that wait for them may use those up.
    private var awaited: Set<RaftGroupID> = []

    init(_ context: CoreContext, status: ArchiveStanding, features: PartitionFeatures, memory: SharedLimit) {
        self.context = context
        self.status = status
        // The store's client has already retried.
        watch = context.environment.watch(.upload, patience: .zero)
        self.features = features
        self.memory = SharedLimit.Share(of: memory)
        prerequisites = ReplicatedState.allCases.compactMap(\.topicName).map { UploadPrerequisite(topic: $0, context) }
        participant = status.flushes.addParticipant()
    }

    func turn(at now: Instant) -> Instant? {
        let serial = status.flushes.serial(at: now)
        if let serial, serial > flushing.serial || now >= flushing.next { flush(serial, at: now) }
        guard features.usesArchive else { return nil }
        if now >= nextRound { beginRound(at: now) }
        if !awaited.isEmpty { startAwaitedJobs(at: now) }
        if !queue.isEmpty, runningJobs < context.limits.archive.uploadsMax { startJobs(at: now) }
        return nextRound
    }

    /// A restored partition continues above the leader epochs in the archive.
    func firstTerm(of topic: TopicRecord, in image: MetadataImage) -> Term? {
        ArchiveOrigin(TopicConfigs.archiveOrigin.value(in: topic.configs)).map { Term(UInt64($0.epoch) + 1) }
    }

    private var access: ArchiveAccess? { status.access }

    private func beginRound(at now: Instant) {
        nextRound = now + PartitionArchiver.interval
        let archived = context.engine.archived
        features.usesArchive = !archived.isEmpty
        for partition in archived { partition.noteUnarchived(at: now) }
        if let access { enqueue(archived, at: now, access) }
        var reports: ArchiveStanding.Reports = []
        var failing: Set<RaftGroupID> = []
        for partition in archived where partition.isLeading {
            guard let report = partition.archiveReport else { continue }
            reports.append((partition.settings.topicName, report))
            guard let trouble = report.trouble else { continue }
            watch.noteFailure(of: .group(partition.group), trouble)
            failing.insert(partition.group)
        }
        watch.forgetGroups(unless: failing.contains)
        status.note(reports, ofCore: context.index)
    }

    private func enqueue(_ partitions: [Partition], at now: Instant, _ access: ArchiveAccess) {
        var due = partitions.filter(\.isLeading).compactMap { partition in
            partition.archiver?.nextJob(at: now, access).map { (group: partition.group, urgency: $0.urgency) }
        }
        due.sort { ($1.urgency, $0.group) < ($0.urgency, $1.group) }
        queue = Deque(due.map(\.group))
        awaited = Set(prerequisites.compactMap(\.group).filter(queue.contains))
    }

    private func startJobs(at now: Instant) {
        guard let access else { return }
        while runningJobs < context.limits.archive.uploadsMax, let group = queue.popFirst() {
            guard let archiver = context.engine.partition(group)?.archiver, let job = archiver.nextJob(at: now, access) else { continue }
            guard runningJobs == 0 || memory.used + Int(job.bytes) <= memory.allowance else { return queue.prepend(group) }
            queue.append(group)
            start(job, of: group, by: archiver, access)
        }
    }

    private func startAwaitedJobs(at now: Instant) {
        let groups = awaited.sorted()
        awaited = []
        guard let access else { return }
        for group in groups {
            guard let archiver = context.engine.partition(group)?.archiver, let job = archiver.nextJob(at: now, access) else { continue }
            start(job, of: group, by: archiver, access)
        }
    }

    private func start(_ job: PartitionArchiver.Job, of group: RaftGroupID, by archiver: PartitionArchiver, _ access: ArchiveAccess) {
        runningJobs += 1
        memory.used += Int(job.bytes)
        let names = ReplicatedState(topic: context.engine.partition(group)?.settings.topicName ?? "").prerequisiteTopics
        archiver.run(job, access) { [weak self] done in
            self?.wait(for: names[...], done)
        } progress: { [weak self] in
            self?.lookAgain(at: group)
        } done: { [weak self] in
            guard let self else { return }
            runningJobs -= 1
            memory.used -= Int(job.bytes)
            lookAgain(at: group)
        }
    }

    private func wait(for topics: ArraySlice<String>, _ done: @escaping UploadPrerequisite.Done) {
        guard let first = prerequisites.first(where: { $0.name == topics.first }) else { return done(nil) }
        first.wait { [weak self] obstacle in
            if obstacle == nil { self?.wait(for: topics.dropFirst(), done) } else { done(obstacle) }
        }
    }

    private func lookAgain(at group: RaftGroupID) {
        // The last partition may have left the archive, and failed to remove its objects.
        features.usesArchive = true
        queue.append(group)
        if prerequisites.contains(where: { $0.group == group }) { awaited.insert(group) }
        context.wake()
    }

    private func flush(_ serial: Int, at now: Instant) {
        flushing = (serial, now + ArchiveFlushes.interval)
        let led = context.engine.archived.filter(\.isLeading)
        var progress = ArchiveFlushes.Progress()
        for partition in led {
            switch partition.archiver?.flush(serial: serial) ?? .done {
            case .done: progress.flushed.append(partition.group)
            case .waiting: progress.waiting += 1
            case .failing: progress.failing += 1
            }
        }
        status.flushes.note(progress, serial: serial, from: participant)
        if let access, progress.flushed.count < led.count { enqueue(led, at: now, access) }
    }
}
