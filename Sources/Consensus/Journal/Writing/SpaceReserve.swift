import Environment

/// Reserves space for the journal on a copy-on-write file system, where preallocation does not work. The space is held by a separate file,
/// which is deleted when the disk is full.
///
/// This guarantee is weaker than preallocation: once the file is deleted, other writers can take the space.
struct SpaceReserve: Sendable {
    private let directory: String
    private let path: String
    private let bytes: Int64
    /// Whether the reserve file exists.
    private(set) var isHeld = false
    /// Bytes that the journal may still write on a full disk.
    private(set) var left: Int64 = 0

    /// Adopts the reserve file from before the restart, if it has the right size.
    init(in directory: String, bytes: Int64, on disk: any Disk) throws(DiskError) {
        self.directory = directory
        path = directory + "/reserve"
        self.bytes = bytes
        guard try disk.exists(path) else { return }
        if try disk.open(path, .read).size() == bytes {
            isHeld = true
            left = bytes
        } else {
            try disk.remove(path)
        }
    }

    /// Records the disk's free bytes, and creates the reserve file if there is enough space.
    /// - Parameter floor: the bytes that must remain free afterwards.
    mutating func restock(free: Int64, above floor: Int64, on disk: any Disk, using random: inout SeededRandom) throws(DiskError) {
        guard !isHeld else { return }
        left = min(left, max(0, free))
        guard bytes > 0, free - bytes >= floor else { return }
        // Random content, because a compressing file system allocates no space for zeros.
        let content = (0..<Int(bytes + 7) / 8).map { _ in random.next() }
        do throws(DiskError) {
            let file = try disk.open(path, .create)
            try content.withUnsafeBufferPointer { (words) throws(DiskError) in
                try file.write(at: 0, [UnsafeRawBufferPointer(rebasing: UnsafeRawBufferPointer(words)[..<Int(bytes)])])
            }
            try file.sync()
            // The reserve is needed most after a restart, so its directory entry must be durable.
            try disk.syncDirectory(directory)
            isHeld = true
            left = bytes
        } catch {
            guard error.isShortage else { throw error }
            if try disk.exists(path) { try disk.remove(path) }
        }
    }

    /// Deletes the reserve file. Called when the disk is full.
    mutating func giveBack(to disk: any Disk) throws(DiskError) {
        guard isHeld else { return }
        isHeld = false
        try disk.remove(path)
    }

    /// Accounts for `count` bytes written to the journal.
    mutating func use(_ count: Int64) { if !isHeld { left = max(0, left - count) } }
}
