public import NIOCore

extension RecordBatch {
    /// The batch without some of its records, as compaction leaves it. What stays keeps its offset, time and headers; the batch keeps its offsets, its codec and the
    /// numbers of its producer.
    ///
    /// - Parameters:
    ///   - limit: bytes that the records may decompress to.
    ///   - horizon: from when on tombstones and markers may go, in milliseconds since the epoch, if the batch does not say so yet (KIP-534); nil: it is not to say so.
    ///     A horizon too far from a record's timestamp for a 64-bit delta is not set, so the batch keeps its tombstones.
    ///   - checksHorizon: false sets such a horizon anyway, which fails. Only for tests that inject this bug.
    /// - Returns: nil if no record stays; the batch's own bytes if nothing changes.
    /// - Throws: as ``forEachRecord(limit:_:)``.
    public func cleaned(
        limit: Int, horizon: Int64?, checksHorizon: Bool = true, _ stays: (RecordView) -> Bool
    ) throws(RecordsError) -> ByteBuffer? {
        var flags: [Bool] = []
        var kept = 0
        var hasTombstones = false
        var (first, oldest, newest) = (Int64(0), Int64.max, Int64.min)
        try forEachRecord(limit: limit) { record in
            let stays = stays(record)
            flags.append(stays)
            if stays {
                if kept == 0 { first = record.timestamp }
                (oldest, newest) = (min(oldest, record.timestamp), max(newest, record.timestamp))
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
