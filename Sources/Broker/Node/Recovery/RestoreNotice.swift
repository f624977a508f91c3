package import Environment

/// The file that says that a data directory was restored from a backup, and when. ``RestoreDetector`` writes it after a copy of the files,
/// and the operator after a rollback of the volume.
///
/// With the notice, the node's partitions skip the leader epochs that they may have had, and its transaction coordinators fence the
/// producers from before that time. Doing either again changes nothing, so the file stays, and a crash cannot leave the work half done.
package enum RestoreNotice {
    package static let path = "restored"
    private static let prefix = "martlet-restored 1\ntime-ms "

    package static func write(at time: WallTime, to disk: any Disk) throws(DiskError) {
        try disk.replace(path, with: Array("\(prefix)\(time.milliseconds)\n".utf8))
    }

    /// - Returns: nil if the directory was never restored.
    static func read(from disk: any Disk) throws(StartError) -> WallTime? {
        let text: String
        do throws(DiskError) {
            guard try disk.exists(path) else { return nil }
            text = String(decoding: try disk.contents(path, max: 256) ?? [], as: UTF8.self)
        } catch {
            throw error.isReadFailure ? .unreadableRestoreNotice : .disk(error)
        }
        guard text.hasPrefix(prefix), text.hasSuffix("\n"), let time = Int64(text.dropFirst(prefix.count).dropLast()) else {
            throw .unreadableRestoreNotice
        }
        return WallTime(milliseconds: time)
    }
}
