public import NIOCore

extension RecordBatch {
    /// Filters the batch's records for compaction. A retained record keeps its offset, timestamp and headers. The batch keeps its offset
    /// range, its codec, and its producer id, epoch and sequence.
    ///
    /// - Parameters:
    ///   - limit: the maximum decompressed size of the records.
    ///   - horizon: the delete horizon (KIP-534) to set if the batch has tombstones or markers and no horizon yet, in milliseconds since
    ///     the epoch; nil to set none. A horizon too far from a record's timestamp for a 64-bit delta is not set, so tombstones stay.
    ///   - checksHorizon: false sets such a horizon anyway, which fails. Only for tests that inject this bug.
    /// - Returns: nil if no record is retained; the batch's own bytes if nothing changes.
    /// - Throws: as ``forEachRecord(limit:_:)``.
    public func cleaned(
        limit: Int, horizon: Int64?, checksHorizon: Bool = true, _ stays: (RecordView) -> Bool
    ) throws(RecordsError) -> ByteBuffer? {
        var flags: [Bool] = []
        var kept = 0
        var hasTombstones = false
        var first = Int64(0)
        var oldest = Int64.max
        var newest = Int64.min
        try forEachRecord(limit: limit) { record in
            let stays = stays(record)
            flags.append(stays)
            if stays {
                if kept == 0 { first = record.timestamp }
                oldest = min(oldest, record.timestamp)
                newest = max(newest, record.timestamp)
                kept += 1
                if record.value == nil || header.isControl { hasTombstones = true }
            }
            return true
        }
        guard kept > 0 else { return nil }
        func canBeBase(_ base: Int64) -> Bool {
            !oldest.subtractingReportingOverflow(base).overflow && !newest.subtractingReportingOverflow(base).overflow
        }
        let newHorizon = horizon.flatMap { hasTombstones && (canBeBase($0) || !checksHorizon) ? $0 : nil }
        if kept == flags.count, header.hasDeleteHorizon || newHorizon == nil { return bytes }

        var options = RecordBatchBuilder.Options()
        options.codec = header.codec ?? .none
        options.baseOffset = header.baseOffset
        options.partitionLeaderEpoch = header.partitionLeaderEpoch
        options.timestampType = header.timestampType
        options.maxTimestamp = header.timestampType == .logAppendTime ? header.maxTimestamp : nil
        options.producerID = header.producerID
        options.producerEpoch = header.producerEpoch
        options.baseSequence = header.baseSequence
        options.isTransactional = header.isTransactional
        options.isControl = header.isControl
        options.deleteHorizon = header.hasDeleteHorizon ? header.baseTimestamp : newHorizon
        if !canBeBase(first) { options.baseTimestamp = header.baseTimestamp }
        var builder = RecordBatchBuilder(options, capacity: bytes.readableBytes)
        var failure: RecordsError?
        var number = 0
        try forEachRecord(limit: limit) { record in
            defer { number += 1 }
            guard flags[number] else { return true }
            do throws(RecordsError) {
                try builder.append(
                    offsetDelta: Int32(truncatingIfNeeded: record.offset &- header.baseOffset), timestamp: record.timestamp,
                    key: record.key,
                    value: record.value, headerCount: record.headerCount, headerBytes: record.bytes.at(record.headersRange))
                return true
            } catch {
                failure = error
                return false
            }
        }
        if let failure { throw failure }
        return try builder.finish(lastOffsetDelta: header.lastOffsetDelta)
    }
}
