/// Counts the operations on a ``SimulatedDisk`` since its creation. Tests use it to bound the amount of I/O.
public struct DiskStatistics: Sendable, Equatable {
    public var reads = 0
    public var writes = 0
    /// Includes failed syncs.
    public var syncs = 0
    /// Includes failed syncs.
    public var directorySyncs = 0
    /// Files created, removed, renamed or truncated, and directories created.
    public var nameChanges = 0
    public var bytesRead: Int64 = 0
    public var bytesWritten: Int64 = 0

    /// Calls that change what is on the disk: the points at which ``SimulatedDisk/stop(afterChanges:)`` can cut the power.
    public var changes: Int { writes + syncs + directorySyncs + nameChanges }

    public init() {}
}
