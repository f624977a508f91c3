import KafkaRecords
import NIOCore

/// Builds the batches to send. Each size is built once, then copied and stamped, so that the load generator does little work compared with
/// the server. Batches with keys are built every time.
struct BatchFactory {
    /// The maximum number of batch sizes to cache. Other sizes are built every time. Only a rate limit produces many sizes.
    private static let keptMax = 64

    private let values: [[UInt8]]
    private let codec: CompressionCodec
    /// The number of distinct keys per partition, used in rotation; 0 for records without keys.
    private let keys: Int
    private let isTransactional: Bool
    private var kept: [Int: ByteBuffer] = [:]
    /// Records in a full batch.
    let recordsMax: Int

    /// Whether the bytes of a sent batch can be reused for a later one.
    var isRepeatable: Bool { keys == 0 }

    init(recordBytes: Int, batchBytes: Int, batchRecords: Int, codec: CompressionCodec, keys: Int = 0, isTransactional: Bool = false)
        throws(RecordsError)
    {
        values = Self.values(byteCount: recordBytes)
        self.codec = codec
        self.keys = keys
        self.isTransactional = isTransactional
        var builder = RecordBatchBuilder()
        var count = 0
        while count < batchRecords {
            try Self.append(values[count % values.count], key: keys == 0 ? nil : count % keys, to: &builder)
            if count > 0, builder.uncompressedByteCount > batchBytes { break }
            count += 1
        }
        recordsMax = count
    }

    /// Returns a batch in a buffer that is not shared.
    /// - Parameter firstKey: the key number of the first record.
    mutating func batch(records: Int, firstKey: Int = 0) throws(RecordsError) -> ByteBuffer {
        if let made = kept[records] { return ByteBuffer(bytes: made.readableBytesView) }
        var options = RecordBatchBuilder.Options()
        options.codec = codec
        options.isTransactional = isTransactional
        var builder = RecordBatchBuilder(options)
        for index in 0..<records {
            try Self.append(values[index % values.count], key: keys == 0 ? nil : (firstKey + index) % keys, to: &builder)
        }
        let batch = try builder.finish()
        guard isRepeatable else { return batch }
        if kept.count < Self.keptMax { kept[records] = batch }
        return ByteBuffer(bytes: batch.readableBytesView)
    }

    private static func append(_ value: [UInt8], key: Int?, to builder: inout RecordBatchBuilder) throws(RecordsError) {
        let key = key.map { Array("key-\($0)".utf8) }
        var failure: RecordsError?
        value.withUnsafeBytes { bytes in
            (key ?? []).withUnsafeBytes { keyBytes in
                do throws(RecordsError) {
                    try builder.append(key: key == nil ? nil : keyBytes, value: bytes, timestamp: 0)
                } catch {
                    failure = error
                }
            }
        }
        if let failure { throw failure }
    }

    /// Generates values of words and numbers, which compress about as well as logs do. They are the same in every run.
    private static func values(byteCount: Int) -> [[UInt8]] {
        let words = [
            "order", "payment", "client", "status", "accepted", "region", "europe", "amount", "session", "device", "retry", "latency",
        ]
        var state: UInt64 = 0x9E37_79B9_7F4A_7C15
        func draw() -> UInt64 {
            state = state &* 6_364_136_223_846_793_005 &+ 1_442_695_040_888_963_407
            return state >> 33
        }
        // Enough values that none repeats within a compressor's window, but only a few megabytes in total.
        let count = max(1, min(1000, (4 << 20) / max(1, byteCount)))
        return (0..<count).map { _ in
            var value: [UInt8] = []
            while value.count < byteCount {
                value += Array(words[Int(draw() % UInt64(words.count))].utf8)
                value += Array("=\(draw() % 100_000) ".utf8)
            }
            return Array(value.prefix(byteCount))
        }
    }
}
