import Environment
public import NIOCore

extension PartitionLog {
    /// Takes a copy of what stands from an offset on: whole batches, as many as fit into so many bytes, or one.
    ///
    /// What is in the log is committed, so that it need not be sealed to be copied.
    public func copy(from offset: Int64, bytesMax: Int) -> LogCopy {
        var searches: [LogSearch] = []
        var bytes: Int64 = 0
        for segment in segments[(segmentNumber(for: offset) ?? 0)...] where segment.endOffset > offset {
            searches.append(LogSearch([segment], of: self))
            // Of the first one only a part may be wanted.
            if searches.count > 1 { bytes += segment.size }
            if bytes >= Int64(bytesMax) { break }
        }
        return LogCopy(searches: searches, offset: offset, endOffset: endOffset, bytesMax: bytesMax)
    }

    /// Takes over what the reads of a copy have learned, including damage.
    public func adopt(_ copy: LogCopy) {
        for search in copy.searches { adopt(search) }
    }

    /// Whether a segment of the copy has been replaced by its next generation since.
    public func hasRewritten(_ copy: LogCopy) -> Bool {
        copy.searches.lazy.flatMap(\.segments).contains { $0.endOffset > startOffset && segment($0.id) == nil }
    }

    /// About how many bytes stand from an offset on.
    public func byteCount(from offset: Int64) -> Int64 {
        var sum: Int64 = 0
        for segment in segments.reversed() {
            guard segment.endOffset > offset else { break }
            let part = Double(segment.endOffset - max(offset, segment.baseOffset)) / Double(segment.endOffset - segment.baseOffset)
            sum += Int64(Double(segment.size) * part)
        }
        return sum
    }

    /// Forgets the epochs that ended before an offset, which may lie before the log's own start: older records can stand elsewhere.
    public func forgetEpochs(below offset: Int64) { epochs.removeBelow(offset) }
}

/// Successive batches of a log that are to stand elsewhere, too. Taken on the log's core, read on a lane.
public struct LogCopy: Sendable {
    fileprivate var searches: [LogSearch]
    /// From where on.
    public let offset: Int64
    private let endOffset: Int64
    private let bytesMax: Int

    /// Room for what ``ArchiveObject`` puts behind the batches.
    private static let labelBytes = 1024

    init(searches: [LogSearch], offset: Int64, endOffset: Int64, bytesMax: Int) {
        (self.searches, self.offset, self.endOffset, self.bytesMax) = (searches, offset, endOffset, bytesMax)
    }

    /// Reads them. Blocks.
    /// - Returns: empty if there are none.
    public mutating func read() throws(RecordLogError) -> ByteBuffer {
        var bytes = ByteBuffer()
        var next = offset
        for number in searches.indices {
            let found = try searches[number].read(
                from: next, upTo: endOffset, maxBytes: bytesMax - bytes.readableBytes, minOneBatch: bytes.readableBytes == 0)
            guard case .file(let region) = found.body else { break }
            if bytes.readableBytes == 0 { bytes.reserveCapacity(min(bytesMax, region.count * searches.count) + Self.labelBytes) }
            try region.append(to: &bytes)
            next = found.nextOffset
            // The rest did not fit: a smaller batch of the next segment might.
            guard next >= searches[number].segments[0].endOffset else { break }
        }
        return bytes
    }
}
