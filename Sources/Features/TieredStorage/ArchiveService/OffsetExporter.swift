import ArchiveFormat
import ClusterMetadata
import Coordination
import Environment
import Gateway
import GroupCoordinator
import NIOCore
import Node
import Raft
import Replication
import Storage
import TieredStorage

/// Copies committed offsets to the archive, as one small file per consumer group that reads an archived topic. A file is written only when
/// its content changes. Each shard's `OffsetFileIndex` records which files should exist, and an audit writes missing ones again.
///
/// A coordinator can fail between deleting a group and deleting its file. A *sweep* finds such *orphans* in the index, in each new
/// leadership and after each audit. Files that the index lacks are kept, because an earlier cluster may have left them for this one.
final class OffsetExporter: CoreService {
    /// What the store has for a group.
    private enum Copy: Equatable, Sendable {
        /// An earlier leader may have written a file.
        case unknown
        /// The hash of the file's content.
        case written(Int)
    }

    /// A shard that this core leads.
    private struct Shard {
        let term: Term
        /// By file name. Groups without a file have no entry.
        var copies: [String: Copy]
        /// Whether the index may lack a file.
        var isIndexOutdated = false
        /// The groups that have yet to be examined, as they were when that became necessary. One that is deleted since may have a file.
        var unexamined: AnyIterator<(name: String, offsets: OffsetTable)>?
        var needsSweep = true
        /// The names of the files that the last sweep has found, and that are not deleted yet.
        var orphans: ArraySlice<String> = []
    }

    private struct Export: Sendable {
        let shard: RaftGroupID
        let term: Term
        let name: String
        /// nil for an orphan.
        let file: OffsetFile?
        var copy: Copy?

        var isDeletion: Bool { file?.offsets.isEmpty ?? true }
    }

    /// How often it looks for new leaderships and topics, and the least time between two rounds.
    private static let interval: Duration = .seconds(2)
    /// The longest time between two rounds, also after a failure.
    private static let roundIntervalMax: Duration = .seconds(60)
    /// Groups in one job.
    private static let filesMax = 100
    private static let subject = JobSubject.named("committed offsets")
    private static let sweepSubject = JobSubject.named("offset files of deleted groups")

    private let context: CoreContext
    private let status: ArchiveStanding
    private let watch: JobWatch
    private let archive: OwnedArchive
    private let participant: Int
    private var next = Instant.origin
    private var nextRound = Instant.origin
    private var isWriting = false
    private var pause = RetryPause(OffsetExporter.interval * 2...OffsetExporter.roundIntervalMax)
    private var shards: [RaftGroupID: Shard] = [:]
    /// The topics whose readers get a file; nil after the metadata has changed.
    private var archived: Set<String>?
    /// The topics for which the groups were last examined. Empty while the cluster does not own the archive.
    private var examined: Set<String> = []
    /// The groups that the current round has yet to look at.
    private var round: ArraySlice<(shard: RaftGroupID, group: String)> = []
    /// The latest flush for which a round has begun.
    private var flushSerial = 0
    /// The owner epoch under which ``shards`` were written; nil while the cluster keeps no indexes.
    private var ownerEpoch: UInt32?
    /// A round that ends from then on checks that the files exist.
    private var nextAudit: Instant
    private var isLossReported = false

    init(_ context: CoreContext, status: ArchiveStanding, store: OwnedArchive) {
        self.context = context
        self.status = status
        // Two more attempts.
        watch = context.environment.watchArchiveUpkeep(patience: Self.interval * 6)
        archive = store
        nextAudit = context.environment.clock.now + context.limits.archive.auditInterval
        participant = status.flushes.addParticipant()
    }

    func metadataChanged(_ delta: MetadataDelta, _ image: MetadataImage) { archived = nil }

    private var mayWrite: Bool { archive.standing.refusal == nil }

    /// Returns a shard's index; nil while the cluster keeps none.
    private var index: (@Sendable (RaftGroupID) -> OffsetFileIndex)? {
        guard let ownerEpoch else { return nil }
        return { OffsetFileIndex(shard: $0.rawValue, ownerEpoch: ownerEpoch) }
    }

    func turn(at now: Instant) -> Instant? {
        let serial = status.flushes.serial(at: now)
        guard now >= next || serial ?? 0 > flushSerial && !isWriting else { return next }
        next = now + (serial == nil ? Self.interval : ArchiveFlushes.interval)
        if !isWriting {
            noteShardsAndTopics()
            if serial ?? 0 > flushSerial { nextAudit = now }
            if serial ?? 0 > flushSerial || now >= nextRound { beginRound(at: now) }
            flushSerial = max(flushSerial, serial ?? 0)
        }
        if serial != nil {
            // While the cluster is claiming the archive, the round has to wait for the outcome.
            let isClaiming = !mayWrite && archived?.isEmpty == false && status.obstacle == nil
            let progress = ArchiveFlushes.Progress(
                waiting: isWriting || isClaiming ? 1 : 0, failing: !isWriting && pause.failures > 0 ? 1 : 0)
            status.flushes.note(progress, serial: flushSerial, from: participant)
        }
        return next
    }

    /// Has all groups of a shard examined if this core has just begun to lead it, or if another topic is archived.
    private func noteShardsAndTopics() {
        let topics = archived ?? Set(context.gateway.metadata.topics.values.filter(\.writesToArchive).map(\.name))
        archived = topics
        let wanted = mayWrite ? topics : []
        let hasNewTopic = !wanted.isSubset(of: examined)
        examined = wanted
        var epoch: UInt32?
        if case .owned(let owned) = archive.standing { epoch = owned }
        if epoch != ownerEpoch {
            ownerEpoch = epoch
            shards = [:]
        }
        var led: [RaftGroupID: Shard] = [:]
        for shard in context.gateway.coordinators.all where shard.isLeading {
            let known = shards[shard.group].flatMap { $0.term == shard.replica.term ? $0 : nil }
            var state = known ?? Shard(term: shard.replica.term, copies: [:])
            if known == nil || hasNewTopic {
                if !wanted.isEmpty {
                    state.unexamined = AnyIterator(shard.image.groups.lazy.map { ($0.name, $0.value.offsets) }.makeIterator())
                }
                nextRound = .origin
            }
            led[shard.group] = state
        }
        shards = led
    }

    private func beginRound(at now: Instant) {
        let pause = context.limits.archive.delayMax / 10
        nextRound = now + min(max(pause, Self.interval), Self.roundIntervalMax)
        for shard in context.gateway.coordinators.all where shard.isLeading {
            round += shard.logic.offsets.takeUncopied(shard.image).map { (shard.group, $0) }
        }
        writeNext()
    }

    /// Adds some unexamined groups to the round.
    private func extendRound() {
        guard let id = shards.filter({ $0.value.unexamined != nil }).keys.min() else { return }
        for _ in 0..<NameCursor.stepsPerTurn {
            guard let (name, offsets) = shards[id]?.unexamined?.next() else {
                shards[id]?.unexamined = nil
                return
            }
            guard !offsets.isEmpty else { continue }
            let file = OffsetFile(group: name, offsets: offsets).name
            if shards[id]?.copies[file] == nil { shards[id]?.copies[file] = .unknown }
            round.append((id, name))
        }
    }

    /// The next groups of the round that may need a request, with their current offsets.
    private func takeExports() -> [Export] {
        var exports: [Export] = []
        for _ in 0..<NameCursor.stepsPerTurn {
            guard exports.count < Self.filesMax, let (id, group) = round.popFirst() else { break }
            guard let shard = context.gateway.coordinators[id], shard.isLeading, let term = shards[id]?.term else { continue }
            let offsets = shard.image.groups[group]?.offsets.withoutDeletedTopics(in: context.gateway.cluster.groupCatalog) ?? OffsetTable()
            let isWanted = offsets.topics.contains { examined.contains($0.name) }
            let file = OffsetFile(group: group, offsets: isWanted ? offsets : OffsetTable())
            let copy = shards[id]?.copies[file.name]
            // A group that reads only other topics is not worth a request, unless it is known to have a file.
            let isToBeRemoved = mayWrite && copy != nil && (copy != .unknown || offsets.isEmpty)
            if isWanted || isToBeRemoved {
                exports.append(Export(shard: id, term: term, name: file.name, file: file, copy: copy))
            } else {
                shards[id]?.copies[file.name] = nil
            }
        }
        if round.isEmpty { round = [] }
        return exports.isEmpty ? takeOrphans() : exports
    }

    private func takeOrphans() -> [Export] {
        guard mayWrite, let (id, shard) = shards.filter({ !$0.value.orphans.isEmpty }).min(by: { $0.key < $1.key }) else { return [] }
        let isLeading = context.gateway.coordinators[id].map { $0.isLeading && $0.replica.term == shard.term } ?? false
        shards[id]?.orphans = isLeading && shard.orphans.count > Self.filesMax ? shard.orphans.dropFirst(Self.filesMax) : []
        // A group may have been created again since the sweep.
        return shard.orphans.prefix(Self.filesMax).filter { isLeading && shard.copies[$0] == nil }
            .map { Export(shard: id, term: shard.term, name: $0, file: nil) }
    }

    private func writeNext() {
        if round.isEmpty { extendRound() }
        let exports = takeExports()
        // A job without exports only lets the round continue in a later turn.
        let hasMore = shards.values.contains { $0.unexamined != nil || mayWrite && !$0.orphans.isEmpty }
        guard !exports.isEmpty || !round.isEmpty || hasMore else { return updateIndexes() }
        let store = archive
        isWriting = true
        context.gateway.runtime.runOnLane(context.environment.archivingLane) { [index] environment in
            Self.write(exports, index: index, at: environment.clock.wallTime, to: store)
        } done: { [weak self] (result: (done: [Export], failure: String?)) in
            guard let self else { return }
            isWriting = false
            for export in result.done where shards[export.shard]?.term == export.term {
                if export.copy != nil, shards[export.shard]?.copies[export.name] ?? .unknown == .unknown {
                    shards[export.shard]?.isIndexOutdated = true
                }
                shards[export.shard]?.copies[export.name] = export.copy
            }
            if let failure = result.failure {
                retry(exports[result.done.count...], after: failure)
            } else {
                writeNext()
            }
        }
    }

    /// Ends a round: adds the new files to their shards' indexes, and checks that all files exist if an audit is due.
    private func updateIndexes() {
        let now = context.environment.clock.now
        let isAudit = now >= nextAudit
        let due = shards.filter { $0.value.isIndexOutdated || isAudit && !$0.value.copies.isEmpty }.sorted { $0.key < $1.key }
        if isAudit { for id in shards.keys { shards[id]?.needsSweep = true } }
        let following = isAudit ? now + context.limits.archive.auditInterval : nextAudit
        guard let index, !due.isEmpty else {
            nextAudit = following
            return succeed()
        }
        let indexes = due.map { (index($0.key), $0.value.copies) }
        let ids = due.map(\.key)
        let store = archive
        isWriting = true
        context.gateway.runtime.runOnLane(context.environment.archivingLane) { environment -> Result<[[String]], any Error> in
            Result {
                let listed = isAudit ? Set(try store.names(OffsetFile.prefix)) : nil
                let time = environment.clock.wallTime
                return try store.mapConcurrently(indexes) { index, copies in
                    try index.add(Set(copies.filter { $0.value != .unknown }.keys), checking: listed, at: time, in: store)
                }
            }
        } done: { [weak self] (result: Result<[[String]], any Error>) in
            guard let self else { return }
            isWriting = false
            switch result {
            case .failure(let error): retry([], after: "\(error)")
            case .success(let missing):
                nextAudit = following
                for id in ids { shards[id]?.isIndexOutdated = false }
                if missing.allSatisfy(\.isEmpty) { succeed() } else { writeAgain(Array(zip(ids, missing))) }
            }
        }
    }

    /// Reports files that the store has lost, until a round has replaced them.
    private func writeAgain(_ missing: [(RaftGroupID, [String])]) {
        for (id, names) in missing where !names.isEmpty {
            guard let shard = context.gateway.coordinators[id] else { continue }
            for name in names { shards[id]?.copies[name] = .unknown }
            let files = Set(names)
            for (name, group) in shard.image.groups.inOrder where files.contains(OffsetFile(group: name, offsets: group.offsets).name) {
                shard.logic.offsets.copyAgain(name)
            }
        }
        let names = missing.flatMap(\.1)
        let text = "the archive lacks \(names.count) offset file\(names.count == 1 ? "" : "s"), beginning with \(names.first ?? "")"
        context.environment.log(.error, text)
        let remedy = "the node writes them again: run `martlet archive flush` to see why that fails, and find out what deleted them"
        context.problems.set(problemKey, NodeProblem(.archiveIncomplete, text, remedy: remedy))
        isLossReported = true
        beginRound(at: context.environment.clock.now)
    }

    private var problemKey: String { "offset files \(context.index)" }

    private func succeed() {
        watch.noteSuccess(of: Self.subject)
        if isLossReported { context.problems.set(problemKey, nil) }
        isLossReported = false
        pause.reset()
        sweep()
    }

    /// Looks for the files that an index names, and whose groups have no offsets. The next round deletes them.
    private func sweep() {
        // A recovery raises a shard's term to the time of day. The files may then be all that is left of the groups that it has lost.
        let keptSince = context.environment.clock.expiryTime.milliseconds - context.limits.archive.keepInherited.milliseconds
        let recovered = Term(afterLossAt: WallTime(milliseconds: max(0, keptSince)))
        let due = context.gateway.coordinators.all.filter {
            $0.isLeading && shards[$0.group]?.needsSweep == true && $0.replica.term < recovered
        }
        guard let ownerEpoch, let index, mayWrite, !due.isEmpty else { return watch.noteSuccess(of: Self.sweepSubject) }
        let images = due.map { (id: $0.group, groups: $0.image.groups) }
        let terms = due.map { (id: $0.group, term: $0.replica.term) }
        let store = archive
        isWriting = true
        context.gateway.runtime.runOnLane(context.environment.archivingLane) { _ -> Result<[[String]], any Error> in
            Result {
                let listed = try OffsetFileIndex.shardsWithFiles(ownerEpoch: ownerEpoch, in: store)
                return try store.mapConcurrently(images) { id, groups in
                    guard listed.contains(id.rawValue) else { return [] }
                    var names = try index(id).possibleNames(in: store)
                    for (name, group) in groups.inOrder where !group.offsets.isEmpty {
                        names.remove(OffsetFile(group: name, offsets: group.offsets).name)
                    }
                    return names.filter(OffsetFile.isName).sorted()
                }
            }
        } done: { [weak self] (result: Result<[[String]], any Error>) in
            guard let self else { return }
            isWriting = false
            switch result {
            case .failure(let error): watch.noteFailure(of: Self.sweepSubject, "cannot read the index of offset files: \(error)")
            case .success(let found):
                watch.noteSuccess(of: Self.sweepSubject)
                for (shard, orphans) in zip(terms, found) { noteOrphans(orphans, of: shard.id, term: shard.term, ownerEpoch) }
            }
        }
    }

    private func noteOrphans(_ orphans: [String], of id: RaftGroupID, term: Term, _ epoch: UInt32) {
        guard shards[id]?.term == term else { return }
        guard !orphans.isEmpty else {
            shards[id]?.needsSweep = false
            return
        }
        // A deposed leader would take the files of its successor's new groups for orphans.
        context.gateway.coordinators[id]?.replica.confirmLeadership { [weak self] isLeading in
            guard let self, isLeading, shards[id]?.term == term, ownerEpoch == epoch else { return }
            shards[id]?.needsSweep = false
            shards[id]?.orphans = orphans[...]
            nextRound = .origin
        }
    }

    private func retry(_ exports: ArraySlice<Export>, after failure: String) {
        // A request that seemed to fail may have taken effect.
        if let first = exports.first, first.file != nil { shards[first.shard]?.copies[first.name] = .unknown }
        for export in exports where export.file == nil { shards[export.shard]?.needsSweep = true }
        let left: [(shard: RaftGroupID, group: String)] =
            exports.compactMap { export in export.file.map { (export.shard, $0.group) } } + round
        // If a shard has another leader by now, that leader copies all groups anyway.
        for (shard, group) in left { context.gateway.coordinators[shard]?.logic.offsets.copyAgain(group) }
        round = []
        let text = "committed offsets cannot be copied into the archive: \(failure)"
        if pause.failures == 0 { context.environment.log(.warning, text) }
        nextRound = context.environment.clock.now + pause.failed()
        watch.noteFailure(of: Self.subject, text)
    }

    /// Blocks.
    /// - Returns: the exports before the first failure, with what the store has now.
    private static func write(
        _ exports: [Export], index: (@Sendable (RaftGroupID) -> OffsetFileIndex)?, at now: WallTime, to store: any ObjectStore
    ) -> (done: [Export], failure: String?) {
        var done: [Export] = []
        do {
            let changes = Dictionary(grouping: exports, by: \.shard).sorted { $0.key < $1.key }.compactMap { shard, exports in
                let created = exports.filter { !$0.isDeletion && $0.copy ?? .unknown == .unknown }.map(\.name)
                return index.map { (index: $0(shard), created: created, deleted: exports.filter(\.isDeletion).map(\.name)) }
            }
            _ = try store.mapConcurrently(changes) { try $0.index.prepare(creating: $0.created, deleting: $0.deleted, at: now, in: store) }
            for var export in exports {
                if let content = export.file?.content, !export.isDeletion {
                    let copy = Copy.written(content.hashValue)
                    if copy != export.copy { try store.replace(export.name, content) }
                    export.copy = copy
                } else {
                    try store.remove(export.name)
                    export.copy = nil
                }
                done.append(export)
            }
            _ = try store.mapConcurrently(changes) { try $0.index.forget($0.deleted, at: now, in: store) }
            return (done, nil)
        } catch {
            return (done, "\(error)")
        }
    }
}
