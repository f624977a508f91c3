import Environment
import NIOCore

/// Keeps the ``ImportIndex`` of one partition up to date with its directory.
///
/// It reads each chunk once for its offsets. Those in a file's attributes are off by one whenever a record has caused the flush.
///
/// It usually lists only the newest files. But a file is named after its first timestamp, which a publisher may choose, so a new chunk can
/// appear anywhere. The whole directory is therefore listed from time to time, and before any chunk that does not continue the offsets.
final class ImportPartition {
    private static let pollInterval = Duration.seconds(1)
    /// A partition that has had no new chunk for a minute is polled less often.
    private static let idlePollInterval = Duration.seconds(4)
    private static let fullListingInterval = Duration.seconds(10)
    /// A request covers many partitions, and must not time out because one has many files to read.
    private static let waitMax = Duration.seconds(3)
    private static let readsMax = 4

    let directory: String
    private(set) var index = ImportIndex()
    /// Whether records have lost or changed their offsets. The next fetch clears it and fails, so that the mirror checks its history.
    var isRenumbered = false

    private let topicDirectory: String
    /// The names in the topic's record type.
    private var columns: Set<String> = []
    private let files: any ImportFiles
    private let reader: ImportChunkReader
    /// By chunk id.
    private var summaries: [String: ImportChunkReader.Summary] = [:]
    /// The newest write time in any earlier listing. A full listing has all chunks up to it, whatever is written between its pages.
    private var horizon = Int64.min
    /// Each waits for a listing that has not begun yet. Nil while none is running.
    private var waiting: [ImportDone<Void>]?
    private var pollAt = Instant.origin
    private var fullListingAt = Instant.origin
    private var grownAt: Instant
    private var lastWarning: String?
    /// The records of earlier chunks that may recur in the span that was read last.
    private var repeats: (span: ImportIndex.Span, records: Set<ImportPiece.Identity>)?

    init(directory: String, ofTopic topicDirectory: String, files: any ImportFiles) {
        self.topicDirectory = topicDirectory
        self.directory = directory
        self.files = files
        reader = ImportChunkReader(files)
        grownAt = files.now
    }

    /// Refreshes the index, unless that was done recently.
    func poll(done: @escaping ImportDone<Void>) {
        if files.now < pollAt { done(.success(())) } else { refresh(done: done) }
    }

    /// Adds the chunks that were written before this call. If that takes long, `done` gets `timedOut` and the work continues.
    func refresh(done: @escaping ImportDone<Void>) {
        var open: ImportDone<Void>? = done
        let finish: ImportDone<Void> = { open.take()?($0) }
        files.after(Self.waitMax) { finish(.failure(SourceFailure(.timedOut, "the partition's files are still being read"))) }
        if waiting == nil { refresh(for: [finish]) } else { waiting?.append(finish) }
    }

    /// - Parameter offset: below the index's end.
    func read(from offset: Int64, bytes: Int, done: @escaping ImportDone<ByteBuffer>) {
        guard let span = index.span(from: offset) else { return done(.success(ByteBuffer())) }
        let finish: ImportDone<ByteBuffer> = { [self] result in
            if case .failure(let failure) = result { warn(failure) } else { lastWarning = nil }
            done(result)
        }
        findRepeats(in: span) { [self] result in
            let records: Set<ImportPiece.Identity>
            do throws(SourceFailure) { records = try result.get() } catch { return finish(.failure(error)) }
            let conversion = ImportPiece.Conversion(epoch: span.epoch, columns: columns, repeats: records)
            reader.batches(of: span, from: offset, bytes: bytes, conversion, done: finish)
        }
    }

    private func findRepeats(in span: ImportIndex.Span, done: @escaping ImportDone<Set<ImportPiece.Identity>>) {
        if let repeats, repeats.span == span { return done(.success(repeats.records)) }
        reader.identify(span.times, in: index.overlapping(span)) { [self] result in
            if case .success(let records) = result { repeats = (span, records) }
            done(result)
        }
    }

    private func refresh(for served: [ImportDone<Void>]) {
        waiting = []
        let end = index.end
        list(isFull: files.now >= fullListingAt) { [self] result in
            if index.end != end { grownAt = files.now }
            switch result {
            case .success: pollAt = files.now + (files.now - grownAt < .seconds(60) ? Self.pollInterval : Self.idlePollInterval)
            case .failure(let failure): warn(failure)
            }
            if let next = waiting.take(), !next.isEmpty { refresh(for: next) }
            for done in served { done(result) }
        }
    }

    private func list(isFull: Bool, done: @escaping ImportDone<Void>) {
        // A shorter name sorts before the file of the last chunk, which may get more chunks.
        let start = isFull ? "" : String(index.spans.last?.file.dropLast() ?? "")
        files.list(directory, after: start) { [self] result in
            let logs: [ImportFile]
            do throws(SourceFailure) { logs = try result.get().filter(Self.isLog) } catch { return done(.failure(error)) }
            let unknown = logs.flatMap(\.chunks).filter { $0.size > 0 && summaries[$0.id] == nil }
            inspect(unknown) { [self] result in
                guard case .success = result else { return done(result) }
                if add(logs, isFull: isFull) { done(result) } else { list(isFull: true, done: done) }
            }
        }
    }

    /// The Kafka gateway sets a topic's record type with its first row, so the type must be read after the chunks are listed.
    private func inspect(_ chunks: [ImportFile.Chunk], done: @escaping ImportDone<Void>) {
        guard !chunks.isEmpty else { return done(.success(())) }
        files.layout(ofTopic: topicDirectory) { [self] result in
            do throws(SourceFailure) { columns = try result.get()?.columns ?? columns } catch { return done(.failure(error)) }
            summarize(chunks[...], done: done)
        }
    }

    private func summarize(_ chunks: ArraySlice<ImportFile.Chunk>, done: @escaping ImportDone<Void>) {
        guard !chunks.isEmpty else { return done(.success(())) }
        let next: ImportDone<[Void]> = { [self] result in
            if case .failure(let failure) = result { return done(.failure(failure)) }
            summarize(chunks.dropFirst(Self.readsMax), done: done)
        }
        Array(chunks.prefix(Self.readsMax)).gather(done: next) { chunk, done in
            reader.summarize(chunk) { [self] result in done(result.map { summaries[chunk.id] = $0 }) }
        }
    }

    /// - Returns: false if a chunk must wait for a full listing.
    private func add(_ logs: [ImportFile], isFull: Bool) -> Bool {
        let spans = ImportOrder.sorted(logs.flatMap(distinctSpans))
        let former = isFull ? exchange(&index, with: ImportIndex()).spans : []
        let listedBefore = horizon
        horizon = max(horizon, spans.map(\.chunk.writtenAt).max() ?? .min)
        defer { if !index.spans.starts(with: former) { isRenumbered = true } }
        for span in spans where !index.contains(span.chunk) {
            guard index.continues(with: span) || isFull && span.chunk.writtenAt <= listedBefore else { return false }
            index.append(span)
        }
        // The interval grows with the directory, so that these listings take a small share of the filer's time.
        if isFull { fullListingAt = files.now + max(Self.fullListingInterval, .milliseconds(20) * logs.count) }
        return true
    }

    /// Leaves out copies: a broker that gets no response from the filer appends the same chunk to the file again.
    private func distinctSpans(of file: ImportFile) -> [ImportIndex.Span] {
        var seen: Set<ImportChunkReader.Summary> = []
        return file.chunks.compactMap { chunk in
            guard let summary = summaries[chunk.id], seen.insert(summary).inserted else { return nil }
            return ImportIndex.Span(chunk: chunk, file: file.name, offsets: summary.offsets, times: summary.times)
        }
    }

    /// Compaction copies log files to Parquet files, and keeps them.
    private static func isLog(_ file: ImportFile) -> Bool { file.name.first?.isNumber == true && !file.name.contains(".") }

    /// The mirror's status shows only an error code, so the reason goes to the log.
    private func warn(_ failure: SourceFailure) {
        if lastWarning != failure.description { files.warn("importing SeaweedMQ's partition \(directory) failed: \(failure)") }
        lastWarning = failure.description
    }
}
