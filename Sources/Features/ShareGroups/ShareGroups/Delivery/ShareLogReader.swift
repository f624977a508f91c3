import Environment
import Gateway
import KafkaProtocol
import KafkaRecords
import NIOCore
import ShareDelivery
import Storage

/// Reads a partition's records into memory for a share group. Files are read, and batches decompressed, on a worker thread.
struct ShareLogReader {
    let partition: RaftGroupID
    unowned let engine: any StorageEngine
    unowned let runtime: CoreRuntime

    private static let readBytes = 512 << 10
    private static let smallReadBytes = 16 << 10
    private static let decompressedBytesMax = TopicRecordPolicy().decompressedBytesMax

    /// - Parameter done: may be called before this returns.
    func readWindow(
        from offset: Int64, isSmall: Bool, committedOnly: Bool, withKeys: Bool,
        done: @escaping (Result<(RecordWindow, [KeyedOffset]), StorageError>) -> Void
    ) {
        var request = ReadRequest(offset: offset, bytesMax: isSmall ? Self.smallReadBytes : Self.readBytes, atLeastOneBatch: true)
        request.committedOnly = committedOnly
        read(request, opensBatches: withKeys, done: done) { batches, end throws(RecordsError) in
            var window = RecordWindow(offsets: offset..<end)
            var keys: [KeyedOffset] = []
            window.batches = batches.map { ($0.header.baseOffset..<$0.header.nextOffset, $0.bytes) }
            for batch in batches where withKeys {
                try batch.forEachRecord(limit: Self.decompressedBytesMax) { record in
                    if let key = record.key { keys.append(KeyedOffset(offset: record.offset, key: key)) }
                    return true
                }
            }
            return (window, keys)
        }
    }

    /// The size of the batches that one read from an offset finds, and the offset after them.
    func measure(
        from offset: Int64, bytesMax: Int, committedOnly: Bool, done: @escaping (Result<(bytes: Int, end: Int64), StorageError>) -> Void
    ) {
        var request = ReadRequest(offset: offset, bytesMax: bytesMax, atLeastOneBatch: true)
        request.committedOnly = committedOnly
        read(request, opensBatches: false, done: done) { batches, end throws(RecordsError) in
            (bytes: batches.reduce(0) { $0 + $1.bytes.readableBytes }, end: end)
        }
    }

    /// The headers of the batches that one read from an offset finds, and the offset after them.
    func readHeaders(from offset: Int64, done: @escaping (Result<([RecordBatchHeader], Int64), StorageError>) -> Void) {
        let request = ReadRequest(offset: offset, bytesMax: Self.readBytes, atLeastOneBatch: true)
        read(request, opensBatches: false, done: done) { batches, end throws(RecordsError) in (batches.map(\.header), end) }
    }

    /// Finds the records at ascending offsets.
    /// - Parameters:
    ///   - bytesMax: the search stops after the record that exceeds it. nil: the results have no keys, values and headers.
    ///   - waitsForDownload: if false, the search stops at a record that is being downloaded, and fails with `overloaded` at the first.
    ///   - done: gets a result for each of the first offsets, at least one; nil where the log has no record.
    func findRecords(
        at offsets: [Int64], bytesMax: Int?, waitsForDownload: Bool = true, after found: [Record?] = [],
        done: @escaping (Result<[Record?], StorageError>) -> Void
    ) {
        let rest = offsets.dropFirst(found.count)
        let room = bytesMax.map { limit in found.reduce(limit) { $0 - ($1?.payloadBytes ?? 0) } }
        guard let first = rest.first, room ?? 0 >= 0 else { return done(.success(found)) }
        let isDense = rest.dropFirst().first ?? .max < first + 1000
        var request = ReadRequest(offset: first, bytesMax: isDense ? Self.readBytes : Self.smallReadBytes, atLeastOneBatch: true)
        request.waitsForDownload = waitsForDownload
        let next = { (result: Result<[Record?], StorageError>) in
            let more: [Record?]
            switch result {
            case .success(let records): more = records
            case .failure(.offsetOutOfRange(let start, _)): more = rest.prefix { $0 < start || $0 == first }.map { _ in nil }
            case .failure(.recordsLost): more = [nil]
            case .failure(let error): return done(waitsForDownload || found.isEmpty ? .failure(error) : .success(found))
            }
            // Reads from memory return at once, so this keeps the stack and the turn short.
            _ = runtime.setTimer(at: runtime.now) {
                findRecords(at: offsets, bytesMax: bytesMax, waitsForDownload: waitsForDownload, after: found + more, done: done)
            }
        }
        read(request, opensBatches: true, done: next) { batches, end throws(RecordsError) in
            try Self.pick(rest.prefix { $0 < end }, from: batches, room: room)
        }
    }

    /// Finds the keys of the records at ascending offsets.
    func findKeys(
        at offsets: ArraySlice<Int64>, after found: [KeyedOffset] = [], done: @escaping (Result<[KeyedOffset], StorageError>) -> Void
    ) {
        guard let first = offsets.first else { return done(.success(found)) }
        let isDense = offsets.dropFirst().first ?? .max < first + 1000
        readWindow(from: first, isSmall: !isDense, committedOnly: false, withKeys: true) { result in
            switch result {
            case .failure(let error): done(.failure(error))
            case .success(let (window, keys)):
                let covered = offsets.prefix { window.offsets.contains($0) }
                let wanted = Set(covered)
                let more = keys.filter { wanted.contains($0.offset) }
                _ = runtime.setTimer(at: runtime.now) { findKeys(at: offsets[covered.endIndex...], after: found + more, done: done) }
            }
        }
    }

    private static func pick(_ offsets: ArraySlice<Int64>, from batches: [RecordBatch], room: Int?) throws(RecordsError) -> [Record?] {
        var picked: [Record?] = []
        var batches = batches[...]
        var records = ArraySlice<Record>()
        var room = room
        for offset in offsets where room ?? 0 >= 0 {
            while let batch = batches.first, batch.header.baseOffset <= offset {
                batches.removeFirst()
                if offset < batch.header.nextOffset { records = try batch.records(limit: decompressedBytesMax)[...] }
            }
            records = records.drop { $0.offset < offset }
            let record = records.first.flatMap { $0.offset == offset ? $0.detached(withPayload: room != nil) : nil }
            room? -= record?.payloadBytes ?? 0
            picked.append(record)
        }
        return picked
    }

    /// - Parameter digest: gets the batches that have records to deliver, and the offset after all that were read.
    private func read<Value: Sendable>(
        _ request: ReadRequest, opensBatches: Bool, done: @escaping (Result<Value, StorageError>) -> Void,
        digest: @escaping @Sendable ([RecordBatch], Int64) throws(RecordsError) -> Value
    ) {
        // Returns nil if the batches need to be decompressed, but this is the core.
        let decode = { @Sendable (records: RecordData, aborted: [AbortedTransaction], isOnCore: Bool) -> Result<Value, StorageError>? in
            do throws(RecordsError) {
                var batches: [RecordBatch] = []
                for buffer in records.buffersInMemory { batches += try RecordBatch.all(in: buffer) }
                guard let end = batches.last?.header.nextOffset, end > request.offset else { return .failure(.notReady(.download)) }
                batches.removeAll { $0.header.isControl || $0.header.recordCount == 0 || Self.isAborted($0.header, aborted) }
                if isOnCore, opensBatches, batches.contains(where: { $0.header.codec != CompressionCodec.none }) { return nil }
                return .success(try digest(batches, end))
            } catch {
                return .failure(.corrupt("the records at offset \(request.offset) cannot be decoded: \(error)"))
            }
        }
        engine.read(request, from: partition) { result in
            switch result {
            case .failure(let error): done(.failure(error))
            case .success(let outcome):
                if !outcome.records.isInFile, let result = decode(outcome.records, outcome.aborted, true) { return done(result) }
                runtime.runOnLane(
                    work: { environment in
                        outcome.records.loaded(copies: true, environment).flatMap { decode($0, outcome.aborted, false) }
                            ?? .failure(.corrupt("the records at offset \(request.offset) cannot be read"))
                    }, done: done)
            }
        }
    }

    private static func isAborted(_ header: RecordBatchHeader, _ aborted: [AbortedTransaction]) -> Bool {
        header.isTransactional
            && aborted.contains { $0.producerID == header.producerID && ($0.firstOffset...$0.lastOffset).contains(header.baseOffset) }
    }
}

extension RecordData {
    fileprivate var buffersInMemory: [ByteBuffer] {
        switch self {
        case .bytes(let bytes): [bytes]
        case .pieces(let pieces): pieces.compactMap { if case .bytes(let bytes) = $0 { bytes } else { nil } }
        }
    }
}

extension Record {
    /// At least the encoded size of the key, the value and the headers.
    var payloadBytes: Int {
        let body = (key?.readableBytes ?? 0) + (value?.readableBytes ?? 0)
        return headers.reduce(body + 10) { $0 + $1.name.readableBytes + ($1.value?.readableBytes ?? 0) + 10 }
    }

    /// A copy that does not keep its batch in memory.
    fileprivate func detached(withPayload: Bool) -> Record {
        guard withPayload else { return Record(offset: offset, timestamp: timestamp, key: nil, value: nil) }
        let copy = { (bytes: ByteBuffer) in ByteBuffer(bytes: bytes.readableBytesView) }
        return Record(
            offset: offset, timestamp: timestamp, key: key.map(copy), value: value.map(copy),
            headers: headers.map { RecordHeader(name: copy($0.name), value: $0.value.map(copy)) })
    }
}
