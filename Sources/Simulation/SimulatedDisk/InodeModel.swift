import Environment

/// What a simulated file system reports about its files (``Environment/FileIdentity``), and the events that have changed it.
///
/// A write does not move a file's change time here.
package struct InodeModel: Sendable {
    package var hasBirthTimes: Bool
    /// How often the files were copied. See ``SimulatedDisk/copyFiles()``.
    var copies = 0
    /// How often a mount has given all files new inode numbers.
    package var renumberings = 0
    /// How often the owner and the mode of all files were set, as Kubernetes does at each mount for `fsGroup`.
    package var ownerChanges = 0

    package init(hasBirthTimes: Bool = true) { self.hasBirthTimes = hasBirthTimes }

    func identity(of node: Int) -> FileIdentity {
        func value(after events: Int) -> Int64 { Int64(copies * 10_000_000 + events * 100_000 + node) }
        let timeBetweenFiles: Int64 = 10_000_000_000
        return FileIdentity(
            inode: UInt64(value(after: renumberings)), birthTime: hasBirthTimes ? value(after: 0) * timeBetweenFiles : nil,
            changeTime: value(after: ownerChanges) * timeBetweenFiles)
    }
}
