/// What an entry in the directory of a SeaweedMQ partition is, by its name. Imports and publishing both rely on it.
package enum PartitionFileName: Equatable, Sendable {
    /// `2026-12-24-21-29-36`, before SeaweedFS 4.57. It has the flushes that begin in that second, and its attributes are inexact.
    case log
    /// `2026-12-24-21-29-36.00000000000000000100`, since 4.57. It has one flush and exact attributes. Only the broker that holds the
    /// partition's ``fence`` writes such files, so no offset is in two of them, and their names sort by offset.
    case fencedLog
    /// A compacted copy of log files.
    case parquet
    /// The fence, checkpoints and subscribers' positions. They have no records.
    case bookkeeping
    /// It may have records.
    case unknown

    package static let fence = ".fence"
    private static let timePattern = "0000-00-00-00-00-00"
    private static let offsetPattern = ".00000000000000000000"

    package init(_ name: String) {
        if Self.matches(name.utf8, Self.timePattern) {
            self = .log
        } else if Self.matches(name.utf8, Self.timePattern + Self.offsetPattern) {
            self = .fencedLog
        } else if name.hasSuffix(".parquet") {
            self = .parquet
        } else if name == Self.fence || name == "consumers" || name.hasSuffix(".offset") {
            self = .bookkeeping
        } else {
            self = .unknown
        }
    }

    package var isLog: Bool { self == .log || self == .fencedLog }

    /// Every file with records has such a name, in all known versions.
    package static func beginsWithTime(_ name: String) -> Bool { matches(name.utf8.prefix(timePattern.utf8.count), timePattern) }

    /// - Parameter pattern: a zero stands for any digit.
    private static func matches(_ bytes: some Sequence<UInt8>, _ pattern: String) -> Bool {
        let zero = UInt8(ascii: "0")
        return bytes.elementsEqual(pattern.utf8) { byte, wanted in wanted == zero ? (zero...zero + 9).contains(byte) : byte == wanted }
    }
}
