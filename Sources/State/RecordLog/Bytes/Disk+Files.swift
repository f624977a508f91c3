import Environment

extension Disk {
    /// Creates or overwrites a small file, in place.
    @discardableResult
    func writeWhole(_ bytes: [UInt8], to path: String, syncs: Bool = true) throws(DiskError) -> any DiskFile {
        let file = try open(path, .create)
        try bytes.withUnsafeBufferPointer { (raw) throws(DiskError) in try file.write(at: 0, [UnsafeRawBufferPointer(raw)]) }
        if try file.size() > Int64(bytes.count) { try file.truncate(to: Int64(bytes.count)) }
        if syncs { try file.sync() }
        return file
    }

    /// - Returns: nil if there is no such directory.
    func listIfThere(_ directory: String) throws(DiskError) -> [String]? {
        do throws(DiskError) {
            return try list(directory)
        } catch {
            if error.kind == .notFound { return nil }
            throw error
        }
    }

    /// Returns a file that was just created, or replaces it if its name belonged to an older file. Readers of that keep their bytes.
    func ensureEmpty(_ file: any DiskFile) throws(DiskError) -> any DiskFile {
        guard try file.size() > 0 else { return file }
        try remove(file.path)
        return try open(file.path, .create)
    }

    /// Gives a segment file a second name, which the log never uses. The caller must then remove or replace the first name: otherwise the
    /// log would write to the kept file.
    /// - Returns: the new path.
    @discardableResult
    func keepDamagedFile(_ path: String) throws(DiskError) -> String {
        var kept = path + ".damaged"
        var number = 1
        while try exists(kept) {
            number += 1
            kept = "\(path).\(number).damaged"
        }
        try link(path, as: kept)
        return kept
    }

    /// Removes a log's directory and its files. The manifest is removed first, so that a crash cannot leave a log that lacks some files.
    func removeAll(of directory: String) throws(DiskError) {
        guard let names = try listIfThere(directory) else { return }
        if names.contains(SegmentFiles.manifest) {
            try remove("\(directory)/\(SegmentFiles.manifest)")
            try syncDirectory(directory)
        }
        for name in names where name != SegmentFiles.manifest { try remove("\(directory)/\(name)") }
        try remove(directory)
    }
}
