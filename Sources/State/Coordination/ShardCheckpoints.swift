public import Environment
public import NIOCore
public import Raft
public import Replication

/// Decides what each checkpoint of a coordinator shard writes. Confined to the shard's core.
///
/// A shard with a large image appends the entries since its last checkpoint to a `ChangeFile`. It
/// writes the image again when those entries are as large as the image, so the bytes written for each entry do not depend on the image.
///
/// Each frame names the position that it continues. A reader stops at the first that is torn, damaged or left from an older image. If the
/// journal has released later entries, the node then treats the checkpoint like any that is older than the journal.
public final class ShardCheckpoints {
    /// What is on the disk.
    private struct Saved: Sendable {
        var position: LogPosition
        var imageBytes: Int
        var changes: ChangeFile
    }

    /// A smaller image takes as few disk operations as an append.
    private static let imageBytesMin = 16 << 10
    /// Applies while the image is written, and its size is not known yet.
    private static let unsavedBytesMax = 16 << 20

    private let directory: String
    private let magic: UInt64
    /// Nil while a checkpoint runs.
    private var saved: Saved?
    /// The entries since the last checkpoint began, each after its length. Nil if the next checkpoint writes the image.
    private var unsaved: ByteBuffer?

    public init(directory: String, magic: UInt64) {
        self.directory = directory
        self.magic = magic
    }

    private static func changesPath(in directory: String) -> String { directory + "/changes" }

    /// Call it for each entry that changes the image.
    public func noteApplied(_ payload: ByteBuffer) {
        guard let size = unsaved?.readableBytes else { return }
        guard size + payload.readableBytes < saved.map({ $0.imageBytes - Int($0.changes.length) }) ?? Self.unsavedBytesMax else {
            return requireImage()
        }
        unsaved?.writeInteger(UInt32(payload.readableBytes))
        unsaved?.writeImmutableBuffer(payload)
    }

    /// Makes the next checkpoint write the image.
    public func requireImage() {
        saved = nil
        unsaved = nil
    }

    public func begin(
        _ mark: SnapshotMark, on disk: any Disk, encodeImage: @escaping @Sendable () -> ByteBuffer
    ) -> Checkpoint {
        let former = saved.take()
        let entries = unsaved
        unsaved = ByteBuffer()
        return Checkpoint(work: { [directory, magic] in
            do throws(DiskError) {
                if var saved = former, let entries, try disk.exists(ImageCheckpoint.path(directory)),
                    try saved.changes.append(Self.frame(of: entries, from: saved.position, to: mark), on: disk)
                {
                    saved.position = mark.position
                    return CheckpointOutcome(isDurable: true, detail: saved)
                }
                let image = encodeImage()
                try Self.write(ImageCheckpoint(mark: mark, image: image), to: disk, directory: directory, magic: magic)
                let changes = ChangeFile(path: Self.changesPath(in: directory))
                return CheckpointOutcome(
                    isDurable: true, detail: Saved(position: mark.position, imageBytes: image.readableBytes, changes: changes))
            } catch {
                return CheckpointOutcome(isDurable: false, failure: error)
            }
        })
    }

    public func finish(_ outcome: CheckpointOutcome) {
        guard unsaved != nil, let new = outcome.detail as? Saved, new.imageBytes >= max(Self.imageBytesMin, Int(new.changes.length)) else {
            return requireImage()
        }
        saved = new
    }

    // MARK: - Files

    /// Durably replaces the image and its changes. Blocks.
    public static func write(_ image: ImageCheckpoint, to disk: any Disk, directory: String, magic: UInt64) throws(DiskError) {
        try image.write(to: disk, directory: directory, magic: magic)
        if try disk.exists(changesPath(in: directory)) {
            try disk.remove(changesPath(in: directory))
            try disk.syncDirectory(directory)
        }
        try disk.syncDirectory(CoordinatorEntry.directory)
    }

    private static func frame(of entries: ByteBuffer, from former: LogPosition, to mark: SnapshotMark) -> ByteBuffer {
        var frame = ByteBuffer()
        frame.writeMultipleIntegers(former.index.rawValue, former.term.rawValue, mark.index.rawValue, mark.term.rawValue)
        mark.configuration.encode(into: &frame)
        frame.writeImmutableBuffer(entries)
        return frame
    }

    /// Reads the entries that follow an image. Blocks.
    /// - Returns: their payloads, and the mark of the last checkpoint.
    public static func readChanges(
        after image: SnapshotMark, from disk: any Disk, directory: String
    ) throws(ImageCheckpointError) -> (mark: SnapshotMark, entries: [ByteBuffer]) {
        var file = ChangeFile(path: changesPath(in: directory))
        let frames: [ByteBuffer]
        do throws(DiskError) { frames = try file.read(from: disk) } catch { throw .disk(error) }
        var mark = image
        var entries: [ByteBuffer] = []
        for var frame in frames {
            guard let (formerIndex, formerTerm, index, term) = frame.readMultipleIntegers(as: (UInt64, UInt64, UInt64, UInt64).self),
                let configuration = Configuration(reading: &frame)
            else { throw .damaged(file.path) }
            guard formerIndex == mark.index.rawValue, formerTerm == mark.term.rawValue else { break }
            while frame.readableBytes > 0 {
                guard let entry = frame.readLengthPrefixedSlice(as: UInt32.self) else { throw .damaged(file.path) }
                entries.append(entry)
            }
            mark = SnapshotMark(index: LogIndex(index), term: Term(term), configuration: configuration)
        }
        return (mark, entries)
    }
}
