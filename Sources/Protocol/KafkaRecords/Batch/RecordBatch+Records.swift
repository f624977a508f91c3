internal import NIOCore

extension RecordBatch {
    /// Visits the records in order, without a copy if the batch is not compressed. Return false from `body` to stop.
    ///
    /// - Parameters:
    ///   - limit: the maximum decompressed size of the records.
    ///   - body: receives a view that is valid only during the call.
    /// - Throws: `.tooLarge` above the limit, `.unsupportedCompression` for an unknown codec, `.invalid` for any other defect. Some records
    ///   may have been visited by then.
    public func forEachRecord(limit: Int, _ body: (RecordView) -> Bool) throws(RecordsError) {
        try withRecordBytes(limit: limit) { (bytes) throws(RecordsError) in
            var reader = RecordReader(bytes)
            for _ in 0..<header.recordCount {
                let fields = try reader.next()
                let view = RecordView(
                    offset: header.baseOffset &+ Int64(fields.offsetDelta), timestamp: try header.timestamp(delta: fields.timestampDelta),
                    headerCount: fields.headerCount, keyRange: fields.key, valueRange: fields.value, headersRange: fields.headers,
                    bytes: bytes)
                if !body(view) { return }
            }
            guard reader.isAtEnd else { throw RecordReader.tooManyBytes }
        }
    }

    /// All records. Their keys, values and headers are slices of one buffer.
    ///
    /// - Parameter limit: the maximum decompressed size of the records.
    /// - Throws: as ``forEachRecord(limit:_:)``.
    public func records(limit: Int) throws(RecordsError) -> [Record] {
        let source = try decompressedRecords(limit: limit)
        var records: [Record] = []
        // The declared count is untrusted, so bound the allocation by the actual size.
        records.reserveCapacity(min(Int(header.recordCount), source.readableBytes / RecordBatchHeader.recordBytesMin))
        func slice(_ range: Range<Int>) -> ByteBuffer {
            source.getSlice(at: source.readerIndex + range.lowerBound, length: range.count) ?? ByteBuffer()
        }
        return try source.withBytes { (bytes) throws(RecordsError) in
            var reader = RecordReader(bytes)
            for _ in 0..<header.recordCount {
                let fields = try reader.next()
                var headers: [RecordHeader] = []
                var cursor = ByteCursor(bytes.at(fields.headers))
                for _ in 0..<fields.headerCount {
                    let found = try RecordReader.header(&cursor)
                    headers.append(
                        RecordHeader(
                            name: slice(found.name.offset(by: fields.headers.lowerBound)),
                            value: found.value.map { slice($0.offset(by: fields.headers.lowerBound)) }))
                }
                records.append(
                    Record(
                        offset: header.baseOffset &+ Int64(fields.offsetDelta),
                        timestamp: try header.timestamp(delta: fields.timestampDelta), key: fields.key.map(slice),
                        value: fields.value.map(slice), headers: headers))
            }
            guard reader.isAtEnd else { throw RecordReader.tooManyBytes }
            return records
        }
    }

    /// The decompressed bytes after the header. For an uncompressed batch, this is a slice of the batch.
    func decompressedRecords(limit: Int) throws(RecordsError) -> ByteBuffer { try unpacked(limit: limit).records }

    /// The decompressed records, and whether every client can decode the batch's compressed form.
    func unpacked(limit: Int) throws(RecordsError) -> (records: ByteBuffer, isReadByAll: Bool) {
        guard let codec = header.codec else { throw header.unknownCodec }
        let payload = bytes.getSlice(
            at: bytes.readerIndex + RecordBatchHeader.byteCount, length: bytes.readableBytes - RecordBatchHeader.byteCount)
        guard let payload else { throw .incomplete(needed: header.sizeInBytes) }
        if codec == .none { return (payload, true) }
        let sink = try payload.withBytes { (bytes) throws(RecordsError) in try codec.decompressed(bytes, limit: limit) }
        return (sink.buffer, sink.isReadByAll)
    }

    func withRecordBytes<Result>(
        limit: Int, _ body: (UnsafeRawBufferPointer) throws(RecordsError) -> Result
    ) throws(RecordsError) -> Result {
        if header.codec == CompressionCodec.none {
            // Avoid a slice, which would cost a retain and a release.
            return try bytes.withBytes { (bytes) throws(RecordsError) in
                try body(UnsafeRawBufferPointer(rebasing: bytes[RecordBatchHeader.byteCount...]))
            }
        }
        return try decompressedRecords(limit: limit).withBytes(body)
    }
}

extension RecordBatchHeader {
    /// The timestamp of a record with this delta.
    func timestamp(delta: Int64) throws(RecordsError) -> Int64 {
        if timestampType == .logAppendTime { return maxTimestamp }
        // If the batch has a delete horizon, it is stored as the base timestamp, and the deltas are relative to it (KIP-534).
        let (timestamp, overflow) = baseTimestamp.addingReportingOverflow(delta)
        guard !overflow else { throw .invalid("A record's timestamp overflows a 64-bit integer") }
        return timestamp
    }

    var unknownCodec: RecordsError { .unsupportedCompression("Unknown compression type id: \(attributes.rawValue & 7)") }
}

extension RecordReader {
    static let tooManyBytes = RecordsError.invalid("Incorrect declared batch size, records still remaining in the batch")
}

extension Range<Int> {
    func offset(by distance: Int) -> Range<Int> { (lowerBound + distance)..<(upperBound + distance) }
}
