package import Environment
import NIOCore

/// The names of the offset files that one shard of the group coordinator has written, as lines of text.
///
/// A name is added after its file is written, and removed before its file is deleted. Every named file must therefore exist.
package struct OffsetFileIndex: Sendable {
    private let file: RecordedFile

    package init(shard: UInt64, ownerEpoch: UInt32) { file = RecordedFile(Self.prefix(ownerEpoch) + "\(shard)", as: .offsetFileIndex) }

    private static func prefix(_ ownerEpoch: UInt32) -> String { "recovery/offset-files/\(ManifestFile.digits(ownerEpoch))-" }

    /// The shards whose index the store lists. Blocks.
    package static func listedShards(ownerEpoch: UInt32, in store: any ObjectStore) throws(ObjectStoreError) -> [UInt64] {
        let start = RecordedFile.receiptName(of: prefix(ownerEpoch))
        return try store.names(start).compactMap { UInt64($0.dropFirst(start.count)) }
    }

    package var loss: String { file.loss(of: "a list of offset files") }

    /// Blocks.
    /// - Returns: nil if the index is lost.
    /// - Throws: ``ObjectStoreError``, ``ArchiveObjectError``.
    package func names(in store: any ObjectStore) throws -> Set<String>? { Self.names(try file.read(in: store)) }

    /// Adds names, and repairs the index. Blocks.
    /// - Parameters:
    ///   - written: all files that the shard's leader has written.
    ///   - listed: the store's listing of offset files, in order to check that the files exist; nil skips the check.
    /// - Returns: those of `written` that do not exist.
    /// - Throws: ``ObjectStoreError``, ``ArchiveObjectError``.
    package func add(_ written: Set<String>, checking listed: Set<String>?, at now: WallTime, in store: any ObjectStore) throws -> [String]
    {
        let found = try file.read(in: store)
        let stored = Self.names(found)
        var names = written.union(stored ?? [])
        let missing = try names.subtracting(listed ?? names).sorted().filter { try store.readIfPresent($0) == nil }
        // Nobody can write the file of a group that was deleted while its shard changed leaders.
        names.subtract(missing.filter { !written.contains($0) })
        var isCurrent = names == stored
        if case .intact(_, isWhole: false) = found { isCurrent = false }
        if !isCurrent { try write(names, at: now, in: store) }
        return missing.filter { written.contains($0) }
    }

    /// Blocks.
    /// - Throws: ``ObjectStoreError``, ``ArchiveObjectError``.
    package func remove(_ obsolete: [String], at now: WallTime, in store: any ObjectStore) throws {
        guard let stored = try names(in: store), !stored.isDisjoint(with: obsolete) else { return }
        try write(stored.subtracting(obsolete), at: now, in: store)
    }

    private func write(_ names: Set<String>, at now: WallTime, in store: any ObjectStore) throws {
        try file.replace(with: ByteBuffer(string: names.sorted().map { "\($0)\n" }.joined()), at: now, in: store)
    }

    private static func names(_ found: RecordedFile.Found) -> Set<String>? {
        switch found {
        case .absent: []
        case .lost: nil
        case .intact(let body, _): Set(String(buffer: body).split(separator: "\n").map { String($0) })
        }
    }
}
