import Environment
import NIOCore

/// Reads the chunks of one partition's log files, a piece at a time.
final class ImportChunkReader {
    struct Summary: Hashable {
        /// The offsets that the chunk takes in SeaweedMQ's numbering.
        var offsets: ClosedRange<Int64>
        /// Those of its entries, in nanoseconds since 1970.
        var times: ClosedRange<Int64>
        /// Equal for chunks with the same entries. It differs between processes.
        var fingerprint: Int
    }

    /// A place between two entries of a chunk.
    private struct Cursor {
        var chunk: String
        var position = 0
        /// The entries before it.
        var count: Int64 = 0
    }

    /// For entries that are only counted or passed over.
    private static let scanBytes = 2 << 20

    private let files: any ImportFiles
    /// Where the last read has ended, and the next one usually begins.
    private var cursor = Cursor(chunk: "")

    init(_ files: any ImportFiles) { self.files = files }

    /// Reads a whole chunk.
    func summarize(_ chunk: ImportFile.Chunk, done: @escaping ImportDone<Summary>) {
        var lowest = Int64.max
        var highest = Int64.min
        var hasher = Hasher()
        var earliest = Int64.max
        var latest = Int64.min
        func scan(from start: Cursor) {
            read(chunk, from: start, bytes: Self.scanBytes, failed: { done(.failure($0)) }) { piece, next in
                for entry in piece.entries {
                    lowest = min(lowest, entry.offset)
                    highest = max(highest, entry.offset)
                    earliest = min(earliest, entry.nanoseconds)
                    latest = max(latest, entry.nanoseconds)
                    hasher.combine(entry)
                }
                guard next.position == chunk.size else { return scan(from: next) }
                guard ImportIndex.isPlausible(lowest...highest) else {
                    return done(.failure(Self.failure(chunk, "its offsets are impossible")))
                }
                let offsets = lowest...max(highest, lowest + next.count - 1)
                done(.success(Summary(offsets: offsets, times: earliest...latest, fingerprint: hasher.finalize())))
            }
        }
        scan(from: Cursor(chunk: chunk.id))
    }

    /// Reads whole chunks, for the records that have these timestamps.
    func identify(_ times: ClosedRange<Int64>, in chunks: [ImportFile.Chunk], done: @escaping ImportDone<Set<ImportPiece.Identity>>) {
        var found: Set<ImportPiece.Identity> = []
        func scan(_ rest: ArraySlice<ImportFile.Chunk>, from start: Cursor?) {
            guard let chunk = rest.first else { return done(.success(found)) }
            read(chunk, from: start ?? Cursor(chunk: chunk.id), bytes: Self.scanBytes, failed: { done(.failure($0)) }) { piece, next in
                for entry in piece.entries where times.contains(entry.nanoseconds) { found.insert(entry.identity) }
                if next.position == chunk.size { scan(rest.dropFirst(), from: nil) } else { scan(rest, from: next) }
            }
        }
        scan(chunks[...], from: nil)
    }

    /// Reads at least one batch of a span, beginning at `offset` or after it.
    func batches(
        of span: ImportIndex.Span, from offset: Int64, bytes: Int, _ conversion: ImportPiece.Conversion,
        done: @escaping ImportDone<ByteBuffer>
    ) {
        let chunk = span.chunk
        let first = max(offset, span.base)
        let resumes = cursor.chunk == chunk.id && cursor.position < chunk.size && span.base + cursor.count <= first
        let start = resumes ? cursor : Cursor(chunk: chunk.id)
        let base = span.base + start.count
        read(chunk, from: start, bytes: base < first ? Self.scanBytes : bytes, failed: { done(.failure($0)) }) { [self] piece, next in
            cursor = next
            let end = next.position == chunk.size ? span.end : span.base + next.count
            guard end > first else { return batches(of: span, from: offset, bytes: bytes, conversion, done: done) }
            conversion.rows.load(for: piece) { result in
                var loaded = conversion
                do throws(SourceFailure) { loaded.rows = try result.get() } catch { return done(.failure(error)) }
                let converted = Result { try piece.batches(base: base, wanted: first..<end, loaded) }
                done(converted.mapError { $0 as? SourceFailure ?? Self.failure(chunk, "\($0)") })
            }
        }
    }

    /// Reads at least one entry.
    private func read(
        _ chunk: ImportFile.Chunk, from start: Cursor, bytes: Int, failed: @escaping (SourceFailure) -> Void,
        done: @escaping (ImportPiece, _ next: Cursor) -> Void
    ) {
        let left = chunk.size - start.position
        let length = min(left, max(4, bytes))
        files.read(start.position..<start.position + length, ofChunk: chunk.id) { [self] result in
            let piece: ImportPiece
            do throws(SourceFailure) { piece = try ImportPiece(result.get()) } catch { return failed(Self.failure(chunk, "\(error)")) }
            guard piece.entries.isEmpty else {
                let next = Cursor(chunk: chunk.id, position: start.position + piece.size, count: start.count + Int64(piece.entries.count))
                return done(piece, next)
            }
            guard let needed = piece.nextSize, needed > length, needed <= left else {
                return failed(Self.failure(chunk, "it ends inside an entry"))
            }
            read(chunk, from: start, bytes: needed, failed: failed, done: done)
        }
    }

    private static func failure(_ chunk: ImportFile.Chunk, _ reason: String) -> SourceFailure {
        SourceFailure(.invalidResponse, "chunk \(chunk.id) cannot be read: \(reason)")
    }
}
