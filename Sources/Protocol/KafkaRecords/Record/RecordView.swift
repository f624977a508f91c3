/// A view of one record in a batch (magic 2). Valid only within the call that supplied it.
public struct RecordView {
    public let offset: Int64
    /// Milliseconds since the epoch; -1 for none. With LogAppendTime, this is the batch's maximum timestamp.
    public let timestamp: Int64
    /// Nil if there is no key.
    public var key: UnsafeRawBufferPointer? { keyRange.map { bytes.at($0) } }
    /// Nil for a tombstone.
    public var value: UnsafeRawBufferPointer? { valueRange.map { bytes.at($0) } }
    public let headerCount: Int

    let keyRange: Range<Int>?
    let valueRange: Range<Int>?
    /// The range of the encoded headers, which have been validated.
    let headersRange: Range<Int>
    let bytes: UnsafeRawBufferPointer

    /// Visits the headers in order: name, and value or nil.
    ///
    /// - Throws: nothing in practice: the headers were checked when the record was read.
    public func forEachHeader(_ body: (UnsafeRawBufferPointer, UnsafeRawBufferPointer?) -> Void) throws(RecordsError) {
        var cursor = ByteCursor(bytes.at(headersRange))
        for _ in 0..<headerCount {
            let header = try RecordReader.header(&cursor)
            body(cursor.bytes.at(header.name), header.value.map { cursor.bytes.at($0) })
        }
    }
}
