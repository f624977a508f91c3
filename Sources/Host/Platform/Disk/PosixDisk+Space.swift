package import Environment
import Glibc

// Detects copy-on-write file systems, where overwriting a file needs new space.

extension PosixDisk {
    /// XFS overwrites in place, unless a reflink copy shares the blocks.
    static let copyOnWriteFileSystems: Set<Substring> = ["btrfs", "zfs", "bcachefs", "f2fs", "nilfs2"]

    package func keepsSpace(ofFilesIn path: String) throws(DiskError) -> Bool {
        let directory = try PosixDescriptor.open(path, below: root.number, O_RDONLY | O_DIRECTORY)
        let fileSystem = try Self.fileSystem(of: directory) ?? ""
        return fileSystem == "btrfs" ? Self.writesInPlace(directory) : !Self.copyOnWriteFileSystems.contains(fileSystem)
    }

    /// The type of the file system that holds an open directory; nil if the system does not report it.
    static func fileSystem(of directory: PosixDescriptor) throws(DiskError) -> Substring? {
        guard access("/proc/self/mountinfo", R_OK) == 0 else { return nil }
        let about = try text("/proc/self/fdinfo/\(directory.number)").split { $0.isWhitespace }
        guard let place = about.firstIndex(of: "mnt_id:"), place + 1 < about.count else { return nil }
        let mounts = try text("/proc/self/mountinfo").split(separator: "\n").map { $0.split(separator: " ") }
        guard let mount = mounts.first(where: { $0.first == about[place + 1] }), let dash = mount.firstIndex(of: "-"),
            dash + 1 < mount.count
        else { return nil }
        return mount[dash + 1]
    }

    /// The dirty page cache of the whole machine, across all disks.
    static func unwrittenBytes() throws(DiskError) -> Int64 {
        let kibibyte: Int64 = 1024
        return try text("/proc/meminfo").split(separator: "\n").reduce(0) { sum, line in
            let words = line.split(separator: " ")
            guard words.count > 1, ["Dirty:", "Writeback:"].contains(words[0]), let count = Int64(words[1]) else { return sum }
            return sum + count * kibibyte
        }
    }

    private static func text(_ path: String) throws(DiskError) -> String {
        let file = try PosixDescriptor.open(path, below: AT_FDCWD, O_RDONLY)
        let size = 16 << 10
        var bytes: [UInt8] = []
        var buffer = [UInt8](repeating: 0, count: size)
        while true {
            let count = Glibc.read(file.number, &buffer, size)
            if count == 0 { return String(decoding: bytes, as: UTF8.self) }
            if count > 0 { bytes += buffer[..<count] } else if errno != EINTR { throw .last("read", path) }
        }
    }

    /// Disables copy-on-write for new files in the directory, like `chattr +C`. Returns whether that succeeded.
    private static func writesInPlace(_ directory: PosixDescriptor) -> Bool {
        let getFlags: UInt = 0x8008_6601
        let setFlags: UInt = 0x4008_6602
        let noCopy: Int = 0x0080_0000
        var flags = 0
        guard ioctl(directory.number, getFlags, &flags) == 0 else { return false }
        if flags & noCopy != 0 { return true }
        flags |= noCopy
        return ioctl(directory.number, setFlags, &flags) == 0
    }
}
