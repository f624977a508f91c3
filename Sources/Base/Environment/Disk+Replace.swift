extension Disk {
    /// Atomically replaces a file: writes `path.tmp`, syncs it, renames it to `path`, and syncs the directory. A crash or an error leaves
    /// either the old contents (or no file, if there was none) or the new contents. On return the new contents are durable.
    ///
    /// The file's directory must exist. The caller is responsible for making that directory's own entry durable.
    public func replace(_ path: String, with bytes: UnsafeRawBufferPointer) throws(DiskError) {
        let temporary = path + ".tmp"
        // A crash may have left a longer temporary file behind.
        let file = try open(temporary, .create)
        try file.write(at: 0, [bytes])
        if try file.size() > Int64(bytes.count) { try file.truncate(to: Int64(bytes.count)) }
        try file.sync()
        try rename(temporary, to: path)
        let directory = path.lastIndex(of: "/").map { String(path[..<$0]) } ?? ""
        try syncDirectory(directory)
    }

    /// Atomically replaces a file with the bytes of an array.
    public func replace(_ path: String, with bytes: [UInt8]) throws(DiskError) {
        try bytes.withUnsafeBufferPointer { (raw) throws(DiskError) in try replace(path, with: UnsafeRawBufferPointer(raw)) }
    }
}
