import Environment
package import NIOCore

extension PartitionLog {
    /// Prepares a copy of the batches from `offset` on: as many whole batches as fit in `bytesMax`, and at least one.
    ///
    /// The log holds only committed records, so a segment need not be sealed before it is copied.
    package func copy(from offset: Int64, bytesMax: Int) -> LogCopy {
        var searches: [LogSearch] = []
        var bytes: Int64 = 0
        for segment in segments[(segmentNumber(for: offset) ?? 0)...] where segment.endOffset > offset {
            searches.append(LogSearch([segment], of: self))
            // The first segment does not count, because only a part of it may be needed.
            if searches.count > 1 { bytes += segment.size }
            if bytes >= Int64(bytesMax) { break }
        }
        return LogCopy(searches: searches, offset: offset, endOffset: endOffset, bytesMax: bytesMax)
    }

    /// Keeps the open files and indexes that the copy has loaded, and records any damage that it found.
    package func adopt(_ copy: LogCopy) {
        for search in copy.searches { adopt(search) }
    }

    /// Whether a segment of the copy has been replaced by its next generation since.
    package func hasRewritten(_ copy: LogCopy) -> Bool {
        copy.searches.lazy.flatMap(\.segments).contains { $0.endOffset > startOffset && segment($0.id) == nil }
    }

    /// An estimate of the bytes from `offset` to the end of the log.
    package func byteCount(from offset: Int64) -> Int64 {
        var sum: Int64 = 0
        for segment in segments.reversed() {
            guard segment.endOffset > offset else { break }
            let part = Double(segment.endOffset - max(offset, segment.baseOffset)) / Double(segment.endOffset - segment.baseOffset)
            sum += Int64(Double(segment.size) * part)
        }
        return sum
    }

    /// Forgets the epochs that ended before `offset`. The offset may be below ``startOffset``, because older records can be in the archive.
    package func forgetEpochs(below offset: Int64) { epochs.removeBelow(offset) }
}

/// Consecutive batches of a log that are to be archived. Created on the log's core, and read on a worker thread.
package struct LogCopy: Sendable {
    fileprivate var searches: [LogSearch]
    /// The first offset to copy.
    package let offset: Int64
    private let endOffset: Int64
    private let bytesMax: Int

    /// Spare capacity for the footer of an archived object.
    private static let labelBytes = 1024

    init(searches: [LogSearch], offset: Int64, endOffset: Int64, bytesMax: Int) {
        self.searches = searches
        self.offset = offset
        self.endOffset = endOffset
        self.bytesMax = bytesMax
    }

    /// Reads the batches. Blocks.
    /// - Returns: an empty buffer if there are none.
    package mutating func read() throws(RecordLogError) -> ByteBuffer {
        var bytes = ByteBuffer()
        var next = offset
        for number in searches.indices {
            let found = try searches[number].read(
                from: next, upTo: endOffset, maxBytes: bytesMax - bytes.readableBytes, minOneBatch: bytes.readableBytes == 0)
            guard case .file(let region) = found.body else { break }
            if bytes.readableBytes == 0 { bytes.reserveCapacity(min(bytesMax, region.count * searches.count) + Self.labelBytes) }
            try region.append(to: &bytes)
            next = found.nextOffset
            // Stop if the rest of this segment did not fit. A smaller batch of the next segment might fit, and would leave a gap.
            guard next >= searches[number].segments[0].endOffset else { break }
        }
        return bytes
    }
}
