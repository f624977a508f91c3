package import Environment
import NIOCore

/// The names of the offset files that one shard of the group coordinator has written, as lines of text.
///
/// A name is added after its file is written, and removed before its file is deleted. Every named file must therefore exist.
/// A second list has the *pending* names during these two steps. Each file that the shard has written is thus in one of the lists, whenever
/// its leader fails.
package struct OffsetFileIndex: Sendable {
    private let file: RecordedFile
    private let pending: RecordedFile

    private static let pendingSuffix = "-pending"

    package init(shard: UInt64, ownerEpoch: UInt32) {
        file = RecordedFile(Self.prefix(ownerEpoch) + "\(shard)", as: .offsetFileIndex)
        pending = RecordedFile(file.name + Self.pendingSuffix, as: .offsetFileIndex)
    }

    private static func prefix(_ ownerEpoch: UInt32) -> String { "recovery/offset-files/\(ManifestFile.digits(ownerEpoch))-" }

    /// The shards whose index the store lists. Blocks.
    package static func listedShards(ownerEpoch: UInt32, in store: any ObjectStore) throws(ObjectStoreError) -> [UInt64] {
        let start = RecordedFile.receiptName(of: prefix(ownerEpoch))
        return try store.names(start).compactMap { UInt64($0.dropFirst(start.count)) }
    }

    /// Like ``listedShards(ownerEpoch:in:)``, but also the shards that have only pending names.
    package static func shardsWithFiles(ownerEpoch: UInt32, in store: any ObjectStore) throws(ObjectStoreError) -> Set<UInt64> {
        let start = RecordedFile.receiptName(of: prefix(ownerEpoch))
        return Set(try store.names(start).compactMap { UInt64($0.dropFirst(start.count).prefix { $0 != "-" }) })
    }

    package var loss: String { file.loss(of: "a list of offset files") }

    /// Blocks.
    /// - Returns: nil if the index is lost.
    /// - Throws: ``ObjectStoreError``, ``ArchiveObjectError``.
    package func names(in store: any ObjectStore) throws -> Set<String>? { Self.names(try file.read(in: store)) }

    /// The files that the shard's leaders may have written. Blocks.
    /// - Throws: ``ObjectStoreError``, ``ArchiveObjectError``.
    package func possibleNames(in store: any ObjectStore) throws -> Set<String> {
        try pendingNames(in: store).union(names(in: store) ?? [])
    }

    /// Call it before files are created or deleted. Blocks.
    /// - Parameter created: may include files that exist.
    /// - Throws: ``ObjectStoreError``, ``ArchiveObjectError``.
    package func prepare(creating created: [String], deleting deleted: [String], at now: WallTime, in store: any ObjectStore) throws {
        guard !deleted.isEmpty || !created.isEmpty else { return }
        let stored = try names(in: store) ?? []
        let changing = created.filter { !stored.contains($0) } + deleted.filter(stored.contains)
        if !changing.isEmpty { try updatePending(at: now, in: store) { $0.formUnion(changing) } }
        if !stored.isDisjoint(with: deleted) { try Self.write(stored.subtracting(deleted), to: file, at: now, in: store) }
    }

    /// Call it after files are deleted. Blocks.
    /// - Throws: ``ObjectStoreError``, ``ArchiveObjectError``.
    package func forget(_ deleted: [String], at now: WallTime, in store: any ObjectStore) throws {
        if !deleted.isEmpty { try updatePending(at: now, in: store) { $0.subtract(deleted) } }
    }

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
        if !isCurrent { try Self.write(names, to: file, at: now, in: store) }
        try updatePending(at: now, in: store) { $0.subtract(written) }
        return missing.filter { written.contains($0) }
    }

    /// A lost list only leaves files in the archive.
    private func pendingNames(in store: any ObjectStore) throws -> Set<String> {
        try Self.names(pending.read(in: store)) ?? []
    }

    private func updatePending(at now: WallTime, in store: any ObjectStore, _ change: (inout Set<String>) -> Void) throws {
        let stored = try pendingNames(in: store)
        var names = stored
        change(&names)
        if names != stored { try Self.write(names, to: pending, at: now, in: store) }
    }

    private static func write(_ names: Set<String>, to file: RecordedFile, at now: WallTime, in store: any ObjectStore) throws {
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
