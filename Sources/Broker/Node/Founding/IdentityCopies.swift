package import Environment

/// Keeps a second copy, with a checksum, of the files `identity` and `cluster`, and repairs either from the other.
///
/// The files themselves cannot get a checksum, because earlier releases reject any further line. Those releases ignore the copies.
package struct IdentityCopies {
    private static let suffix = ".copy"
    private static let bytesMax = 1 << 17

    private let environment: any NodeEnvironment
    private var disk: any Disk { environment.disk }

    package init(_ environment: any NodeEnvironment) { self.environment = environment }

    /// Call it before the files are read, and after they are written. Blocks.
    package func reconcile() throws(StartError) {
        do throws(DiskError) {
            try reconcile(DirectoryIdentity.path) { DirectoryIdentity.parse($0) != nil }
            try reconcile(ClusterIdentity.path) { ClusterIdentity(text: $0) != nil }
        } catch {
            throw .disk(error)
        }
    }

    private func reconcile(_ path: String, isValid: (String) -> Bool) throws(DiskError) {
        let original = try read(path).flatMap { isValid(String(decoding: $0, as: UTF8.self)) ? $0 : nil }
        let copy = try read(path + Self.suffix).flatMap(ChecksumLine.verified)
        guard original != copy else { return }
        if let original, copy.map({ Self.isReplacement(original, of: $0) }) ?? true { return try writeCopy(of: path, original) }
        guard let copy else { return }
        try disk.replace(path, with: copy)
        environment.log(.warning, "the file `\(path)` was damaged or missing, and is restored from `\(path)\(Self.suffix)`: check the disk")
    }

    /// Damage to more than a byte or two does not leave a valid file. Such a file is from a backup, or an earlier release has written it.
    private static func isReplacement(_ original: [UInt8], of copy: [UInt8]) -> Bool {
        zip(original, copy).count { $0 != $1 } > 2
    }

    /// A node must start on a full disk, so the copy can wait for a later start.
    private func writeCopy(of path: String, _ bytes: [UInt8]) throws(DiskError) {
        do throws(DiskError) {
            try disk.replace(path + Self.suffix, with: ChecksumLine.appended(to: bytes))
        } catch {
            guard error.kind != .syncFailed else { throw error }
            environment.log(.warning, "cannot write a copy of the file `\(path)`: \(error)")
        }
    }

    /// - Returns: nil if the file is missing, or the device cannot read it.
    private func read(_ path: String) throws(DiskError) -> [UInt8]? {
        do throws(DiskError) {
            return try disk.contents(path, max: Self.bytesMax)
        } catch {
            guard error.kind == .notFound || error.isReadFailure else { throw error }
            return nil
        }
    }
}
