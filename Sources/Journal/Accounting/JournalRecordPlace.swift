import Raft

/// The location of a live entry record, and the range of its entries that is still live.
struct JournalRecordPlace: Sendable, Equatable {
    var segment: UInt64
    /// The offset of the record's first byte in the segment.
    var position: Int64
    /// The size of header and body.
    var length: Int
    /// The live entries. The record may also hold released entries before them and overwritten ones after them.
    var first: LogIndex
    var last: LogIndex
}
