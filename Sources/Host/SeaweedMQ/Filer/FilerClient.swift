import Environment
import NIOCore
import NIOHTTP1
import SwiftProtobuf
import TextCoding

/// Reads SeaweedFS directories and files. Confined to one event loop.
final class FilerClient {
    private let filers: FilerPool
    private let loop: any EventLoop

    /// Bytes of a buffer to read per request.
    private static let pieceSize: Int64 = 1 << 20
    /// Directory entries to list per request.
    private static let entriesMax = 1000

    init(_ filers: FilerPool, on loop: any EventLoop) {
        self.filers = filers
        self.loop = loop
    }

    /// The files of a directory whose names sort after `name`, in order. Empty if the directory does not exist.
    func list(_ directory: String, after name: String) -> EventLoopFuture<[MQListing.Entry]> {
        let own = NIOLoopBound(self, eventLoop: loop)
        let query = "limit=\(Self.entriesMax)&lastFileName=\(Self.escaped(name))"
        return listPage(directory, query: query).flatMap { listing in
            // Stop if the listing does not advance, to avoid an endless loop.
            guard listing.hasMore_p, let last = listing.entries.last?.name, last > name else {
                return own.value.loop.makeSucceededFuture(listing.entries)
            }
            return own.value.list(directory, after: last).map { listing.entries + $0 }
        }
    }

    private func listPage(_ directory: String, query: String) -> EventLoopFuture<MQListing> {
        filers.list(directory, query: query).flatMapThrowing { content throws -> MQListing in
            guard let content else { return MQListing() }
            var options = JSONDecodingOptions()
            options.ignoreUnknownFields = true
            do { return try MQListing(jsonUTF8Bytes: Array(buffer: content), options: options) } catch {
                throw CallFailure("its listing of \(directory) cannot be decoded")
            }
        }
    }

    /// The last entry of a buffer in a log file; nil if the buffer is missing or ends with a partial entry.
    ///
    /// Reads by chunk id. Reading by path would make the filer put the file's binary attributes into HTTP headers, where they are invalid.
    func lastEntry(of buffer: MQListing.Chunk) -> EventLoopFuture<MQLogEntry?> { read(buffer, from: 0, LogEntryReader()) }

    private func read(_ buffer: MQListing.Chunk, from begin: Int64, _ former: LogEntryReader) -> EventLoopFuture<MQLogEntry?> {
        let own = NIOLoopBound(self, eventLoop: loop)
        let end = min(buffer.size, begin + Self.pieceSize)
        guard begin < end else { return loop.makeSucceededFuture(nil) }
        return get("/?proxyChunkId=\(buffer.id)", range: begin..<end).flatMap { content in
            let client = own.value
            guard let content, content.readableBytes == Int(end - begin) else { return client.loop.makeSucceededFuture(nil) }
            var reader = former
            do throws(CallFailure) {
                try reader.append(content)
                if end == buffer.size { return client.loop.makeSucceededFuture(try reader.last()) }
            } catch { return client.loop.makeFailedFuture(error) }
            return client.read(buffer, from: end, reader)
        }
    }

    /// Whether SeaweedMQ has compacted log files of a partition's directory into Parquet files.
    func hasParquet(_ directory: String) -> EventLoopFuture<Bool> {
        listPage(directory, query: "limit=1&namePattern=\(Self.escaped("*.parquet"))").map { !$0.entries.isEmpty }
    }

    /// Whether a partition's directory has a log file or a Parquet file. Their names begin with a year, and so sort first after "1".
    func hasRecords(_ directory: String) -> EventLoopFuture<Bool> {
        firstName(in: directory, after: "1").map(PartitionFileName.beginsWithTime)
    }

    /// Whether a broker of SeaweedFS 4.57 or later has loaded the partition.
    func isFenced(_ directory: String) -> EventLoopFuture<Bool> {
        firstName(in: directory, after: String(PartitionFileName.fence.dropLast())).map { $0 == PartitionFileName.fence }
    }

    /// Empty if there is none.
    private func firstName(in directory: String, after name: String) -> EventLoopFuture<String> {
        listPage(directory, query: "limit=1&lastFileName=\(name)").map { $0.entries.first?.name ?? "" }
    }

    /// Whether there is a file.
    func has(_ path: String) -> EventLoopFuture<Bool> { get(Self.escaped(path), range: 0..<1).map { $0 != nil } }

    /// A small file; nil if it does not exist.
    func content(of path: String) -> EventLoopFuture<ByteBuffer?> { get(Self.escaped(path), HTTPHeaders()) }

    private func get(_ target: String, range: Range<Int64>) -> EventLoopFuture<ByteBuffer?> {
        get(target, ["range": "bytes=\(range.lowerBound)-\(range.upperBound - 1)"])
    }

    /// - Returns: nil for status 404.
    private func get(_ target: String, _ headers: HTTPHeaders) -> EventLoopFuture<ByteBuffer?> { filers.get(target, headers) }

    static func escaped(_ path: String) -> String { PercentEncoding.encode(path, keepingSlashes: true) }
}

extension MQListing.Entry {
    var name: String { String(path.suffix(from: path.lastIndex(of: "/").map(path.index(after:)) ?? path.startIndex)) }
    var kind: PartitionFileName { PartitionFileName(name) }

    /// The time and the number of a log file's last record, if its attributes are exact. Its chunk may be encrypted.
    var lastEntry: MQLogEntry? {
        guard kind == .fencedLog, let time = integer("ts_max"), let number = integer("offset_max") else { return nil }
        var entry = MQLogEntry()
        entry.timeNs = time
        entry.offset = number
        return entry
    }

    func integer(_ attribute: String) -> Int64? {
        guard let bytes = attributes[attribute].map({ [UInt8]($0) }), bytes.count == 8 else { return nil }
        return Int64(bitPattern: bytes.reduce(0) { $0 << 8 | UInt64($1) })
    }
}
