package import Environment
package import NIOCore
import Raft
package import RecordLog
import Replication
import Synchronization

/// Keeps a partition's ``LargeTables`` out of its manifest, so that a checkpoint writes only the rows that have changed. Since
/// `FeatureLevel.checkpointPages`. Checkpoints use it on their worker thread, one at a time.
///
/// The first frame of the `ChangeFile` has all rows, and each further frame has the changes since the one before. The manifest names the
/// file and its number of frames, and holds the changes since the last of them: they may be few, or the disk may be full. A new file
/// begins when this one has doubled, or the tables have halved.
///
/// A file is named after the log position of its first frame and is otherwise only appended to, so the previous manifest stays valid
/// whatever fails.
package final class TableFile: Sendable {
    private struct Stored {
        var position: LogPosition
        var file: ChangeFile
        var frameCount = 1
        var first: (bytes: Int, rows: Int)
        /// As of the last frame.
        var tables: LargeTables
    }

    /// Begins an owner's state that names a file. Any other begins with the version of its Raft configuration, which is 1.
    private static let marker: UInt8 = 0x80
    private static let prefix = "tables-"
    /// Fewer bytes of changes are not worth a sync.
    private static let frameBytesMin = 4 << 10

    private let directory: String
    /// No lock is held during a disk operation, because the core may ask for it.
    private let stored = Mutex<Stored?>(nil)
    private let isDamaged = Atomic<Bool>(false)
    private let mayHaveObsoleteFiles = Atomic<Bool>(true)

    init(directory: String) { self.directory = directory }

    private static func name(_ position: LogPosition) -> String { "\(prefix)\(position.index.rawValue)-\(position.term.rawValue)" }

    // MARK: - Writing

    /// Durably stores the image's tables if they are large. Blocks.
    /// - Returns: the bytes that begin the owner's state in the manifest, and the image that is left for it.
    func save(
        _ image: PartitionImage, at position: LogPosition, in environment: any NodeEnvironment
    ) -> (reference: ByteBuffer, rest: PartitionImage) {
        var tables = LargeTables(of: image)
        tables.sweep()
        let rows = tables.rowCount
        var current = stored.withLock { $0 }
        let former = current?.position
        if isDamaged.exchange(false, ordering: .relaxed) || rows < LargeTables.rowsMin { current = nil }
        defer {
            stored.withLock { $0 = current }
            if current?.position != former { mayHaveObsoleteFiles.store(true, ordering: .relaxed) }
        }
        guard rows >= LargeTables.rowsMin else { return (ByteBuffer(), image) }
        var changes = current.map { tables.encodeChanges(since: $0.tables) } ?? ByteBuffer()
        do throws(DiskError) {
            let disk = environment.disk
            if try current?.file.isComplete(on: disk) == false { current = nil }
            if var old = current, Int(old.file.length) + changes.readableBytes <= 2 * old.first.bytes, 2 * rows >= old.first.rows {
                if changes.readableBytes >= Self.frameBytesMin, try old.file.append(changes, on: disk) {
                    old.frameCount += 1
                    old.tables = tables
                    current = old
                    changes = ByteBuffer()
                }
            } else {
                mayHaveObsoleteFiles.store(true, ordering: .relaxed)
                let all = tables.encodeChanges(since: LargeTables())
                var file = ChangeFile(path: "\(directory)/\(Self.name(position))")
                _ = try file.append(all, on: disk)
                current = Stored(position: position, file: file, first: (all.readableBytes, rows), tables: tables)
                changes = ByteBuffer()
            }
        } catch {
            if error.kind == .syncFailed { environment.crash(error.description) }
            environment.log(error.isShortage ? .debug : .warning, "\(error); the manifest in \(directory) holds those rows instead")
            removeTemporaryFile(at: position, in: environment)
        }
        guard let saved = current else { return (ByteBuffer(), image) }
        var state = ByteBuffer()
        state.writeMultipleIntegers(Self.marker, saved.position.index.rawValue, saved.position.term.rawValue, UInt32(saved.frameCount))
        state.writeInteger(UInt32(changes.readableBytes))
        state.writeImmutableBuffer(changes)
        return (state, tables.removed(from: image))
    }

    /// A new file that did not fit must not keep the space that the manifest needs.
    private func removeTemporaryFile(at position: LogPosition, in environment: any NodeEnvironment) {
        do throws(DiskError) {
            try environment.disk.removeIfThere("\(directory)/\(Self.name(position)).tmp")
        } catch {
            environment.log(.debug, "a later checkpoint removes the file: \(error)")
        }
    }

    /// Call it when the manifest of the last ``save(_:at:in:)`` is durable. Blocks.
    func removeObsoleteFiles(on disk: any Disk) throws(DiskError) {
        guard mayHaveObsoleteFiles.load(ordering: .relaxed) else { return }
        let kept = stored.withLock { $0.map { Self.name($0.position) } }
        for name in try disk.list(directory) where name.hasPrefix(Self.prefix) && name != kept {
            try disk.removeIfThere("\(directory)/\(name)")
        }
        // After a restart, a partition whose tables have become small would not look for the files.
        try disk.syncDirectory(directory)
        mayHaveObsoleteFiles.store(false, ordering: .relaxed)
    }

    /// Makes the next checkpoint begin a new file.
    func noteDamage() { isDamaged.store(true, ordering: .relaxed) }

    // MARK: - Reading

    /// Reads the file, and checks that it has all its frames. Blocks.
    func verify(on disk: any Disk) throws(RecordLogError) {
        guard var current = stored.withLock({ $0 }) else { return }
        _ = try Self.read(current.frameCount, of: &current.file, from: disk)
    }

    private static func read(_ count: Int, of file: inout ChangeFile, from disk: any Disk) throws(RecordLogError) -> [ByteBuffer] {
        let frames: [ByteBuffer]
        do throws(DiskError) { frames = try file.read(from: disk, framesMax: count) } catch { throw .disk(error) }
        guard frames.count == count, count > 0 else {
            throw .manifestCorrupt(file: file.path, reason: "\(frames.count) of its \(count) parts are intact")
        }
        return frames
    }

    /// What a manifest's owner's state refers to.
    package struct Opened {
        /// For ``Partition/decodeOwnerState(_:sections:)``.
        package let ownerState: ByteBuffer
        /// Nil if the manifest has the tables itself.
        package let file: TableFile?
        fileprivate var tables: LargeTables?

        /// Adds the tables to the image that ``ownerState`` has.
        package func complete(_ image: inout PartitionImage) { tables?.insert(into: &image) }
    }

    /// Blocks.
    /// - Throws: as for a manifest, because the manifest is of no use without its file.
    package static func open(
        _ ownerState: ByteBuffer, in directory: String, on disk: any Disk, sections: [any FeatureSection.Type]
    ) throws(RecordLogError) -> Opened {
        var bytes = ownerState
        guard bytes.readInteger(as: UInt8.self) == marker else { return Opened(ownerState: ownerState, file: nil) }
        let unknown = RecordLogError.manifestUnsupported(file: directory, reason: "a newer Martlet has written it; upgrade this node")
        guard let (index, term, count) = bytes.readMultipleIntegers(as: (UInt64, UInt64, UInt32).self),
            let changes = bytes.readLengthPrefixedSlice(as: UInt32.self)
        else { throw unknown }
        let position = LogPosition(index: LogIndex(index), term: Term(term))
        var file = ChangeFile(path: "\(directory)/\(name(position))")
        let frames = try read(Int(count), of: &file, from: disk)
        var tables = LargeTables()
        guard tables.apply(frames[0], sections: sections) else { throw unknown }
        let first = (bytes: frames[0].readableBytes, rows: tables.rowCount)
        for frame in frames.dropFirst() where !tables.apply(frame, sections: sections) { throw unknown }
        let opened = TableFile(directory: directory)
        opened.stored.withLock { $0 = Stored(position: position, file: file, frameCount: frames.count, first: first, tables: tables) }
        guard changes.readableBytes == 0 || tables.apply(changes, sections: sections) else { throw unknown }
        return Opened(ownerState: bytes, file: opened, tables: tables)
    }
}
