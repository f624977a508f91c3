import Environment
package import KafkaRecords

/// What replicas compare of a batch. Compaction keeps all of it but the checksum.
package struct BatchChecksum: Hashable, Sendable {
    package let offsets: Range<Int64>
    package let leaderEpoch: Int32
    package let producerID: Int64
    package let isTransactional: Bool
    /// Nil if compaction has rewritten the batch, which each replica does in its own way.
    package let crc: Int32?

    package init(offsets: Range<Int64>, leaderEpoch: Int32, producerID: Int64, isTransactional: Bool, crc: Int32?) {
        self.offsets = offsets
        self.leaderEpoch = leaderEpoch
        self.producerID = producerID
        self.isTransactional = isTransactional
        self.crc = crc
    }

    package init(_ header: RecordBatchHeader) {
        let isOriginal = Int64(header.recordCount) == header.nextOffset - header.baseOffset && !header.hasDeleteHorizon
        self.init(
            offsets: header.baseOffset..<header.nextOffset, leaderEpoch: header.partitionLeaderEpoch, producerID: header.producerID,
            isTransactional: header.isTransactional, crc: isOriginal ? Int32(bitPattern: header.crc) : nil)
    }

    /// Whether both can stem from the same appended batch.
    package func matches(_ other: BatchChecksum) -> Bool {
        offsets == other.offsets && leaderEpoch == other.leaderEpoch && producerID == other.producerID
            && isTransactional == other.isTransactional && (crc == other.crc || crc == nil || other.crc == nil)
    }
}

/// The checksums of consecutive batches of a log.
package struct ChecksumList: Sendable {
    package var batches: [BatchChecksum] = []
    /// The log has no other batch between the requested offset and this one.
    package var end: Int64
    var bytes: Int64 = 0

    /// A list ends at the first of these limits, so that it takes little time to read and to send.
    package static let bytesMax: Int64 = 1 << 20
    static let batchesMax = 4096
    static let segmentsMax = 16

    var isFull: Bool { bytes >= Self.bytesMax || batches.count >= Self.batchesMax }
}

extension LogSearch {
    /// Lists the first batches with records in a range. It verifies them, so that local damage is not taken for another history.
    package mutating func checksums(in offsets: Range<Int64>) throws(RecordLogError) -> ChecksumList {
        var list = ChecksumList(end: segments.isEmpty ? offsets.upperBound : max(offsets.lowerBound, startOffset))
        for number in segments.indices where !list.isFull && list.end < offsets.upperBound {
            let segment = segments[number].ignoringOutvoted
            let before = list
            list = try segments[number].searching { index, file throws(RecordLogError) in
                try segment.extend(before, upTo: offsets.upperBound, index, file)
            }
        }
        return list
    }
}

extension SegmentReader {
    fileprivate func extend(
        _ list: ChecksumList, upTo limit: Int64, _ index: SegmentIndex, _ file: any DiskFile
    ) throws(RecordLogError) -> ChecksumList {
        var list = list
        guard let first = try batch(at: max(list.end, baseOffset), index, file) else {
            list.end = endOffset
            return list
        }
        let wasCached = file.isInMemory(from: first.position, count: Int(min(ChecksumList.bytesMax, size - first.position)))
        var verifier = BatchVerifier(file, of: self, from: first.position, offset: first.leastOffset)
        while !list.isFull, list.end < limit, let header = try verifier.nextHeader() {
            list.batches.append(BatchChecksum(header))
            list.bytes += Int64(header.sizeInBytes)
            list.end = header.nextOffset
        }
        if !wasCached { file.dropFromMemory(from: first.position, count: Int(verifier.position - first.position)) }
        return list
    }
}

/// A log as the comparison with other replicas uses it. Confined to the log's core.
package struct ComparedLog {
    private let log: PartitionLog

    package init(_ log: PartitionLog) { self.log = log }

    /// Creates a search for ``LogSearch/checksums(in:)``.
    package func search(in offsets: Range<Int64>) -> LogSearch {
        let first = max(offsets.lowerBound, log.startOffset)
        let following = log.segments[(log.segmentNumber(for: first) ?? 0)...].drop { $0.endOffset <= first }
        return LogSearch(following.prefix(ChecksumList.segmentsMax).filter { $0.baseOffset < offsets.upperBound }, of: log)
    }

    /// Treats intact batches as damaged, because a majority of the replicas has others at their offsets. Reads fail there until a repair.
    package func noteOutvoted(_ batches: [BatchChecksum]) {
        for offsets in batches.map(\.offsets) {
            guard let segment = log.segment(holding: offsets.lowerBound), segment.baseOffset < offsets.upperBound else { continue }
            let known = segment.outvoted ?? offsets
            segment.outvoted = min(known.lowerBound, offsets.lowerBound)..<max(known.upperBound, offsets.upperBound)
            log.tail.removeBelow(segment.endOffset)
            guard segment.damage.isEmpty else { continue }
            let cause = "\(log.path(SegmentFiles.log(segment.id))): \(BatchVerifier.outvotedReason)"
            let damage = SegmentDamage(segment: segment.id, offsets: offsets.lowerBound..<segment.endOffset, cause: cause)
            segment.isClosed = true
            segment.damage = [damage]
            log.damageFound?(damage)
        }
    }
}
