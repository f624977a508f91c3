import ClusterTools
import Environment
import Foundation
import Node
import Platform

/// A stopped node's data directory, for `cluster recover --restored`.
struct RestoredDirectory {
    private let disk: PosixDisk

    /// Locks the directory.
    init(_ path: String) throws {
        guard FileManager.default.fileExists(atPath: "\(path)/\(DirectoryIdentity.path)") else {
            throw CommandRefusal("\(path) is not a node's data directory: restore the backup there first")
        }
        do throws(DataDirectoryError) {
            disk = try PosixDisk(directory: path)
        } catch {
            guard case .locked = error else { throw CommandRefusal("\(error)") }
            throw CommandRefusal("a node is running on \(path): stop all nodes, and run this command again")
        }
    }

    func writeNotice() throws {
        try RestoreNotice.write(at: WallTime(milliseconds: Int64(Date().timeIntervalSince1970 * 1000)), to: disk)
        // The node often runs as another user than this command.
        try FileManager.default.setAttributes([.posixPermissions: 0o644], ofItemAtPath: "\(disk.directory)/\(RestoreNotice.path)")
    }
}
