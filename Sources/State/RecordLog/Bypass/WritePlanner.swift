import Algorithms
package import Environment

/// Predicts where a log will store batches that are not yet committed, and cleans up after wrong predictions. Created for each call.
package struct WritePlanner {
    private let log: PartitionLog

    package init(_ log: PartitionLog) { self.log = log }

    /// Call it for all entries that go to the journal, with the index of the first. They replace the entries from there on.
    package func begin(at index: UInt64) {
        guard let reservations = log.reservations else { return }
        for number in reservations.files.indices { reservations.files[number].cancel(from: index) }
        if let next = reservations.next, next.index != index || next.segment != log.segments.last?.id { reservations.next = nil }
    }

    /// Accounts for entries that get no plan, so that the next plan need not add up all pending batches again.
    /// - Parameter bytes: the size of their batches. Called only while planned entries are pending.
    package func skip(_ count: Int, bytes: () -> Int64) {
        guard let reservations = log.reservations, var next = reservations.next else { return }
        next.index += UInt64(count)
        next.position += bytes()
        reservations.next = next
    }

    /// Reserves the place of the entries in the active segment.
    /// - Parameters:
    ///   - lengths: the size of each entry's batch; 0 for an entry without one.
    ///   - pendingBytes: the size of the batches before them that are not yet applied. Called only if no earlier plan shows it.
    /// - Returns: nil if the entries will be in a segment that does not exist yet.
    package func plan(_ lengths: [Int], from index: UInt64, pendingBytes: () -> Int64) -> PlannedWrite? {
        guard let segment = log.segments.last else { return nil }
        let reservations = log.reservations ?? Reservations()
        log.reservations = reservations
        var next = reservations.next ?? Reservations.Next(index: index, segment: segment.id, position: segment.size + pendingBytes())
        let path = reservations.path(of: next.segment, in: log)
        let plan = PlannedWrite(path: path, position: next.position, lengths: lengths, syncedSize: segment.durableSize)
        next.index += UInt64(lengths.count)
        next.position = plan.range.upperBound
        reservations.next = next
        guard !segment.isClosed, !plan.range.isEmpty, plan.range.upperBound <= log.configuration.segmentBytes,
            plan.range.lowerBound >= reservations[segment.id].reservedEnd
        else { return nil }
        var position = plan.range.lowerBound
        for (number, length) in lengths.enumerated() where length > 0 {
            let range = position..<position + Int64(length)
            reservations[segment.id].add(ReservedFile.Reservation(index: index + UInt64(number), range: range, plan: plan))
            position = range.upperBound
        }
        return plan
    }

    /// Cuts the bytes that this process wrote past the end of a segment, as far as the last checkpoint allows. They are entries that
    /// were replaced, or that went to the next segment. Also frees the space that segments have allocated and not used. After an error,
    /// the next call tries again.
    package func trim() throws(RecordLogError) {
        if let reservations = log.reservations {
            for id in reservations.files.filter({ $0.isInLog && $0.lastIndex <= log.checkpointed.index }).map(\.id) {
                if let segment = log.segment(id), reservations[id].end > segment.size { try trim(segment) }
                reservations.files.removeAll { $0.id == id }
            }
            if reservations.files.isEmpty { log.reservations = nil }
        }
        for segment in log.awakeSegments where segment.hasUnusedSpace(isActive: segment === log.segments.last) {
            if log.reservations?.contains(segment.id) != true { try trim(segment) }
        }
    }

    private func trim(_ segment: Segment) throws(RecordLogError) {
        // Truncation frees the space that delayed bytes need.
        if segment === log.segments.last { try DelayedWrites(log).write() }
        do throws(DiskError) {
            let file = try log.disk.open(log.path(SegmentFiles.log(segment.id)), .readWrite)
            let kept = max(segment.size, segment.inheritedSize)
            let size = try file.size()
            if size > kept || segment.mayBePreallocated { try file.truncate(to: min(size, kept)) }
        } catch {
            // A read or the scrubber reports a missing file.
            if error.kind != .notFound { throw .disk(error) }
        }
        segment.allocatedSize = 0
        segment.hasOutgrownAllocation = false
    }

    /// Call it when committed entries are lost or skipped. Their batches may have been served, so no other batch may take their place.
    package func preserveInheritedBytes() {
        log.segments.last?.preserveInheritedBytes()
        log.reservations?.reusesKeptFiles = false
    }

    /// Takes over the references that the journal has recovered. Call it when the segments of the manifest are known.
    func adopt(_ referenced: [ReferencedRange]) {
        guard !referenced.isEmpty else { return }
        let reservations = Reservations()
        var name: String?
        var id: SegmentID?
        for reference in referenced {
            if reference.file != name { id = SegmentFiles.id(ofLog: reference.file) }
            name = reference.file
            guard let id else { continue }
            if !reservations.contains(id) {
                // The replay creates such a segment again. Keeping its file lets it do so on a full disk.
                let isNext = id.generation == 0 && id.baseOffset >= log.endOffset
                guard isNext || log.segment(id) != nil else { continue }
                reservations.files.append(ReservedFile(id, isInLog: !isNext))
            }
            reservations[id].add(ReservedFile.Reservation(index: reference.index, range: reference.range, plan: nil))
        }
        log.reservations = reservations
    }

    /// Gives up the kept files whose offsets the log has passed in other segments. The journal's links preserve their bytes.
    func abandonPassedFiles() {
        guard let reservations = log.reservations else { return }
        for id in reservations.kept where id.baseOffset < log.endOffset {
            reservations.files.removeAll { $0.id == id }
            if log.segment(id) == nil, !log.obsolete.contains(id) { log.obsolete.append(id) }
        }
    }
}
