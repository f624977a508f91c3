import Environment
import NIOCore
import Raft

/// Writes large appends to their final files, so that the flush needs only references to them. Part of the ``JournalWriter``.
///
/// The bytes and the links are durable before any reference is written. Entries that cannot take this way stay in the flush.
struct JournalBypass: Sendable {
    /// A file that the current flush writes to.
    private struct Target {
        let file: any DiskFile
        let link: UInt64
        /// The journal may refer to the bytes before this position, so no write may begin there.
        var end: Int64
        /// The end of what an earlier flush of this process has synced; 0 if that is unknown.
        let syncedEnd: Int64
        var writes: [PlannedWrite] = []
    }

    /// The files of one flush. Each holds a descriptor, and delays the flush by a sync. Further files' entries go into the journal.
    private static let targetsMax = 128
    /// A sync that may have more than this to write for the file's owner reports its progress, so that the disk is not taken for slow.
    private static let quietBacklogBytes: Int64 = 4 << 20

    private let disk: any Disk
    /// The bytes for one file in one flush whose path depends on the ``BypassChoice``.
    private let medium: Range<Int>
    private var choice = BypassChoice()
    /// The bytes of medium appends in the current flush.
    private var mediumBytes = 0
    private(set) var links: FileLinks
    /// The groups that may have got a link without a record.
    private var linkedGroups: [RaftGroupID] = []
    /// Why the disk cannot link files. Nothing bypasses the journal then.
    private(set) var linkFailure: DiskError?

    init(on disk: any Disk, links: FileLinks, limits: JournalLimits) {
        self.disk = disk
        self.links = links
        let bytesMin = min(max(0, limits.bypassBytesMin), Int.max / BypassChoice.mediumFactor)
        medium = bytesMin..<bytesMin * BypassChoice.mediumFactor
    }

    /// Writes and syncs the entries of the files that have enough bytes in these batches, and replaces them with references.
    /// - Parameter uses: as of the last durable flush.
    /// - Returns: whether any file had enough.
    mutating func write(_ batches: inout [JournalBatch], uses: LinkUses) throws(DiskError) -> Bool {
        guard linkFailure == nil else { return false }
        var bytes: [String: Int] = [:]
        for batch in batches {
            for (_, plan) in batch.plans { bytes[plan.path, default: 0] += plan.range.count }
        }
        mediumBytes = bytes.values.filter { medium.contains($0) }.reduce(0, +)
        let bytesMin = choice.bypassesMedium ? medium.lowerBound : medium.upperBound
        var targets: [String: Target] = [:]
        for number in batches.indices {
            for (operation, plan) in batches[number].plans where bytes[plan.path, default: -1] >= bytesMin {
                guard case .entries(let group, let entries) = batches[number].operations[operation] else { continue }
                let known = targets.removeValue(forKey: plan.path)
                guard var target = known ?? (targets.count < Self.targetsMax ? open(plan.path, of: group, uses: uses) : nil) else {
                    bytes[plan.path] = nil
                    continue
                }
                if let references = try Self.write(entries, as: plan, to: &target) {
                    batches[number].operations[operation] = .references(group, references)
                }
                targets[plan.path] = target
            }
        }
        try sync(targets.sorted { $0.key < $1.key }.map(\.value))
        return !targets.isEmpty
    }

    /// Measures the flush that has just become durable.
    mutating func noteFlush(bytes: Int, from start: Instant, to end: Instant) {
        choice.noteFlush(bytes: bytes, mediumBytes: mediumBytes, from: start, to: end)
        mediumBytes = 0
    }

    /// Call it after each durable flush.
    mutating func removeUnusedLinks(_ uses: inout LinkUses) throws(DiskError) {
        let groups = linkedGroups + uses.takeAbandoned()
        linkedGroups = []
        try links.removeUnused(of: groups, uses: uses)
    }

    /// - Returns: nil if the file cannot be used now. If it is missing or inaccessible, its owner finds and reports that.
    private mutating func open(_ path: String, of group: RaftGroupID, uses: LinkUses) -> Target? {
        let file: any DiskFile
        do throws(DiskError) { file = try disk.open(path, .readWrite) } catch { return nil }
        do throws(DiskError) {
            let (link, end) = try links.link(path, of: group, uses: uses)
            linkedGroups.append(group)
            return Target(file: file, link: link, end: end, syncedEnd: uses.all[link]?.end ?? 0)
        } catch {
            if !error.isShortage, error.kind != .notFound { linkFailure = error }
            return nil
        }
    }

    /// - Returns: the entries with references as their payloads; nil if they must go into the journal.
    private static func write(_ entries: [LogEntry], as plan: PlannedWrite, to target: inout Target) throws(DiskError) -> [LogEntry]? {
        guard plan.range.lowerBound >= target.end else { return nil }
        var pieces: [UnsafeRawBufferPointer] = []
        var references = entries
        var position = plan.range.lowerBound
        for (number, length) in plan.lengths.enumerated() {
            // The pointers stay valid: `entries` retains the storage, and nothing modifies it.
            let payload = entries[number].payload.withUnsafeReadableBytesWithStorageManagement { bytes, _ in bytes }
            let piece = UnsafeRawBufferPointer(rebasing: payload.suffix(length))
            let head = UnsafeRawBufferPointer(rebasing: payload.dropLast(length))
            let reference = EntryReference(to: piece, link: target.link, path: plan.path, position: position)
            references[number].payload = reference.encoded(head: head)
            pieces.append(piece)
            position += Int64(length)
        }
        do throws(DiskError) {
            try withExtendedLifetime(entries) { () throws(DiskError) in try target.file.write(at: plan.range.lowerBound, pieces) }
        } catch {
            guard error.kind == .noSpace else { throw error }
            return nil
        }
        target.end = plan.range.upperBound
        target.writes.append(plan)
        return references
    }

    /// Queues the bytes of all files before it waits for one. The file system then commits their new sizes together.
    private mutating func sync(_ targets: [Target]) throws(DiskError) {
        for target in targets {
            guard let start = target.writes.first?.range.lowerBound else { continue }
            target.file.startWriteOut(from: start, count: Int(target.end - start))
        }
        for target in targets {
            guard let first = target.writes.first else { continue }
            let synced = max(target.syncedEnd, first.syncedSize)
            let hasBacklog = first.range.lowerBound - synced > Self.quietBacklogBytes
            if hasBacklog { try target.file.syncAppended(from: synced) } else { try target.file.sync() }
        }
        try links.sync()
        for target in targets {
            for plan in target.writes { plan.markDone() }
        }
    }
}
