/// Counts the operations on a ``SimulatedDisk`` since its creation. Tests use it to bound the amount of I/O.
package struct DiskStatistics: Sendable, Equatable {
    package var reads = 0
    package var writes = 0
    /// Includes failed syncs.
    package var syncs = 0
    /// Includes failed syncs.
    package var directorySyncs = 0
    /// Files created, removed, renamed or truncated, and directories created.
    package var nameChanges = 0
    package var bytesRead: Int64 = 0
    package var bytesWritten: Int64 = 0

    /// Calls that change what is on the disk: the points at which ``SimulatedDisk/stop(afterChanges:)`` can cut the power.
    package var changes: Int { writes + syncs + directorySyncs + nameChanges }

    package init() {}
}
