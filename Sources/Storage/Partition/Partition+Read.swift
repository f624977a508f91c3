import Environment
import KafkaProtocol
import KafkaRecords
import NIOCore
import RecordLog

// Reading: committed batches only. A follower may serve it too (KIP-392): what is committed never changes.
//
// The newest records are in memory. What lies in files is looked for on a lane, since it waits for the disk; when that comes back the partition may have lost
// its leadership, its beginning or all of it, so the request is looked at again as if it came now.

extension Partition {
    /// See ``StorageEngine/read(_:from:done:)``.
    func read(_ request: ReadRequest, done: @escaping (Result<ReadOutcome, StorageError>) -> Void) {
        do throws(StorageError) {
            var outcome = try admit(request)
            guard wantsRecords(request, outcome) else { return done(.success(outcome)) }
            if let found = try recordsInMemory(request) {
                outcome.take(found, request, image.transactions, [], mutant)
                return done(.success(outcome))
            }
            readFromDisk(request, mayRepeat: true, done)
        } catch {
            done(.failure(error))
        }
    }

    /// What is answered besides records, or why nothing is.
    private func admit(_ request: ReadRequest) throws(StorageError) -> ReadOutcome {
        if isRemoved { throw .notLeader(leader: nil) }
        if let caretakerTerm { return try admit(request, asCaretakerSince: caretakerTerm) }
        if leadership == nil, request.mayFollow { return try admitAsFollower(request) }
        let leading = try leading(currentLeaderEpoch: request.currentLeaderEpoch)
        let end = highWatermark
        var outcome = emptyOutcome
        if let diverging = try divergence(request, logEnd: leading.nextOffset) {
            outcome.divergingEpoch = diverging
            return outcome
        }
        // A follower can know earlier than the leader that records are committed. Who has read them there and comes here waits as at the end.
        guard request.offset >= logStart, request.offset <= (mutant == .leaderRefusesAhead ? end : leading.nextOffset) else {
            throw .offsetOutOfRange(logStart: logStart, logEnd: end)
        }
        outcome.preferredReplica = nearest(request)
        return outcome
    }

    /// How far a reader may read.
    func end(_ committedOnly: Bool) -> Int64 { committedOnly && mutant != .undecidedRead ? lastStableOffset : highWatermark }

    var emptyOutcome: ReadOutcome {
        ReadOutcome(records: .empty, highWatermark: highWatermark, lastStableOffset: lastStableOffset, logStart: logStart)
    }

    private func wantsRecords(_ request: ReadRequest, _ outcome: ReadOutcome) -> Bool {
        outcome.divergingEpoch == nil && outcome.preferredReplica == nil && outcome.records.count == 0
            && request.offset < end(request.committedOnly) && (request.bytesMax > 0 || request.atLeastOneBatch)
    }

    private func needsAbortIndex(_ request: ReadRequest) -> Bool {
        request.committedOnly && request.offset < image.transactions.indexedBelow && mutant != .abortIndexIgnored
    }

    /// - Returns: nil if they are to come from a file.
    private func recordsInMemory(_ request: ReadRequest) throws(StorageError) -> FoundRecords? {
        if request.sparesMemory || request.offset < log.startOffset || needsAbortIndex(request) { return nil }
        do throws(RecordLogError) {
            let read = try log.readInMemory(
                from: request.offset, upTo: end(request.committedOnly), maxBytes: request.bytesMax, minOneBatch: request.atLeastOneBatch)
            return try read.map { read throws(RecordLogError) in try FoundRecords(read) }
        } catch {
            throw StorageError(error)
        }
    }

    /// - Parameter mayRepeat: whether a second attempt may succeed: segments went meanwhile, or the first found damage after the requested batch.
    private func readFromDisk(
        _ request: ReadRequest, mayRepeat: Bool, _ done: @escaping (Result<ReadOutcome, StorageError>) -> Void
    ) {
        guard let segment = coldSegment(holding: request.offset) else {
            let search = log.search(from: request.offset, recentFrom: recentAppends.first(at: environment.clock.now))
            return read(request, by: search, in: nil, mayRepeat: mayRepeat, done)
        }
        if !request.waitsForArchive, cold.startDownload(segment, of: self) {
            var outcome = emptyOutcome
            outcome.availability = .downloading
            return done(.success(outcome))
        }
        cold.findOrDownload(segment, of: self) { [self] copy in
            // Compaction has replaced it meanwhile: it may be gone, and which of its records were aborted may be forgotten.
            guard image.archive.has(segment) else { return read(request, done: done) }
            switch copy {
            case .failure(let error): done(.failure(error))
            case .success(let copy):
                read(request, by: search(in: copy), in: copy, mayRepeat: false, done)
                // Who is in the midst of it will want the next one.
                if request.offset - segment.baseOffset >= (segment.endOffset - segment.baseOffset) / 4, segment.endOffset < log.startOffset,
                    let next = image.archive.segment(after: segment)
                {
                    cold.prefetch(next, of: self)
                }
            }
        }
    }

    /// - Returns: nil if the record stands on this node's own disk.
    private func coldSegment(holding offset: Int64) -> ArchivedSegment? {
        offset < log.startOffset ? image.archive.segment(holding: offset) : nil
    }

    /// Whether the record at an offset is on its way from the archive.
    func awaitsArchive(at offset: Int64) -> Bool { coldSegment(holding: offset).map { cold.isDownloading($0, of: self) } ?? false }

    /// - Parameter copy: the downloaded object that `search` reads; nil for a local segment.
    private func read(
        _ request: ReadRequest, by search: LogSearch, in copy: ColdSegment?, mayRepeat: Bool,
        _ done: @escaping (Result<ReadOutcome, StorageError>) -> Void
    ) {
        let end = end(request.committedOnly)
        // As they are now: what is read may be of segments that are compacted meanwhile, and then the aborted ones are forgotten.
        let transactions = image.transactions
        func readRecords(_ index: Result<[AbortedSpan], RecordLogError>) {
            let indexed: [AbortedSpan]
            do throws(RecordLogError) { indexed = try index.get() } catch {
                // Without its index, the intact records of the segment cannot be served either.
                if let lost = log.lostRecords(causing: error) { return done(.failure(.recordsLost(lost))) }
                return finish(.failure(error), [])
            }
            run(search) { search throws(RecordLogError) in
                try FoundRecords(
                    search.read(from: request.offset, upTo: end, maxBytes: request.bytesMax, minOneBatch: request.atLeastOneBatch))
            } done: {
                finish($0, indexed)
            }
        }
        func finish(_ found: Result<FoundRecords, RecordLogError>, _ indexed: [AbortedSpan]) {
            do throws(StorageError) {
                var outcome = try admit(request)
                switch found {
                case .success(let found):
                    if wantsRecords(request, outcome) { outcome.take(found, request, transactions, indexed, mutant) }
                case .failure where mayRepeat: return readFromDisk(request, mayRepeat: false, done)
                case .failure(let error):
                    let lost = log.damage.first { $0.hasNoHealthyCopy && $0.offsets.contains(request.offset) }
                    throw lost.map { .recordsLost($0.offsets) } ?? StorageError(error)
                }
                done(.success(outcome))
            } catch {
                done(.failure(error))
            }
        }
        guard needsAbortIndex(request) else { return readRecords(.success([])) }
        if let copy { return abortIndexes.find(in: copy) { readRecords($0.map(\.spans)) } }
        guard let file = log.abortIndexFile(at: request.offset) else { return readRecords(.success([])) }
        abortIndexes.find(file) { readRecords($0.map(\.spans)) }
    }

    /// Tells a fetcher whose last record is of an epoch that ended earlier here (KIP-320 with KIP-595).
    private func divergence(_ request: ReadRequest, logEnd: Int64) throws(StorageError) -> EpochEnd? {
        guard let lastFetched = request.lastFetchedEpoch, lastFetched >= 0 else { return nil }
        guard let (epoch, end) = log.epochs.end(of: lastFetched, logEnd: logEnd) else {
            throw .offsetOutOfRange(logStart: logStart, logEnd: highWatermark)
        }
        return epoch < lastFetched || end < request.offset ? EpochEnd(epoch: epoch, endOffset: end) : nil
    }
}

/// What a read found, and the offset behind it.
private struct FoundRecords: Sendable {
    var records: RecordData
    var nextOffset: Int64

    /// May read from the disk.
    init(_ read: LogRead) throws(RecordLogError) {
        records = try read.records()
        nextOffset = read.nextOffset
    }
}

extension ReadOutcome {
    fileprivate mutating func take(
        _ found: FoundRecords, _ request: ReadRequest, _ transactions: PartitionTransactions, _ indexed: [AbortedSpan], _ mutant: Mutant?
    ) {
        records = found.records
        guard request.committedOnly, found.nextOffset > request.offset, mutant != .abortedNotTold else { return }
        aborted = transactions.aborted(in: request.offset..<found.nextOffset, with: indexed)
    }
}

extension LogRead {
    /// A small read costs less as a copy than as a file region of its own.
    private static var copiedBytesMax: Int { 16 << 10 }

    /// As a part of an answer. May read from the disk if the records lie there.
    func records() throws(RecordLogError) -> RecordData {
        switch body {
        case .empty: return .empty
        case .memory(let pieces): return pieces.count == 1 ? .bytes(pieces[0]) : .pieces(pieces.map { .bytes($0) })
        case .file(let region):
            if region.count <= Self.copiedBytesMax { return .bytes(try region.readBytes()) }
            return .pieces([.file(DiskRegion(file: region.file, offset: region.position, count: region.count))])
        }
    }
}

extension StorageError {
    init(_ error: RecordLogError) {
        switch error {
        case .offsetOutOfRange(_, let start, let end): self = .offsetOutOfRange(logStart: start, logEnd: end)
        case .disk(let disk): self = disk.kind == .noSpace ? .diskFull : .corrupt(disk.description)
        default: self = .corrupt(error.description)
        }
    }
}
