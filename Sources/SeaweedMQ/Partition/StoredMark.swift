import NIOCore
import SwiftProtobuf

/// Finds out how far a stream's records are on disk, from what the filer lists of the partition's directory.
///
/// A broker writes its buffer every few seconds, one after the other, and names the file by the buffer's first time. The file's attribute
/// `offset_max` is the highest number of a record in it. Numbers alone prove nothing, since a broker that was killed gives some of them
/// again. But a file named by a time of ours has only records of this stream, and all before them are on disk, too.
struct StoredMark {
    /// All records up to this number are on disk; -1: none.
    private(set) var number: Int64 = -1
    let first: Int64
    private let firstName: String
    /// Buffers that need not be read: they were on disk before the stream, or have been read.
    private var known: Set<String>
    private var newest: String

    /// Nothing before it is of interest: brokers write their buffers more often.
    static func oldest(_ now: Int64) -> String { RecordTimes.name(now - 60 * 1_000_000_000) }

    /// - Parameters:
    ///   - first: the time of the stream's first record.
    ///   - files: that the directory has before the first record is sent, from ``oldest`` on.
    init(first: Int64, files: [MQListing.Entry]) {
        self.first = first
        firstName = RecordTimes.name(first)
        newest = Self.oldest(first)
        known = Set(files.flatMap(\.chunks).map(\.id))
    }

    /// Files up to this name need not be listed. The newest may still grow, so it has to be.
    var listAfter: String { String(newest.dropLast()) }

    /// - Returns: the buffers that have to be read to know more.
    mutating func note(_ files: [MQListing.Entry]) -> [MQListing.Chunk] {
        var unread: [MQListing.Chunk] = []
        for file in files where Self.isLog(file.name) {
            if file.name >= firstName {
                newest = max(newest, file.name)
                if let highest = file.attributes["offset_max"].flatMap({ Self.integer(Array($0)) }) {
                    number = max(number, highest)
                    continue
                }
            }
            // Either the buffer was begun before this stream, or it has the partition's record 0: then the broker leaves the attribute out.
            unread += file.chunks.filter { !known.contains($0.id) }
        }
        return unread
    }

    /// - Parameter last: the buffer's last entry.
    mutating func note(_ buffer: MQListing.Chunk, last: MQLogEntry) {
        known.insert(buffer.id)
        if last.timeNs >= first { number = max(number, last.offset) }
    }

    static func isLog(_ name: String) -> Bool {
        name.utf8.count == 19 && name.utf8.allSatisfy { $0 == UInt8(ascii: "-") || (UInt8(ascii: "0")...UInt8(ascii: "9")).contains($0) }
    }

    private static func integer(_ bytes: [UInt8]) -> Int64? {
        bytes.count == 8 ? Int64(bitPattern: bytes.reduce(0) { $0 << 8 | UInt64($1) }) : nil
    }
}

/// Goes through a buffer of a log file, and keeps its last entry. Each has its length before it, in four bytes.
struct LogEntryReader {
    /// What a broker takes at most is 1 GiB; what Kafka's clients send has seldom more than some MiB.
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

    /// Nil: it does not end with a whole entry.
    func last() throws(CallFailure) -> MQLogEntry? {
        guard buffer.readableBytes == 0, let lastEntry else { return nil }
        var options = BinaryDecodingOptions()
        options.discardUnknownFields = true
        do { return try MQLogEntry(serializedBytes: Array(buffer: lastEntry), options: options) } catch {
            throw CallFailure("an entry of a log file cannot be decoded")
        }
    }
}
