import Algorithms
import ArchiveFormat
import DequeModule
import Environment
import KafkaRecords
import NIOCore
import Raft
import RecordLog
import Replication
import Storage

/// Uploads again what a partition has logged as archived, but the store lacks: the prefix is new or was emptied, or the cluster has taken
/// the archive over after the start from a backup. Runs on the leader, before the first manifest of an owner epoch.
final class ArchiveRefiller {
    struct Gap: Sendable {
        var absent: ArchivedSegment
        /// An object of the previous owner into which the absent one was merged.
        var merged: ArchivedSegment?
    }

    private let partition: ArchiveSource
    private let ledger: ObjectLedger
    private let audit: ObjectAudit
    private var gaps = Deque<Gap>()
    /// The objects whose records this node does not have either.
    private var lost: [ArchivedName] = []
    /// Whether absent objects were looked for and found.
    private(set) var hasSurveyed = false
    private(set) var waitingBytes: Int64 = 0
    private(set) var backoff = StoreBackoff()

    init(_ partition: ArchiveSource, ledger: ObjectLedger, audit: ObjectAudit) {
        self.partition = partition
        self.ledger = ledger
        self.audit = audit
    }

    var isIdle: Bool { gaps.isEmpty }

    func isDue(at now: Instant) -> Bool { !isIdle && now >= backoff.pausedUntil }

    func forget() {
        gaps = []
        lost = []
        hasSurveyed = false
        waitingBytes = 0
        backoff = StoreBackoff()
    }

    func begin(_ found: [Gap]) {
        gaps = Deque(found)
        lost = []
        hasSurveyed = true
        waitingBytes = found.reduce(0) { $0 + $1.absent.size }
        partition.environment.log(
            .warning,
            "\(partition.name): the archive lacks \(found.count) of its objects; uploading those whose records this node still has")
    }

    /// Finds the objects that the store lacks. Blocks.
    /// - Throws: `ObjectStoreError`.
    static func survey(
        _ segments: [ArchivedSegment], of place: ArchivePlace, ownerEpoch: UInt32, _ isCompacted: Bool, in store: any ObjectStore
    ) throws -> [Gap] {
        guard let first = segments.first else { return [] }
        let listed = Set(try place.listObjects(in: store))
        let missing = Set(try place.findMissing(among: segments.map(\.name).filter { !listed.contains($0) }, in: store))
        guard !missing.isEmpty else { return [] }
        // A later compaction has removed records in favour of ones that this partition does not have.
        var others = isCompacted ? [] : try previousObjects(of: place, before: ownerEpoch, in: store)
        let bounds = Set(segments.map(\.endOffset))
        others.removeAll { other in
            let fits = bounds.contains(other.endOffset) && (other.baseOffset <= first.baseOffset || bounds.contains(other.baseOffset))
            return other.generation == 0 || !fits
        }
        let gone = Set(try place.findMissing(among: others.map(\.name).filter { !listed.contains($0) }, in: store))
        others.removeAll { gone.contains($0.name) }
        return segments.filter { missing.contains($0.name) }.map { absent in
            let other = others[others.partitioningIndex { $0.endOffset >= absent.endOffset }...].first
            return Gap(absent: absent, merged: other.flatMap { $0.baseOffset <= absent.baseOffset ? $0 : nil })
        }
    }

    private static func previousObjects(of place: ArchivePlace, before epoch: UInt32, in store: any ObjectStore) throws -> [ArchivedSegment]
    {
        do {
            return try PartitionManifest.read(place, ownerEpoch: epoch - 1, in: store)?.segments ?? []
        } catch {
            // The objects are then reported as missing.
            guard error is ArchiveObjectError else { throw error }
            return []
        }
    }

    /// Closes the next gap, or gives it up.
    func run(in store: any ObjectStore, epoch: Int32, generation: UInt32, done: @escaping () -> Void) {
        while let gap = gaps.first {
            let from = max(gap.absent.baseOffset, partition.logStart)
            guard let isListed = partition.has(gap.absent) else {
                backoff.failed("cannot read its list of objects", in: partition)
                break
            }
            if !isListed {
                finishFirst(isLost: false)
            } else if from >= partition.log.startOffset {
                return upload(gap.absent, from: from, to: store, epoch, generation, done)
            } else if let merged = gap.merged {
                return propose(merged, for: gap.absent, done)
            } else {
                finishFirst(isLost: true)
            }
        }
        done()
    }

    private func finishFirst(isLost: Bool) {
        guard let gap = gaps.popFirst() else { return }
        waitingBytes -= gap.absent.size
        if isLost { lost.append(gap.absent.name) }
        if gaps.isEmpty { audit.noteAudit(absent: lost, at: partition.environment.clock.now) }
    }

    private func propose(_ segment: ArchivedSegment, for absent: ArchivedSegment, _ done: @escaping () -> Void) {
        partition.proposeReplacement(segment) { [self] in
            // The leadership is being transferred, or the disk is full.
            if partition.has(absent) != false { backoff.pausedUntil = partition.environment.clock.now + PartitionArchiver.interval }
            done()
        }
    }

    private func upload(
        _ absent: ArchivedSegment, from: Int64, to store: any ObjectStore, _ epoch: Int32, _ generation: UInt32,
        _ done: @escaping () -> Void
    ) {
        let place = partition.settings.place
        let topic = partition.settings.archive?.topic ?? ArchivedTopic()
        // The archive may have been compacted further than the local log.
        let spare = partition.settings.compaction == nil && absent.generation == 0 ? 0 : partition.limits.archive.objectBytesMax
        let copy = partition.log.copy(from: from, bytesMax: Int(absent.size) + spare)
        partition.replica.runOnWorker(on: partition.environment.archivingLane) { () -> (Result<ArchivedSegment?, StorageError>, LogCopy) in
            var copy = copy
            do {
                guard let batches = try Self.batches(below: absent.endOffset, in: copy.read()) else { return (.success(nil), copy) }
                let object = try ArchiveObject(batches, of: place, topic, epoch: epoch, compacted: (absent.baseOffset, generation))
                try store.create(place.name(of: object.segment), object.content)
                return (.success(object.segment), copy)
            } catch {
                return (.failure(StorageError(ofArchive: error)), copy)
            }
        } done: { [self] result, copy in
            guard partition.leaderEpoch == epoch, gaps.first?.absent == absent else { return done() }
            // Unless it is logged, the new object is a stray. It may exist even if its upload seemed to fail.
            ledger.noteStray(
                ArchivedName(baseOffset: absent.baseOffset, endOffset: absent.endOffset, epoch: epoch, generation: generation))
            switch result {
            case .success(let segment?):
                backoff.succeeded()
                propose(segment, for: absent, done)
            case .success(nil):
                finishFirst(isLost: true)
                done()
            case .failure(let error):
                partition.log.adopt(copy)
                backoff.failed("cannot upload a missing object again: \(error.cause)", in: partition)
                done()
            }
        }
    }

    /// The batches below an offset. If compaction has removed the last of them, an empty one takes its place.
    /// - Returns: nil if the bytes do not reach the offset.
    private static func batches(below end: Int64, in bytes: ByteBuffer) throws -> ByteBuffer? {
        let all = try RecordBatch.all(in: bytes)
        guard let last = all.first(where: { $0.header.nextOffset >= end }) else { return nil }
        var kept = ByteBuffer()
        for batch in all where batch.header.nextOffset <= end { kept.writeImmutableBuffer(batch.bytes) }
        if last.header.nextOffset > end {
            kept.writeImmutableBuffer(RecordBatchBuilder.empty(at: end - 1, leaderEpoch: last.header.partitionLeaderEpoch))
        }
        return kept
    }
}
