/// Identifies a client connection on a node: the core that owns it for its lifetime, and a serial number that the core never reuses.
public struct ConnectionID: Hashable, Comparable, Sendable, CustomStringConvertible {
    private let rawValue: UInt64

    /// - Parameters:
    ///   - core: 0 to 65,535.
    ///   - serial: below 2^48: a core that accepts a million connections a second reaches it in nine years.
    public init(core: Int, serial: UInt64) {
        rawValue = UInt64(UInt16(truncatingIfNeeded: core)) << 48 | (serial & 0xFFFF_FFFF_FFFF)
    }

    /// The core that owns the connection.
    public var core: Int { Int(rawValue >> 48) }
    /// The connection's serial number on that core.
    public var serial: UInt64 { rawValue & 0xFFFF_FFFF_FFFF }

    public static func < (a: ConnectionID, b: ConnectionID) -> Bool { a.rawValue < b.rawValue }
    public var description: String { "\(core)-\(serial)" }
}
