/// Counts the names of one request that were denied by ACLs or exceeded the work limit. Each costs the core a check and an error, and no
/// permission is needed to send them.
struct RefusedNames {
    /// Denials of one request that are recorded for `martlet acls refused`.
    private static let recordedMax = 500
    private static let freeCount = 10_000
    private static let pausePerName = Duration.microseconds(50)
    private static let pauseMax = Duration.seconds(5)

    var count = 0
    private var recorded = 0

    /// - Returns: whether one more denial may be recorded.
    mutating func takeRecord() -> Bool {
        recorded += 1
        return recorded <= Self.recordedMax
    }

    /// How long to pause the connection after the request; nil for no pause.
    var pause: Duration? { count > Self.freeCount ? min(Self.pausePerName * (count - Self.freeCount), Self.pauseMax) : nil }
}
