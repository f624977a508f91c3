import Environment
import NIOCore

/// Keeps the ``ImportIndex`` of one partition up to date with its directories.
///
/// It reads a chunk once for its offsets, unless ``ImportRuns`` allows it to skip the chunk and nobody fetches its records.
///
/// It usually lists only the newest files. But a file is named after its first timestamp, which a publisher may choose, so a new chunk can
/// appear anywhere. The whole directory is therefore listed from time to time, and before any chunk that does not continue the offsets.
final class ImportPartition {
    /// An entry of a directory that may have records, and that cannot be read.
    struct UnreadableFile: Equatable {
        var part: Int
        /// Its path and the reason.
        var description: String
    }

    private static let pollInterval = Duration.seconds(1)
    /// A partition that has had no new chunk for a minute is polled less often.
    private static let idlePollInterval = Duration.seconds(4)
    private static let fullListingInterval = Duration.seconds(10)
    /// A request covers many partitions, and must not time out because one has many files to read.
    static let waitMax = Duration.seconds(3)
    private static let readsMax = 4
    private static let surveyInterval = Duration.seconds(30)

    let directory: String
    /// The partitions of earlier generations whose records come first. The current directory is the part after them.
    let earlier: [ImportDirectory]
    /// The paths of the Parquet files whose log files are gone.
    private(set) var unreadFiles: [String] = []
    private(set) var unreadable: [UnreadableFile] = []
    private(set) var index = ImportIndex()
    /// Whether records have lost or changed their offsets. The next fetch clears it and fails, so that the mirror checks its history.
    var isRenumbered = false

    private let topicDirectory: String
    private var rows: ImportRows
    private let files: any ImportFiles
    private let reader: ImportChunkReader
    /// By chunk id.
    private var summaries: [String: ImportChunkReader.Summary] = [:]
    /// The next full listing does not skip the files that claim these offsets.
    private var needed: [(part: Int, offsets: ClosedRange<Int64>)] = []
    /// The newest write time in any earlier listing. A full listing has all chunks up to it, whatever is written between its pages.
    private var horizon = Int64.min
    /// Each waits for a listing that has not begun yet. Nil while none is running.
    private var waiting: [ImportDone<Void>]?
    /// Whether the next listing must be a full one.
    private var needsFullListing = false
    private var pollAt = Instant.origin
    private var fullListingAt = Instant.origin
    private var surveyAt = Instant.origin
    private var grownAt: Instant
    private var lastWarning: String?
    /// The records of earlier chunks that may recur in the span that was read last.
    private var repeats: (span: ImportIndex.Span, records: Set<ImportPiece.Identity>)?

    /// - Parameter schemas: nil if all rows become JSON.
    init(
        directory: String, after earlier: [ImportDirectory] = [], ofTopic topicDirectory: String, files: any ImportFiles,
        schemas: ImportRows.Lookup? = nil
    ) {
        self.earlier = earlier
        rows = ImportRows(schemas, wasRepartitioned: !earlier.isEmpty)
        self.topicDirectory = topicDirectory
        self.directory = directory
        self.files = files
        reader = ImportChunkReader(files)
        grownAt = files.now
    }

    /// Whether the newest records have other offsets than in SeaweedMQ.
    var isShifted: Bool { index.spans.last.map { $0.shift > 0 } ?? false }
    var hasEarlierRecords: Bool { index.spans.first.map { $0.part < earlier.count } ?? false }

    var hasFencedLogs: Bool { index.spans.last.map { PartitionFileName($0.file) == .fencedLog } ?? false }
    /// The offset after the current generation's files, as SeaweedMQ numbers the records.
    var storedEnd: Int64 { index.spans.filter { $0.part == earlier.count }.map { $0.offsets.upperBound + 1 }.max() ?? 0 }

    /// Whether the next record may be in an ``unreadable`` file. The import must then wait, because it cannot insert records later.
    func mayLackRecords(at offset: Int64) -> Bool {
        guard let first = unreadable.first, offset <= index.end else { return false }
        return index.span(from: offset).map { $0.base > offset || $0.part > first.part } ?? true
    }

    /// Lists all files unless that was done recently, also on a node that does not import the partition.
    /// - Parameter done: gets whether ``unreadFiles`` and the index are recent.
    func survey(done: @escaping (Bool) -> Void) {
        guard files.now >= surveyAt else { return done(true) }
        refresh { [self] _ in done(files.now < surveyAt) }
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

    /// Like ``refresh(done:)``, and lists all files.
    func refreshFully(done: @escaping ImportDone<Void>) {
        needsFullListing = true
        refresh(done: done)
    }

    /// - Parameter offset: below the index's end.
    func read(from offset: Int64, bytes: Int, done: @escaping ImportDone<ByteBuffer>) {
        guard let span = index.span(from: offset) else { return done(.success(ByteBuffer())) }
        if let skipped = span.isSkipped ? span : index.overlapping(span).last(where: \.isSkipped) {
            let first = max(skipped.offsets.lowerBound, span.isSkipped ? offset - span.shift : 0)
            needed.append((skipped.part, (first - 1)...(skipped.offsets.upperBound + 1)))
            return refresh { [self] result in
                if case .failure(let failure) = result { done(.failure(failure)) } else { read(from: offset, bytes: bytes, done: done) }
            }
        }
        let finish: ImportDone<ByteBuffer> = { [self] result in
            if case .failure(let failure) = result { warn(failure) } else { lastWarning = nil }
            done(result)
        }
        findRepeats(in: span) { [self] result in
            let records: Set<ImportPiece.Identity>
            do throws(SourceFailure) { records = try result.get() } catch { return finish(.failure(error)) }
            var conversion = ImportPiece.Conversion(epoch: span.epoch, rows: rows, repeats: records)
            conversion.rows.hasIndexes = PartitionFileName(span.file) == .fencedLog
            reader.batches(of: span, from: offset, bytes: bytes, conversion, done: finish)
        }
    }

    private func findRepeats(in span: ImportIndex.Span, done: @escaping ImportDone<Set<ImportPiece.Identity>>) {
        if let repeats, repeats.span == span { return done(.success(repeats.records)) }
        reader.identify(span.times, in: index.overlapping(span).map(\.chunk)) { [self] result in
            if case .success(let records) = result { repeats = (span, records) }
            done(result)
        }
    }

    private func refresh(for served: [ImportDone<Void>]) {
        waiting = []
        let end = index.end
        list(isFull: exchange(&needsFullListing, with: false) || files.now >= fullListingAt || !needed.isEmpty) { [self] result in
            if index.end != end { grownAt = files.now }
            switch result {
            case .success: pollAt = files.now + (files.now - grownAt < .seconds(60) ? Self.pollInterval : Self.idlePollInterval)
            case .failure(let failure): warn(failure)
            }
            if let next = waiting.take(), !next.isEmpty { refresh(for: next) }
            for done in served { done(result) }
        }
    }

    /// The log files of one part.
    private struct Listing {
        var part: Int
        /// Without the skipped ones.
        var logs: [ImportFile]
        var unreadable: [UnreadableFile]
        var stretches: [ImportRuns.Stretch] = []
        var unreadFiles: [String] = []
    }

    private func list(isFull: Bool, done: @escaping ImportDone<Void>) {
        // A shorter name sorts before the file of the last chunk, which may get more chunks.
        let newest = index.spans.last.flatMap { $0.part == earlier.count ? $0.file : nil }
        let start = isFull ? "" : String(newest?.dropLast() ?? "")
        let wanted = isFull ? exchange(&needed, with: []) : []
        let finish: ImportDone<[Listing]> = { [self] result in
            let listings: [Listing]
            do throws(SourceFailure) { listings = try result.get() } catch { return done(.failure(error)) }
            let unknown = listings.flatMap(\.logs).flatMap(\.chunks).filter { $0.size > 0 && summaries[$0.id] == nil }
            inspect(unknown) { [self] result in
                guard case .success = result else { return done(result) }
                if add(listings, isFull: isFull) { done(result) } else { list(isFull: true, done: done) }
            }
        }
        let parts = Array((earlier.map(\.path) + [directory]).enumerated().dropFirst(isFull ? 0 : earlier.count))
        parts.gather(done: finish) { item, done in
            files.list(item.element, after: start) { [self] result in
                done(
                    result.map { entries in
                        guard isFull else {
                            let unreadable = Self.unreadableFiles(among: entries, in: item.element, part: item.offset)
                            return Listing(part: item.offset, logs: entries.filter(Self.isLog), unreadable: unreadable)
                        }
                        let offsets = wanted.filter { $0.part == item.offset }.map(\.offsets)
                        return plan(entries, in: item.element, part: item.offset, needing: offsets)
                    })
            }
        }
    }

    /// - Parameter entries: all of a directory.
    private func plan(_ entries: [ImportFile], in path: String, part: Int, needing offsets: [ClosedRange<Int64>]) -> Listing {
        let logs = entries.filter(Self.isLog)
        let stretches = ImportRuns.stretches(among: logs) { file in
            file.chunks.contains { summaries[$0.id] != nil } || offsets.contains { file.claimedOffsets?.overlaps($0) == true }
        }
        let skipped = Set(stretches.flatMap(\.files).map(\.name))
        let names = Set(logs.map(\.name))
        // Both kinds of file are named after their first record.
        let unread = entries.filter { file in
            guard PartitionFileName(file.name) == .parquet else { return false }
            return !(file.sources.map(names.isSuperset(of:)) ?? logs.first.map { $0.name < file.name } ?? false)
        }
        return Listing(
            part: part, logs: logs.filter { !skipped.contains($0.name) },
            unreadable: Self.unreadableFiles(among: entries, in: path, part: part), stretches: stretches,
            unreadFiles: unread.map { "\(path)/\($0.name)" })
    }

    /// The Kafka gateway sets a topic's record type with its first row, so the type must be read after the chunks are listed.
    private func inspect(_ chunks: [ImportFile.Chunk], done: @escaping ImportDone<Void>) {
        guard !chunks.isEmpty else { return done(.success(())) }
        files.layout(ofTopic: topicDirectory) { [self] result in
            do throws(SourceFailure) { rows.layout = try result.get() ?? rows.layout } catch { return done(.failure(error)) }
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
    private func add(_ listings: [Listing], isFull: Bool) -> Bool {
        let found = listings.flatMap(\.unreadable)
        if isFull {
            if let first = found.first, first != unreadable.first { files.warn("an import cannot read the file \(first.description)") }
            unreadable = found
        } else if unreadable.isEmpty, !found.isEmpty {
            return false
        }
        var spans: [ImportIndex.Span] = []
        for listing in listings {
            var own = listing.logs.flatMap(distinctSpans)
            for stretch in listing.stretches {
                if let span = span(of: stretch) { own.append(span) } else { needed.append((listing.part, stretch.claimedOffsets)) }
            }
            guard own.count(where: \.isSkipped) == listing.stretches.count else { return false }
            for position in own.indices { own[position].part = listing.part }
            spans += ImportOrder.sorted(own)
        }
        let former = isFull ? exchange(&index, with: ImportIndex()) : ImportIndex()
        let listedBefore = horizon
        horizon = max(horizon, spans.map(\.chunk.writtenAt).max() ?? .min)
        defer { if !index.keepsNumbering(of: former) { isRenumbered = true } }
        for span in spans where !index.contains(span.chunk) {
            guard index.continues(with: span) || isFull && span.chunk.writtenAt <= listedBefore else { return false }
            index.append(span)
        }
        guard isFull else { return true }
        unreadFiles = listings.flatMap(\.unreadFiles)
        // The interval grows with the directory, so that these listings take a small share of the filer's time.
        let count = listings.reduce(0) { $0 + $1.logs.count + $1.stretches.flatMap(\.files).count }
        fullListingAt = files.now + max(Self.fullListingInterval, .milliseconds(20) * count)
        surveyAt = max(fullListingAt, files.now + Self.surveyInterval)
        return true
    }

    /// Nil if the files around it contradict its attributes.
    private func span(of stretch: ImportRuns.Stretch) -> ImportIndex.Span? {
        guard let before = distinctSpans(of: stretch.before).max(by: { $0.offsets.upperBound < $1.offsets.upperBound }),
            let after = distinctSpans(of: stretch.after).min(by: { $0.offsets.lowerBound < $1.offsets.lowerBound }),
            let file = stretch.files.first, let chunk = file.chunks.first
        else { return nil }
        let first = before.offsets.upperBound + 1
        let last = after.offsets.lowerBound - 1
        let errors = [stretch.claimedOffsets.lowerBound - first, stretch.claimedOffsets.upperBound - last]
        guard first <= last, errors.allSatisfy({ $0 == 0 || $0 == 1 }), before.times.upperBound < after.times.lowerBound else { return nil }
        let times = (before.times.upperBound + 1)...max(before.times.upperBound + 1, after.times.lowerBound - 1)
        return ImportIndex.Span(chunk: chunk, file: file.name, offsets: first...last, times: times, isSkipped: true)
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
    private static func isLog(_ file: ImportFile) -> Bool { PartitionFileName(file.name).isLog && file.obstacle == nil }

    private static func unreadableFiles(among entries: [ImportFile], in path: String, part: Int) -> [UnreadableFile] {
        entries.compactMap { file -> UnreadableFile? in
            let reason: String
            switch (PartitionFileName(file.name), file.obstacle) {
            case (.parquet, _), (.bookkeeping, _), (.log, nil), (.fencedLog, nil): return nil
            case (.unknown, _): reason = "unknown name"
            case (_, .encrypted?): reason = "encrypted by -encryptVolumeData"
            case (_, .indirect?): reason = "not stored in plain chunks"
            }
            return UnreadableFile(part: part, description: "\(path)/\(file.name) (\(reason))")
        }
    }

    /// The mirror's status shows only an error code, so the reason goes to the log.
    private func warn(_ failure: SourceFailure) {
        if lastWarning != failure.description { files.warn("importing SeaweedMQ's partition \(directory) failed: \(failure)") }
        lastWarning = failure.description
    }
}
