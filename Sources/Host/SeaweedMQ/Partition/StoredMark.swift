import Environment
import NIOCore
import SwiftProtobuf

/// Finds out how far a stream's records are on disk, from what the filer lists of the partition's directory.
///
/// A broker flushes its buffers in order, every few seconds, and names each file by the buffer's first timestamp. The attribute
/// `offset_max` is the file's highest record number, or the next. Numbers alone prove nothing, because a killed broker reuses some. But a
/// file named by a timestamp from ``RecordTimes/fresh`` on holds only this stream's records, and all earlier records are on disk too. Of an
/// earlier file, the last entry is read: whichever stream wrote it, the records up to both its number and its time are on disk.
///
/// Since SeaweedFS 4.57, each buffer has its own file, whose attributes describe its last entry exactly. Nothing is read then.
struct StoredMark {
    /// All records up to this number are on disk; -1: none.
    private(set) var number: Int64 = -1
    /// The latest last entries with a time before ``first``.
    private(set) var earlyEntries: [MQLogEntry] = []
    let first: Int64
    private let firstName: String
    /// Buffers that need not be read: they were on disk before the stream, or have been read.
    private var known: Set<String>
    private var newest: String
    /// The name of the newest file with exact attributes; empty if there is none.
    private var newestFenced: String

    private static let earlyEntriesMax = 64

    /// The oldest relevant file name: 60 s before the oldest time that a record can get at `now`. Brokers flush more often than that.
    static func oldest(_ now: Int64) -> String { RecordTimes.name(now - (RecordTimes.ageMax + 60_000) * 1_000_000) }

    /// - Parameters:
    ///   - first: see ``RecordTimes/fresh``.
    ///   - files: the directory's files from ``oldest`` on, listed before the first record is sent.
    init(first: Int64, files: [MQListing.Entry]) {
        self.first = first
        firstName = RecordTimes.name(first)
        newest = Self.oldest(first)
        known = Set(files.flatMap(\.chunks).map(\.id))
        newestFenced = files.last { $0.kind == .fencedLog }?.name ?? ""
    }

    var hasFencedLogs: Bool { !newestFenced.isEmpty }

    /// Files up to this name need not be listed. The newest may still grow, so it has to be.
    var listAfter: String { String(newest.dropLast()) }

    /// - Parameter lastNumber: the highest number that the broker has acknowledged.
    /// - Returns: the buffers whose last entry must be read to advance the mark.
    mutating func note(_ files: [MQListing.Entry], lastNumber: Int64 = -1) -> [MQListing.Chunk] {
        var unread: [MQListing.Chunk] = []
        for file in files where file.kind.isLog {
            if let last = file.lastEntry {
                guard file.name > newestFenced else { continue }
                newestFenced = file.name
                newest = max(newest, file.name)
                note(last: last)
                continue
            }
            if file.name >= firstName {
                newest = max(newest, file.name)
                if let highest = file.integer("offset_max") {
                    // A record that makes the broker flush is counted in that file, but stays in memory. If more records follow it, a
                    // later file settles that. Otherwise the buffer must be read.
                    number = max(number, max(highest, 0) - 1)
                    if highest == lastNumber { unread += file.chunks.suffix(1).filter { !known.contains($0.id) } }
                    continue
                }
            }
            // Either the buffer may be of another stream, or it holds the partition's record 0, for which the broker omits the attribute.
            unread += file.chunks.filter { !known.contains($0.id) }
        }
        return unread
    }

    /// - Parameter last: the buffer's last entry.
    mutating func note(_ buffer: MQListing.Chunk, last: MQLogEntry) {
        known.insert(buffer.id)
        note(last: last)
    }

    private mutating func note(last: MQLogEntry) {
        if last.timeNs >= first {
            number = max(number, last.offset)
        } else {
            earlyEntries = Array(earlyEntries.suffix(Self.earlyEntriesMax - 1)) + [last]
        }
    }

    /// Throws if the newest file that looks like a log file has an unknown name. No record would ever count as stored then, and each
    /// new stream would send them all again.
    static func checkNames(_ files: [MQListing.Entry]) throws(CallFailure) {
        guard let file = files.last(where: { PartitionFileName.beginsWithTime($0.name) && $0.kind != .parquet }), file.kind == .unknown
        else { return }
        throw CallFailure(
            "the file \(CallFailure.plain(file.path)) has an unknown name: upgrade Martlet, or move the file away if it has no records")
    }
}

/// Scans a buffer of a log file, and keeps its last entry. Each entry has a four-byte length prefix.
struct LogEntryReader {
    /// A broker accepts up to 1 GiB, but Kafka records rarely exceed a few MiB.
    static let lengthMax = 256 << 20

    private var buffer = ByteBuffer()
    private var lastEntry: ByteBuffer?

    mutating func append(_ bytes: ByteBuffer) throws(CallFailure) {
        buffer.discardReadBytes()
        buffer.writeImmutableBuffer(bytes)
        while let length = buffer.getInteger(at: buffer.readerIndex, as: UInt32.self) {
            guard length <= Self.lengthMax else { throw CallFailure("a log file has an entry of \(length) bytes") }
            guard buffer.readableBytes >= 4 + Int(length) else { return }
            buffer.moveReaderIndex(forwardBy: 4)
            lastEntry = buffer.readSlice(length: Int(length))
        }
    }

    /// Nil if the buffer does not end with a complete entry.
    func last() throws(CallFailure) -> MQLogEntry? {
        guard buffer.readableBytes == 0, let lastEntry else { return nil }
        var options = BinaryDecodingOptions()
        options.discardUnknownFields = true
        do { return try MQLogEntry(serializedBytes: Array(buffer: lastEntry), options: options) } catch {
            throw CallFailure("an entry of a log file cannot be decoded")
        }
    }
}
