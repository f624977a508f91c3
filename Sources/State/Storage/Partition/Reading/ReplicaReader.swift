import Environment
import KafkaProtocol
import KafkaRecords
import NIOCore
package import RecordLog
import Replication

/// Serves the reads of one partition from memory, from a segment file, or from the archive.
///
/// A read from a file runs on a worker thread. The partition may lose its leadership or its records meanwhile, so the request is validated
/// again when the result arrives.
struct ReplicaReader {
    typealias Completion = (Result<ReadOutcome, StorageError>) -> Void

    /// A read from a file, as it passes through its steps.
    private struct FileRead {
        let request: ReadRequest
        let search: LogSearch
        /// The readable end when the read began.
        let end: Int64
        /// The transactions when the read began. A compaction may drop aborted ones while their records are being read.
        let transactions: PartitionTransactions
        /// Whether a second attempt may succeed: the first may lack a descriptor, or find damage after the requested batch.
        let mayRepeat: Bool
        let done: Completion

        init(_ request: ReadRequest, by search: LogSearch, of partition: PartitionState, mayRepeat: Bool, done: @escaping Completion) {
            self.request = request
            self.search = search
            self.mayRepeat = mayRepeat
            self.done = done
            end = partition.readableEnd(committedOnly: request.committedOnly)
            transactions = partition.image.transactions
        }
    }

    let partition: PartitionState
    let aborts: AbortIndexLookup

    private var log: PartitionLog { partition.log }
    private var admission: ReadAdmission { ReadAdmission(partition: partition) }

    /// See ``StorageEngine/read(_:from:done:)``.
    func read(_ request: ReadRequest, done: @escaping Completion) {
        do throws(StorageError) {
            var outcome = try admission.admit(request)
            guard wantsRecords(request, outcome) else { return done(.success(outcome)) }
            if let found = try readFromMemory(request) {
                outcome.take(found, request, partition.image.transactions, [])
                return done(.success(outcome))
            }
            readFromFile(request, mayRepeat: true, done)
        } catch {
            reject(request, error, done)
        }
    }

    /// A leader that was deposed during a pause takes the offsets of its successor for out of range, and the consumer would then reset its
    /// position. A leader epoch in the request exposes such a leader. Without one, the leader first confirms that it still leads.
    private func reject(_ request: ReadRequest, _ error: StorageError, _ done: @escaping Completion) {
        guard case .offsetOutOfRange(_, let end) = error, request.offset > end, request.currentLeaderEpoch == nil else {
            return done(.failure(error))
        }
        partition.respondIfStillLeading(.failure(error), to: done)
    }

    /// See ``StorageEngine/wait(forDataAt:in:mayFollow:committedOnly:notify:)``.
    func wait(forDataAt offset: Int64, mayFollow: Bool, committedOnly: Bool, notify: @escaping @Sendable () -> Void) -> UInt64? {
        guard partition.role.servesConsumers || mayFollow,
            partition.readableEnd(committedOnly: committedOnly) <= offset || isDownloading(offset)
        else { return nil }
        return partition.waiters.add(offset: offset, committedOnly: committedOnly, notify: notify)
    }

    /// See ``StorageEngine/startWatch(_:in:notify:)``.
    func startWatch(_ watch: PartitionWatch, notify: @escaping @Sendable () -> Void) -> Bool {
        guard admission.staysEmpty(watch.request), watch.highWatermark == partition.highWatermark, watch.logStart == partition.logStart
        else { return false }
        partition.waiters.addWatcher(watch.id, notify: notify)
        return true
    }

    private func wantsRecords(_ request: ReadRequest, _ outcome: ReadOutcome) -> Bool {
        outcome.divergingEpoch == nil && outcome.preferredReplica == nil && outcome.records.count == 0
            && request.offset < partition.readableEnd(committedOnly: request.committedOnly)
            && (request.bytesMax > 0 || request.atLeastOneBatch)
    }

    // MARK: - Choosing the source

    /// - Returns: nil if the records must come from a file.
    private func readFromMemory(_ request: ReadRequest) throws(StorageError) -> FoundRecords? {
        if request.sparesMemory || request.offset < log.startOffset || partition.needsAbortIndex(request) { return nil }
        do throws(RecordLogError) {
            let read = try log.readInMemory(
                from: request.offset, upTo: partition.readableEnd(committedOnly: request.committedOnly), maxBytes: request.bytesMax,
                minOneBatch: request.atLeastOneBatch)
            return try read.map { read throws(RecordLogError) in try FoundRecords(read) }
        } catch {
            throw StorageError(error)
        }
    }

    private func readFromFile(_ request: ReadRequest, mayRepeat: Bool, _ done: @escaping Completion) {
        if let logArchive = partition.logArchive(holding: request.offset) { return read(request, from: logArchive, done) }
        // A response would keep delayed batches in memory.
        if request.sparesMemory { partition.writeDelayedBatches() }
        let search = log.search(from: request.offset, recentFrom: partition.recentAppends.first(at: partition.environment.clock.now))
        findAborted(for: FileRead(request, by: search, of: partition, mayRepeat: mayRepeat, done: done), by: nil)
    }

    private func read(_ request: ReadRequest, from logArchive: any LogArchive, _ done: @escaping Completion) {
        logArchive.prepare(request, of: partition) { prepared in
            switch prepared {
            case .ready(let search, let abortIndex):
                findAborted(for: FileRead(request, by: search, of: partition, mayRepeat: false, done: done), by: abortIndex)
            case .downloading:
                var outcome = admission.emptyOutcome
                outcome.availability = .downloading
                done(.success(outcome))
            case .outdated: read(request, done: done)
            case .failed(let error): done(.failure(error))
            }
        }
    }

    private func isDownloading(_ offset: Int64) -> Bool {
        partition.logArchive(holding: offset)?.isDownloading(offset, of: partition) ?? false
    }

    // MARK: - The steps of a read from a file

    /// Step 1 gets the aborted transactions that the image no longer lists.
    /// - Parameter loader: nil for a local segment.
    private func findAborted(for read: FileRead, by loader: ArchiveRead.AbortIndexLoader?) {
        guard partition.needsAbortIndex(read.request) else { return readRecords(read, indexed: []) }
        if let loader { return aborts.find(by: loader) { continueRead(read, with: $0) } }
        guard let file = log.abortIndexFile(at: read.request.offset) else { return readRecords(read, indexed: []) }
        aborts.find(file) { continueRead(read, with: $0) }
    }

    private func continueRead(_ read: FileRead, with index: AbortIndexLookup.Lookup) {
        switch index {
        case .success(let index): readRecords(read, indexed: index.spans)
        case .failure(let error):
            // Without its index, the intact records of the segment cannot be served either.
            if let lost = log.lostRecords(causing: error) { return read.done(.failure(.recordsLost(lost))) }
            respond(to: read, with: .failure(error), indexed: [])
        }
    }

    /// Step 2 reads the records on a worker thread.
    private func readRecords(_ read: FileRead, indexed: [AbortedSpan]) {
        let request = read.request
        let end = read.end
        let budget = log.openSegments.map { ResponseFiles(leases: $0.readers.leases, disk: partition.environment.disk) }
        partition.runSearch(read.search, unless: request.abandonment) { search throws(RecordLogError) in
            let found = try search.read(from: request.offset, upTo: end, maxBytes: request.bytesMax, minOneBatch: request.atLeastOneBatch)
            return try FoundRecords(found, within: budget)
        } done: {
            respond(to: read, with: $0, indexed: indexed)
        }
    }

    /// Step 3 validates the request again, and responds.
    private func respond(to read: FileRead, with found: Result<FoundRecords, RecordLogError>, indexed: [AbortedSpan]) {
        let request = read.request
        do throws(StorageError) {
            var outcome = try admission.admit(request)
            switch found {
            case .success(let found):
                if wantsRecords(request, outcome) { outcome.take(found, request, read.transactions, indexed) }
            case .failure(.abandoned): break
            case .failure where read.search.isOutdated(in: log): return readFromFile(request, mayRepeat: read.mayRepeat, read.done)
            case .failure where read.mayRepeat: return readFromFile(request, mayRepeat: false, read.done)
            case .failure(let error):
                let lost = log.damage.first { $0.hasNoHealthyCopy && $0.offsets.contains(request.offset) }
                throw lost.map { .recordsLost($0.offsets) } ?? StorageError(error)
            }
            read.done(.success(outcome))
        } catch {
            read.done(.failure(error))
        }
    }
}

/// The records that a read found, and the offset after them.
private struct FoundRecords: Sendable {
    var records: RecordData
    var nextOffset: Int64

    /// May read from the disk.
    init(_ read: LogRead, within budget: ResponseFiles? = nil) throws(RecordLogError) {
        records = try read.records(within: budget)
        nextOffset = read.nextOffset
    }
}

extension ReadOutcome {
    fileprivate mutating func take(
        _ found: FoundRecords, _ request: ReadRequest, _ transactions: PartitionTransactions, _ indexed: [AbortedSpan]
    ) {
        records = found.records
        guard request.committedOnly, found.nextOffset > request.offset else { return }
        aborted = transactions.aborted(in: request.offset..<found.nextOffset, with: indexed)
    }
}

extension LogRead {
    /// A small read costs less as a copy than as a file region of its own.
    private static var copiedBytesMax: Int { 16 << 10 }

    /// The records as part of a response. May read from the disk.
    func records(within budget: ResponseFiles? = nil) throws(RecordLogError) -> RecordData {
        switch body {
        case .empty: return .empty
        case .memory(let pieces): return pieces.count == 1 ? .bytes(pieces[0]) : .pieces(pieces.map { .bytes($0) })
        case .file(let region):
            if region.count <= Self.copiedBytesMax { return .bytes(try region.readBytes()) }
            let (stored, delayed) = region.parts
            let first: [WirePiece] = stored.count > 0 ? [.file(DiskRegion(stored, within: budget))] : []
            return .pieces(first + delayed.map(WirePiece.bytes))
        }
    }
}

extension StorageError {
    package init(_ error: RecordLogError) {
        switch error {
        case .offsetOutOfRange(_, let start, let end): self = .offsetOutOfRange(logStart: start, logEnd: end)
        case .disk(let disk) where disk.kind == .tooManyFiles: self = .overloaded
        case .disk(let disk): self = disk.kind == .noSpace ? .diskFull : .corrupt(disk.description)
        default: self = .corrupt(error.description)
        }
    }
}
