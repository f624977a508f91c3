import Environment
import NIOCore
import Raft

/// The worker thread's part of the journal. It writes flushes, and creates and recycles segments. Every error is fatal.
struct JournalWriter: Sendable {
    private let disk: any Disk
    private let directory: String
    private let limits: JournalLimits
    private var random: SeededRandom
    var index: JournalIndex
    private(set) var statistics = JournalStatistics()
    private(set) var erasure: ErasureRound
    var bypass: JournalBypass

    private var segment: UInt64
    private var file: any DiskFile
    /// The file's size. A write past it has to extend the file.
    private var fileBytes: Int64
    private var end: Int64
    private var generation: UInt64
    private var nextSequence: UInt64
    /// The end of the previous flush.
    private var durable: (segment: UInt64, end: Int64)
    /// The `oldestSegment` of the last durable flush. Only segments below it may be removed.
    private var durableOldest: UInt64 = 0
    private var spares: [String]
    /// The disk's free bytes, as last reported.
    private var freeBytes = Int64.max
    /// Nil if segment files are overwritten in place, so that preallocation is enough on a full disk.
    private var reserve: SpaceReserve?
    private var scratch: [UInt8] = []
    /// Nil if the host does not review how the journal ends.
    var mark: DurableMark?
    /// How many flushes to skip before trying to re-append again.
    private var reappendPause = 0
    /// The groups to checkpoint that the client has not been notified of, and the number of flushes until the next check.
    private var wantedCheckpoints: [RaftGroupID] = []
    private var checkpointPause = 0

    /// A flush that `write` has written and `sync` has yet to make durable.
    struct Written {
        fileprivate var oldestSegment: UInt64
        /// When the flush began to wait for the disk, if that was before its own sync.
        fileprivate var begun: Instant?
    }

    /// Prepares a recovered journal for writing: syncs its tail, turns unused files into spares, and opens a segment.
    init(_ recovery: JournalRecovery, limits: JournalLimits, random: SeededRandom) throws(JournalError) {
        erasure = ErasureRound(hasFiles: recovery.tail != nil)
        disk = recovery.disk
        directory = recovery.directory
        self.limits = limits
        self.random = random
        index = recovery.index
        nextSequence = recovery.nextSequence
        generation = self.random.next()
        statistics.tornBytesCut = recovery.tornBytes
        // The first flush after a loss drops entries that have gaps, so it must not move them.
        if recovery.loss != nil { reappendPause = 1 }
        spares = recovery.spares.map { [directory] in directory + "/" + SegmentName.spare($0) }
        do throws(DiskError) {
            try disk.createDirectory(directory)
            try disk.syncPath(directory.split(separator: "/").dropLast().joined(separator: "/"))
            // A segment that was created but never used could later be mistaken for a continuation of the log.
            for number in recovery.unused {
                let spare = directory + "/" + SegmentName.spare(number)
                try disk.rename(recovery.path(number), to: spare)
                if !spares.contains(spare) { spares.append(spare) }
            }
            try disk.syncDirectory(directory)
            if try !disk.keepsSpace(ofFilesIn: directory) {
                reserve = try SpaceReserve(in: directory, bytes: limits.freeBytesReserve / 16, on: disk)
            }
            // A readable flush may not be durable. The process may have died before its sync, or because the sync failed, after which the
            // kernel marks the pages clean. Rewriting the flush dirties them, so that the sync really writes them.
            if let (segment, range) = recovery.lastFlush {
                let file = try disk.open(recovery.path(segment), .readWrite)
                do throws(DiskError) {
                    try Self.rewrite(file, range)
                } catch {
                    guard error.kind == .noSpace, reserve != nil else { throw error }
                    try reserve?.giveBack(to: disk)
                    try Self.rewrite(file, range)
                }
            }
            var links = recovery.links
            try links.removeLeftovers()
            bypass = JournalBypass(on: disk, links: links, limits: limits)
            let tail = recovery.tail ?? (segment: 1, end: 0)
            segment = tail.segment
            end = tail.end
            file = try disk.open(recovery.path(segment), .create)
            fileBytes = try file.size()
            if recovery.tail == nil {
                index.begin(segment: segment)
                try disk.syncDirectory(directory)
            }
        } catch { throw JournalError(error) }
        durable = recovery.lastFlush.map { ($0.segment, $0.range.upperBound) } ?? (0, 0)
        updateStatistics()
    }

    private static func rewrite(_ file: any DiskFile, _ range: Range<Int64>) throws(DiskError) {
        let step: Int64 = 4 << 20
        let buffer = UnsafeMutableRawBufferPointer.allocate(byteCount: Int(min(step, range.upperBound - range.lowerBound)), alignment: 64)
        defer { buffer.deallocate() }
        var position = range.lowerBound
        while position < range.upperBound {
            let count = Int(min(step, range.upperBound - position))
            let piece = UnsafeMutableRawBufferPointer(rebasing: buffer[..<count])
            guard try file.read(at: position, into: piece) == count else { throw DiskError(.io(0), operation: "read", path: file.path) }
            try file.write(at: position, [UnsafeRawBufferPointer(piece)])
            position += Int64(count)
        }
        try file.sync()
    }

    // MARK: One flush

    /// Writes the batches, and any records that move out of the oldest segment, as one flush.
    /// - Parameter clock: times the syncs of the entries that bypass the journal.
    /// - Returns: the argument for `sync`, or nil if there was nothing to write.
    mutating func write(
        _ batches: [JournalBatch], erasing step: ErasureRound.Step? = nil, clock: (any Environment.Clock)? = nil
    ) throws(JournalError) -> Written? {
        var batches = batches
        var begun: Instant?
        // A full disk must leave what space it has to the journal.
        if freeBytes >= limits.freeBytesReserve, batches.contains(where: { !$0.plans.isEmpty }) {
            let now = clock?.now
            do { if try bypass.write(&batches, uses: index.links) { begun = now } } catch { throw JournalError(error) }
        }
        var flush = FlushWriter()
        var reappended: [JournalBatch.Operation] = []
        if let step { reappended = try erase(step) }
        if reappended.isEmpty, !batches.isEmpty { reappended = try reappends() }
        for operation in reappended { flush.add(operation) }
        let reappendedBytes = reappended.isEmpty ? 0 : flush.length
        if reappendedBytes > 0 { reappendPause = index.reappendPause(after: reappendedBytes, limits: index.excusingOffline(limits)) }
        for batch in batches {
            for operation in batch.operations {
                if let law = index.admit(operation) { throw .stopped(reason: law) }
                erasure.note(operation)
                flush.add(operation)
            }
        }
        if flush.isEmpty { return nil }

        let length = Int64(flush.length)
        do throws(DiskError) {
            if try needsSegment(for: length) { try beginSegment() }
            let header = FlushHeader(
                records: 0, length: 0, sequence: nextSequence, generation: generation, durableSegment: durable.segment,
                durableEnd: durable.end, oldestSegment: index.oldestLiving ?? segment)
            let growth = growth(for: length)
            var grown = growth
            let disk = disk
            let file = file
            let end = end
            let spares = spares
            var reserve = reserve
            let placed = try flush.write(header, segment: segment, position: end, scratch: &scratch) { pieces throws(DiskError) in
                do throws(DiskError) {
                    try Self.write(pieces, zeros: growth, at: end, to: file)
                } catch {
                    guard error.kind == .noSpace else { throw error }
                    // Delete the spares and the reserve, and retry without preallocating. That is safe, as nothing was synced.
                    for spare in spares { try disk.remove(spare) }
                    try reserve?.giveBack(to: disk)
                    try Self.write(pieces, zeros: 0, at: end, to: file)
                    grown = -1
                }
            }
            if grown < 0 {
                self.spares = []
                grown = 0
            }
            reserve?.use(length)
            self.reserve = reserve
            for record in placed {
                index.note(record.content, of: record.group, position: end + Int64(record.offset), length: record.length)
            }
            self.end += length
            index.advance(to: self.end)
            fileBytes = max(fileBytes, self.end + Int64(grown))
            nextSequence += 1
            if scratch.count > Self.scratchBytesKept { scratch = [] }
            statistics.flushes += 1
            statistics.batches += batches.count
            statistics.bytesWritten += length
            statistics.bytesReappended += Int64(reappendedBytes)
            return Written(oldestSegment: header.oldestSegment, begun: begun)
        } catch { throw JournalError(error) }
    }

    /// Makes the flush durable, and recycles the segments that are no longer needed.
    /// - Parameter clock: times the sync.
    mutating func sync(_ written: Written, clock: (any Environment.Clock)?) throws(JournalError) {
        do throws(DiskError) {
            let begun = written.begun ?? clock?.now
            try file.sync()
            if let begun, let clock { statistics.syncs.note(nanoseconds: clock.now.nanoseconds - begun.nanoseconds) }
            durable = (segment, end)
            try mark?.advance(to: nextSequence - 1)
            durableOldest = written.oldestSegment
            try bypass.removeUnusedLinks(&index.links)
            try recycle()
        } catch { throw JournalError(error) }
        updateStatistics()
    }

    private static func write(_ pieces: [UnsafeRawBufferPointer], zeros count: Int, at end: Int64, to file: any DiskFile) throws(DiskError)
    {
        let preparesSmallFlushes = count > 0 && pieces.reduce(0) { $0 + $1.count } <= smallFlushBytes
        try Self.zeros.withUnsafeBufferPointer { zeros throws(DiskError) in
            var pieces = pieces
            var left = count
            while left > 0 {
                let part = min(left, zeros.count)
                pieces.append(UnsafeRawBufferPointer(rebasing: UnsafeRawBufferPointer(zeros)[..<part]))
                left -= part
            }
            try FlushSeal.write(pieces, at: end, to: file, preparesSmallFlushes: preparesSmallFlushes)
        }
    }

    private static let zeros = [UInt8](repeating: 0, count: 64 << 10)
    private static let smallFlushBytes = 16 << 10
    private static let scratchBytesKept = 1 << 20

    /// The preallocated bytes that follow every flush. If another program fills the disk, they still hold the entries that delete data.
    private var headroom: Int64 { min(Int64(limits.growthBytes / 16), limits.segmentBytes / 1024) }

    /// How many zeros to write after a flush, so that the next flushes need not extend the file. After a large flush, more than the
    /// headroom pays off only if the disk is nearly full: the preallocated space may then be all that the node can write.
    private func growth(for length: Int64) -> Int {
        // The space of a released reserve is for essential writes, not for preallocation.
        if let reserve, !reserve.isHeld { return 0 }
        let newEnd = end + length
        let isTight = freeBytes < 4 * limits.freeBytesReserve
        guard newEnd + headroom > fileBytes else { return 0 }
        let wanted = isTight || length < Int64(limits.growthBytes / 4) ? Int64(limits.growthBytes) : headroom
        return Int(max(0, min(wanted, limits.segmentBytes - newEnd)))
    }

    /// Bytes that can be written on a full disk: the rest of the reserve if there is one, otherwise the segment file's preallocated tail.
    var preparedBytes: Int64 { reserve?.left ?? max(0, min(fileBytes, limits.segmentBytes) - end) }

    /// Records the disk's free bytes, and recreates the reserve if there is enough space.
    mutating func noteFree(_ bytes: Int64) throws(JournalError) {
        freeBytes = bytes
        guard var held = reserve else { return }
        do throws(DiskError) {
            try held.restock(free: bytes, above: limits.freeBytesReserve, on: disk, using: &random)
        } catch { throw JournalError(error) }
        reserve = held
    }

    // MARK: Segments

    var segmentPaths: [String] { index.segments.map { directory + "/" + SegmentName.segment($0.number) } }

    /// Only a full disk uses the headroom at the end of a segment.
    private func needsSegment(for length: Int64) throws(DiskError) -> Bool {
        let left = limits.segmentBytes - end - length
        guard end > 0, left < headroom else { return false }
        if left < 0 { return true }
        return try disk.freeBytes() >= limits.freeBytesReserve
    }

    /// - Returns: false if there is no descriptor or inode for a new file. The current segment then grows past its size.
    @discardableResult
    private mutating func beginSegment() throws(DiskError) -> Bool {
        let path = directory + "/" + SegmentName.segment(segment + 1)
        if let spare = spares.last { try disk.rename(spare, to: path) }
        do throws(DiskError) {
            file = try disk.open(path, .create)
        } catch {
            guard error.isShortage else { throw error }
            if spares.popLast() != nil {
                try disk.remove(path)
                try disk.syncDirectory(directory)
            }
            return false
        }
        segment += 1
        if spares.popLast() != nil { statistics.segmentsRecycled += 1 }
        // Sync the rename before writing, so that a crash cannot leave new bytes under an old segment's name.
        try disk.syncDirectory(directory)
        fileBytes = try file.size()
        end = 0
        generation = random.next()
        index.begin(segment: segment)
        return true
    }

    /// False also if the file cannot be opened now.
    private func hasSegmentSize(_ path: String) throws(DiskError) -> Bool {
        do throws(DiskError) {
            return try disk.open(path, .read).size() <= limits.segmentBytes
        } catch {
            guard error.isShortage else { throw error }
            return false
        }
    }

    /// Recycles or deletes the oldest segments that have no live records.
    private mutating func recycle() throws(DiskError) {
        while let number = index.segments.first?.number, number < durableOldest {
            let path = directory + "/" + SegmentName.segment(number)
            index.forgetOldestSegment()
            let spare = directory + "/" + SegmentName.spare(number)
            let isReusable = !erasure.deletes(number)
            if isReusable, spares.count < limits.spareSegmentsMax, !spares.contains(spare), try hasSegmentSize(path) {
                try disk.rename(path, to: spare)
                spares.append(spare)
            } else {
                try disk.remove(path)
                statistics.segmentsRemoved += 1
            }
        }
        if case .emptying(let below) = erasure.phase, index.segments.first?.number ?? below >= below {
            try disk.syncDirectory(directory)
            erasure.end()
        }
    }

    /// Takes a step of an erasure round, if the disk has space for it.
    /// - Returns: what the next flush must write for it.
    private mutating func erase(_ step: ErasureRound.Step) throws(JournalError) -> [JournalBatch.Operation] {
        if step.beginsRound { erasure.request() }
        guard erasure.phase != .idle else { return [] }
        let spareBytes: Int64
        do throws(DiskError) {
            // A full disk needs the preallocated space of the current file.
            spareBytes = try disk.freeBytes() - limits.freeBytesReserve - Int64(limits.growthBytes)
            guard spareBytes > 0 else { return [] }
            // Recovery expects a flush in every segment, so an empty one gets the filler first.
            if erasure.phase == .requested, end > 0 {
                while let spare = spares.popLast() { try disk.remove(spare) }
                guard try beginSegment() else { return [] }
                erasure.begin(at: segment, in: index)
            }
        } catch { throw JournalError(error) }
        let moves = erasure.moves(of: step.groupsToMove, in: index, bytesMax: Self.erasureBytesMax, freeBytes: spareBytes)
        return moves.isEmpty ? erasure.filler(in: index).map { [$0] } ?? [] : try operations(for: moves)
    }

    private static let erasureBytesMax: Int64 = 1 << 20

    /// - Returns: whether the disk was measured.
    func probe() throws(JournalError) -> Bool {
        do throws(DiskError) {
            return try DiskProbe.run(on: disk, in: directory, freeBytesMin: limits.freeBytesReserve)
        } catch { throw JournalError(error) }
    }

    /// Reads back the records that must move out of the oldest segment.
    private mutating func reappends() throws(JournalError) -> [JournalBatch.Operation] {
        if reappendPause > 0 {
            reappendPause -= 1
            return []
        }
        let moves = index.reappends(limits: index.excusingOffline(limits), freeBytes: freeBytes)
        if moves.isEmpty { reappendPause = 16 }
        return try operations(for: moves)
    }

    private func operations(for moves: [JournalIndex.Reappend]) throws(JournalError) -> [JournalBatch.Operation] {
        if moves.isEmpty { return [] }
        var reader = MoveReader(on: disk, directory: directory, links: bypass.links)
        return try reader.operations(for: moves)
    }

    // MARK: Statistics

    private mutating func updateStatistics() {
        statistics.durableFlush = nextSequence - 1
        statistics.segments = index.segments.count
        let step = max(1, limits.totalBytesWanted / 256)
        let hasGrownByAStep = index.totalBytes / step > statistics.totalBytes / step
        statistics.totalBytes = index.totalBytes
        // While checkpoints are wanted, check again after each release, and otherwise every 16 flushes.
        let released = index.uncheckpointedBytes < statistics.uncheckpointedBytes
        statistics.uncheckpointedBytes = index.uncheckpointedBytes
        checkpointPause -= 1
        if checkpointPause <= 0 || released {
            wantedCheckpoints = index.checkpointWanted(limits: index.excusingOffline(limits))
            checkpointPause = wantedCheckpoints.isEmpty ? 0 : 16
        }
        // This search is too slow for every flush.
        if wantedCheckpoints.isEmpty, hasGrownByAStep {
            wantedCheckpoints = index.checkpointsAhead(limits: index.excusingOffline(limits))
        }
    }

    /// The groups to checkpoint, if a check has found any since the last call.
    mutating func takeWantedCheckpoints() -> [RaftGroupID] {
        if wantedCheckpoints.isEmpty { return [] }
        defer { wantedCheckpoints = [] }
        return wantedCheckpoints
    }
}
