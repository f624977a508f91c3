extension Disk {
    /// Syncs a directory and all of its ancestors up to the data directory.
    public func syncPath(_ directory: String) throws(DiskError) {
        var path = directory[...]
        while !path.isEmpty {
            try syncDirectory(String(path))
            path = path.lastIndex(of: "/").map { path[..<$0] } ?? ""
        }
        try syncDirectory("")
    }
}
