public import KafkaRecords
public import NIOCore

/// Turns lines into record batches, one or more per target partition.
public struct RecordBatcher {
    public struct Batch {
        public var partition: Int32
        public var records: Int
        public var bytes: ByteBuffer
    }

    /// The maximum size of a batch before compression. A larger record gets a batch of its own.
    private static let batchBytesMax = 900_000

    private let partitions: Int
    private let partition: Int32?
    private let codec: CompressionCodec
    private let headers: [RecordHeader]
    private let key: String?
    private let keySeparator: String?
    /// Selects the partition for the next records without a key, round-robin. A random start keeps short runs from all using partition 0.
    private var turn = Int.random(in: 0..<1_000_000)

    /// - Parameters:
    ///   - partition: the partition for all records; nil to partition by key.
    ///   - key: the key of every record; nil to use the text before the separator in each line.
    public init(partitions: Int, partition: Int32?, codec: CompressionCodec, headers: [RecordHeader], key: String?, keySeparator: String?) {
        self.partitions = max(1, partitions)
        self.partition = partition
        self.codec = codec
        self.headers = headers
        self.key = key
        self.keySeparator = keySeparator
    }

    /// Builds batches that keep the order of the lines within each partition.
    ///
    /// - Parameter time: the timestamp of the records, in milliseconds since the epoch.
    /// - Throws: `RecordsError`, for a line that no batch can hold.
    public mutating func batches(of lines: [[UInt8]], at time: Int64) throws -> [Batch] {
        let keyless = partition ?? Int32(turn % partitions)
        turn += 1
        var done: [Batch] = []
        var open: [Int32: RecordBatchBuilder] = [:]
        var options = RecordBatchBuilder.Options()
        options.codec = codec
        func finish(_ partition: Int32, _ builder: RecordBatchBuilder) throws -> Batch {
            Batch(partition: partition, records: Int(builder.recordCount), bytes: try builder.finish())
        }
        for line in lines {
            let (key, value) = split(line)
            let target = partition ?? key.map { Partitioner.partition(of: $0, count: Int32(clamping: partitions)) } ?? keyless
            var builder = open.removeValue(forKey: target) ?? RecordBatchBuilder(options)
            if !builder.isEmpty, builder.uncompressedByteCount + line.count > Self.batchBytesMax {
                done.append(try finish(target, builder))
                builder = RecordBatchBuilder(options)
            }
            try builder.append(key: key.map { ByteBuffer(bytes: $0) }, value: ByteBuffer(bytes: value), timestamp: time, headers: headers)
            open[target] = builder
        }
        for (partition, builder) in open.sorted(by: { $0.key < $1.key }) { done.append(try finish(partition, builder)) }
        return done
    }

    private func split(_ line: [UInt8]) -> (key: [UInt8]?, value: [UInt8]) {
        if let key { return (Array(key.utf8), line) }
        guard let separator = keySeparator.map({ Array($0.utf8) }), line.count >= separator.count else { return (nil, line) }
        for start in 0...(line.count - separator.count) where line[start..<start + separator.count].elementsEqual(separator) {
            return (Array(line[..<start]), Array(line[(start + separator.count)...]))
        }
        return (nil, line)
    }
}
