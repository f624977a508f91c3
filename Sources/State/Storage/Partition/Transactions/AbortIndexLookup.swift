import Environment
import RecordLog
import Replication

/// Looks up aborted transactions in the index files that ``AbortIndexer`` writes, and rebuilds an index that is missing or outdated.
///
/// The image lists every aborted transaction whose marker is at or after ``PartitionTransactions/indexedBelow``. A complete answer is that
/// list together with the indexes.
final class AbortIndexLookup {
    typealias Lookup = Result<AbortIndex, RecordLogError>

    private let partition: PartitionView
    /// The lookups that wait for a rebuild, by the file's path.
    private var waiting: [String: [(Lookup) -> Void]] = [:]
    /// The index that was used last. It also keeps a full disk from making every fetch rebuild it.
    private var latest: (path: String, index: AbortIndex)?
    /// Why the last rebuild failed. It is not repeated while that damage lasts.
    private var failure: (path: String, error: RecordLogError)?

    init(_ partition: PartitionView) { self.partition = partition }

    // MARK: - Lookups

    /// The index of one local segment, complete for the markers that the image has dropped by now.
    func find(_ file: AbortIndexFile, done: @escaping (Lookup) -> Void) {
        let limit = partition.image.transactions.indexedBelow
        // Compaction has removed the aborted records.
        if file.offsets.upperBound <= partition.log.cleanedUpTo {
            return done(.success(AbortIndex(offsets: file.offsets, completeBelow: .max, spans: [])))
        }
        if let latest, latest.path == file.path, file.isServed(by: latest.index, markersBelow: limit) {
            return done(.success(latest.index))
        }
        runOnWorker(for: file.path) { () throws(RecordLogError) in
            try file.load(markersBelow: limit)
        } done: { [self] loaded in
            switch loaded {
            case .success(let index?):
                latest = (file.path, index)
                done(.success(index))
            case .success(nil): rebuild(file, markersBelow: limit, done)
            case .failure(let error): done(.failure(error))
            }
        }
    }

    /// The index of downloaded records.
    func find(by load: @escaping ArchiveRead.AbortIndexLoader, done: @escaping (Lookup) -> Void) {
        runOnWorker(for: partition.directory, load) { [logArchive = partition.logArchive] result in
            if case .failure(let error) = result { logArchive?.searchFailed(with: error) }
            done(result)
        }
    }

    /// The aborted transactions with local records in a range, as far as they are known now.
    /// - Parameters:
    ///   - countMax: the search stops after the segment in which it has found this many.
    ///   - done: gets the transactions, and the end of the range that was searched.
    func collect(
        in offsets: Range<Int64>, countMax: Int = .max, done: @escaping (Result<([AbortedTransaction], end: Int64), RecordLogError>) -> Void
    ) {
        let partition = partition
        let listed = partition.image.transactions
        var spans: [AbortedSpan] = []
        func search(from offset: Int64) {
            guard offset < min(offsets.upperBound, listed.indexedBelow), let file = partition.log.abortIndexFile(at: offset) else {
                return done(.success((listed.aborted(in: offsets, with: spans), offsets.upperBound)))
            }
            guard spans.count < countMax else { return done(.success((listed.aborted(in: offsets, with: spans), offset))) }
            find(file) { index in
                switch index {
                case .failure(let error): done(.failure(error))
                case .success(let index):
                    spans += index.spans
                    search(from: file.offsets.upperBound)
                }
            }
        }
        search(from: offsets.lowerBound)
    }

    // MARK: - Rebuilding

    private func rebuild(_ file: AbortIndexFile, markersBelow limit: Int64, _ done: @escaping (Lookup) -> Void) {
        if let failure, failure.path == file.path, partition.log.isStillDamaged(by: failure.error) { return done(.failure(failure.error)) }
        if waiting[file.path] != nil {
            // The running rebuild may have started with a lower limit.
            waiting[file.path]?.append { [self] index in
                guard case .success(let found) = index, !file.isServed(by: found, markersBelow: limit) else { return done(index) }
                rebuild(file, markersBelow: limit, done)
            }
            return
        }
        guard let build = AbortIndexBuild(file, of: partition.log, markersBelow: limit) else { return done(.failure(Self.gone(file.path))) }
        partition.environment.log(.debug, "Raft group \(partition.group): rebuilding \(file.path)")
        waiting[file.path] = [done]
        run(build, for: file)
    }

    private func run(_ build: AbortIndexBuild, for file: AbortIndexFile) {
        runOnWorker(for: file.path) { () throws(RecordLogError) -> (AbortIndexBuild, AbortIndex?) in
            var build = build
            let index = try build.step()
            return (build, index)
        } done: { [self] step in
            switch step {
            case .success((let build, nil)): run(build, for: file)
            case .success((_, let index?)): save(rebuilt: index, to: file)
            case .failure(let error):
                partition.log.noteDamage(error)
                failure = (file.path, error)
                finish(file, .failure(error))
            }
        }
    }

    private func save(rebuilt index: AbortIndex, to file: AbortIndexFile) {
        let environment = partition.environment
        runOnWorker(on: environment.backgroundLane, for: file.path) {
            _ = file.save(index, loggingFailureTo: environment)
        } done: { [self] ended in
            latest = (file.path, index)
            finish(file, ended.map { index })
        }
    }

    private func finish(_ file: AbortIndexFile, _ index: Lookup) {
        for done in waiting.removeValue(forKey: file.path) ?? [] { done(index) }
    }

    /// Runs blocking work on a worker thread. It fails if the partition is removed before or meanwhile.
    private func runOnWorker<Value: Sendable>(
        on lane: (any Lane)? = nil, for path: String, _ work: @escaping @Sendable () throws(RecordLogError) -> Value,
        done: @escaping (Result<Value, RecordLogError>) -> Void
    ) {
        guard !partition.isRemoved else { return done(.failure(Self.gone(path))) }
        partition.replica.runOnWorker(on: lane) {
            Result(catching: work)
        } done: { [partition] result in
            done(partition.isRemoved ? .failure(Self.gone(path)) : result)
        }
    }

    private static func gone(_ path: String) -> RecordLogError {
        .disk(DiskError(.notFound, operation: "look up aborted transactions in", path: path))
    }
}
