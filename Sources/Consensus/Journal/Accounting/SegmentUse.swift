import Environment

/// How much of one segment is live.
struct SegmentUse: Sendable {
    let number: UInt64
    /// Where its last flush ends.
    var end: Int64 = 0
    /// The segment can be removed when this is 0 and all older segments are gone.
    private(set) var liveRecords = 0
    private(set) var liveBytes: Int64 = 0
    /// The slots of the groups that have had live records here. May contain stale slots. While this is the newest
    /// segment, it may also contain duplicates; afterwards it is sorted by group.
    var slots: [Int] = []

    init(number: UInt64) { self.number = number }

    mutating func lives(_ length: Int) {
        liveRecords += 1
        liveBytes += Int64(length)
    }

    mutating func died(_ length: Int) {
        liveRecords -= 1
        liveBytes -= Int64(length)
        invariant(liveRecords >= 0 && liveBytes >= 0, "a journal record must be released only once")
    }
}
