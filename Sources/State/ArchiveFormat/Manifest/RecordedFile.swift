package import Environment
package import NIOCore

/// A file under `recovery/` that changes over time, and whose loss can be noticed.
///
/// The store holds it as ``ManifestCopies``. When both copies are written, a receipt under `manifest/` records their stamp. A reader can
/// thus tell a file that never existed from one that is lost, or of which only an older version is left.
package struct RecordedFile: Sendable {
    package enum Found: Equatable, Sendable {
        /// The file was never written completely.
        case absent
        /// The associated text is the receipt's note. It is empty if the receipt cannot be read either.
        case lost(note: String)
        /// `isWhole` is false if a copy or the receipt must be written again.
        case intact(ByteBuffer, isWhole: Bool)
    }

    package let name: String
    private let kind: ManifestFile.Kind

    package init(_ name: String, as kind: ManifestFile.Kind) {
        self.name = name
        self.kind = kind
    }

    package static func receiptName(of name: String) -> String { "manifest/\(name)" }

    /// Says that the file is lost.
    /// - Parameter content: what the file holds, such as "the recovery point".
    package func loss(of content: String) -> String { "\(content) is missing, damaged or outdated (\(name).a and .b)" }

    /// Blocks.
    /// - Throws: ``ObjectStoreError``, ``ArchiveObjectError``.
    package func read(in store: any ObjectStore) throws -> Found {
        // The receipt is read first, so the copies are at least as new even while they are being replaced.
        let receipt = try ManifestFile.read(Self.receiptName(of: name), as: .receipt, in: store)
        let copies = try ManifestCopies(name, as: kind, in: store)
        if let file = copies.newest, file.stamp >= receipt.file?.stamp ?? file.stamp {
            return .intact(file.body, isWhole: copies.isWhole && receipt.file?.stamp == file.stamp)
        }
        return receipt == .missing && copies.isAbsent ? .absent : .lost(note: receipt.file.map { String(buffer: $0.body) } ?? "")
    }

    /// Blocks.
    /// - Parameters:
    ///   - note: what a reader must know even if the file is lost.
    ///   - rank: the call fails if the file has a higher one.
    /// - Throws: ``ObjectStoreError``, ``ArchiveObjectError``.
    package func replace(with body: ByteBuffer, note: String = "", rank: Int64 = 0, at now: WallTime, in store: any ObjectStore) throws {
        let copies = try ManifestCopies(name, as: kind, in: store)
        // The time orders this write after an earlier one that seemed to fail, and that may still arrive.
        let stamp = ManifestFile.Stamp(rank: rank, sequence: max(now.milliseconds, (copies.newest?.stamp.sequence ?? 0) &+ 1))
        try copies.replace(with: body, stamp: stamp, in: store)
        try store.replace(Self.receiptName(of: name), ManifestFile(.receipt, ByteBuffer(string: note), stamp: stamp).encoded)
    }
}
