public import NIOCore

extension RecordBatchHeader {
    /// Whether `records` begins with a transactional batch of magic 2. Reads only the magic and the attributes, and validates nothing.
    public static func isTransactional(peeking records: ByteBuffer) -> Bool {
        records.withUnsafeReadableBytes { bytes in
            guard bytes.count >= attributesEnd, bytes.int8(at: 16) == 2 else { return false }
            return RecordBatchAttributes(rawValue: bytes.int16(at: 21)).isTransactional
        }
    }

    private static let attributesEnd = 23
}
