import Environment

/// What tells a data directory from a copy of its files: the file `fingerprint`.
///
/// It records how the file system identifies `identity`, which never changes, and `fingerprint` itself, which the node replaces regularly.
/// A backup that is unpacked over the existing files may keep their inodes, but it brings back the record of an earlier `fingerprint`.
/// A changed owner or mode moves only the change times, so those are never evidence of a copy.
struct DirectoryFingerprint {
    static let path = "fingerprint"
    private static let header = "martlet-fingerprint 1"
    private static let bytesMax = 512
    /// The file records its change time at its creation. Writing and renaming it move that time by at most this much.
    private static let writeNanosecondsMax: Int64 = 5_000_000_000

    var identity: FileIdentity
    /// Nil on a file system that identifies a file differently after a rename.
    var own: FileIdentity?

    /// Whether the files that were found are others than the recorded ones.
    func showsCopy(found: DirectoryFingerprint) -> Bool {
        var isOwnSame = true
        if let own, let foundOwn = found.own {
            // This holds even if `identity` was repaired from its copy.
            if own.birthTime != nil, own.birthTime == foundOwn.birthTime { return false }
            // A mount may renumber this file, and give `identity` its former number by chance.
            let isUntouched = own.birthTime == nil && (0...Self.writeNanosecondsMax).contains(foundOwn.changeTime &- own.changeTime)
            isOwnSame = isUntouched || own.isSameFile(as: foundOwn)
        }
        if identity.isSameFile(as: found.identity) { return !isOwnSame }
        // A copy has a new change time. Without one, a mount has only renumbered the files.
        return identity.changeTime != found.identity.changeTime
    }

    // MARK: - The file

    /// False if the directory has no fingerprint: it is new, or from an earlier release. A damaged one counts as missing. Blocks.
    static func showsCopy(in environment: any NodeEnvironment) -> Bool {
        let disk = environment.disk
        do throws(DiskError) {
            guard let identity = try disk.identity(ofFile: DirectoryIdentity.path), try disk.exists(path) else { return false }
            if let recorded = try disk.contents(path, max: bytesMax).flatMap(ChecksumLine.verified).flatMap(parse) {
                return recorded.showsCopy(found: DirectoryFingerprint(identity: identity, own: try disk.identity(ofFile: path)))
            }
            environment.log(.warning, "the file `\(path)` is damaged, and is replaced: check the disk")
        } catch {
            environment.log(.warning, "cannot check whether the data directory is a copy: \(error)")
        }
        return false
    }

    /// Atomically replaces the file with a new one that describes the present files. Blocks.
    static func renew(on disk: any Disk) throws(DiskError) {
        guard let identity = try disk.identity(ofFile: DirectoryIdentity.path) else { return }
        // `replace` writes to this file, and then renames it.
        let temporary = path + ".tmp"
        try disk.removeIfThere(temporary)
        _ = try disk.open(temporary, .create)
        guard let own = try disk.identity(ofFile: temporary) else { return }
        try disk.replace(path, with: DirectoryFingerprint(identity: identity, own: own).bytes)
        guard try disk.identity(ofFile: path)?.isSameFile(as: own) == false else { return }
        try disk.replace(path, with: DirectoryFingerprint(identity: identity, own: nil).bytes)
    }

    private var bytes: [UInt8] {
        func line(_ name: String, _ file: FileIdentity) -> String {
            "\(name) \(file.inode) \(file.birthTime?.description ?? "-") \(file.changeTime)\n"
        }
        let text = "\(Self.header)\n" + line(DirectoryIdentity.path, identity) + (own.map { line(Self.path, $0) } ?? "")
        return ChecksumLine.appended(to: Array(text.utf8))
    }

    private static func parse(_ bytes: [UInt8]) -> DirectoryFingerprint? {
        let lines = String(decoding: bytes, as: UTF8.self).split(separator: "\n")
        func file(_ name: String) -> FileIdentity? {
            guard let words = lines.first(where: { $0.hasPrefix(name + " ") })?.split(separator: " "), words.count == 4,
                let inode = UInt64(words[1]), let changeTime = Int64(words[3])
            else { return nil }
            return FileIdentity(inode: inode, birthTime: Int64(words[2]), changeTime: changeTime)
        }
        guard lines.first == header[...], let identity = file(DirectoryIdentity.path) else { return nil }
        return DirectoryFingerprint(identity: identity, own: file(path))
    }
}

extension FileIdentity {
    /// Birth times are preferred, because inode numbers are reused, and may change at a mount.
    fileprivate func isSameFile(as other: FileIdentity) -> Bool {
        guard let birthTime, let otherBirthTime = other.birthTime else { return inode == other.inode }
        return birthTime == otherBirthTime
    }
}
