import Environment
import NIOCore

/// The manifest file, big-endian:
///
///     0 magic "MMAN" | 4 version 2 | 6 reserved 2 | applied index 8, term 8 | startOffset 8 | endOffset 8
///     segments: count 4, each baseOffset 8, endOffset 8, size 8, firstTimestamp 8, maxTimestamp 8, maxTimestampOffset 8
///     epochs: count 4, each epoch 4, startOffset 8 | marks: count 4, each endOffset 8, index 8, term 8
///     ownerState: count 4, bytes | CRC-32C of all preceding bytes 4
///
/// A log with offset gaps uses version 2, which adds cleanedUpTo 8 after endOffset, and generation 4 after each segment's baseOffset.
///
/// A manifest with pages uses version 3, from `FeatureLevel.checkpointPages` on. Between its first 8 bytes and its checksum are the items
/// of ``PageFiles``. Joined, they are a manifest of version 1 or 2 without its checksum. Version 4 is a ``MirroredManifest``.
extension Manifest {
    private static let magic: UInt32 = 0x4D4D_414E
    private static let pagedVersion: UInt16 = 3

    func encoded() -> [UInt8] { Self.file(content(after: [], ownerState: CheckpointBytes(ByteBuffer(bytes: ownerState))).joined) }

    /// The manifest without its checksum.
    /// - Parameters:
    ///   - pages: the log's segments before ``segments``.
    ///   - ownerState: takes the place of the manifest's own.
    func content(after pages: [SegmentPages.Page], ownerState: CheckpointBytes) -> CheckpointBytes {
        var bytes = CheckpointBytes()
        bytes.rest.writeMultipleIntegers(Self.magic, UInt16(hasHoles ? 2 : 1), UInt16(0), applied.index, applied.term)
        bytes.rest.writeMultipleIntegers(startOffset, endOffset)
        if hasHoles { bytes.rest.writeInteger(cleanedUpTo) }
        bytes.rest.writeInteger(UInt32(pages.reduce(segments.count) { $0 + $1.count }))
        for page in pages { bytes.append(page.stored) }
        for segment in segments { segment.encode(into: &bytes.rest, hasHoles: hasHoles) }
        bytes.rest.writeInteger(UInt32(epochs.entries.count))
        for entry in epochs.entries { bytes.rest.writeMultipleIntegers(entry.epoch, entry.startOffset) }
        bytes.rest.writeInteger(UInt32(marks.entries.count))
        for mark in marks.entries { bytes.rest.writeMultipleIntegers(mark.endOffset, mark.applied.index, mark.applied.term) }
        bytes.rest.writeInteger(UInt32(ownerState.count))
        bytes.append(contentsOf: ownerState)
        // Retention looks at the place where the local records begin.
        bytes.keepInMemory([startOffset])
        return bytes
    }

    /// Adds the checksum.
    static func file(_ content: ByteBuffer) -> [UInt8] {
        var writer = LogByteWriter(capacity: content.readableBytes + 4)
        content.withUnsafeReadableBytes { writer.write($0) }
        return writer.finishedWithChecksum()
    }

    static func file(withPages items: ByteBuffer) -> [UInt8] {
        var content = ByteBuffer()
        content.writeMultipleIntegers(magic, pagedVersion, UInt16(0))
        content.writeImmutableBuffer(items)
        return file(content)
    }

    /// A larger manifest is treated as corrupt.
    private static let fileBytesMax = 1 << 30

    /// Blocks.
    /// - Returns: also the pages that the manifest uses, and whether the first file of each is intact.
    static func read(from disk: any Disk, directory: String) throws(RecordLogError) -> (Manifest, pages: [CheckpointPage.ID: Bool]) {
        try decode(readFile(on: disk, directory: directory), on: disk, directory: directory, needsCopies: false)
    }

    /// Blocks. A checkpoint may run at the same time.
    static func verify(on disk: any Disk, directory: String) throws(RecordLogError) {
        let bytes = try readFile(on: disk, directory: directory)
        do throws(RecordLogError) {
            _ = try decode(bytes, on: disk, directory: directory, needsCopies: true)
        } catch {
            // A checkpoint removes the pages that its manifest no longer uses.
            if try readFile(on: disk, directory: directory) == bytes { throw error }
        }
    }

    private static func readFile(on disk: any Disk, directory: String) throws(RecordLogError) -> [UInt8] {
        let path = "\(directory)/\(SegmentFiles.manifest)"
        guard let bytes = try onDisk({ () throws(DiskError) in try disk.contents(path, max: fileBytesMax) }) else {
            throw .manifestCorrupt(file: path, reason: "it exceeds the maximum size of a manifest")
        }
        return MirroredManifest.manifest(in: bytes) ?? bytes
    }

    private static func decode(
        _ bytes: [UInt8], on disk: any Disk, directory: String, needsCopies: Bool
    ) throws(RecordLogError) -> (Manifest, pages: [CheckpointPage.ID: Bool]) {
        let file = "\(directory)/\(SegmentFiles.manifest)"
        let reader = try checked(bytes, file: file)
        var rest = reader
        guard try version(&rest, upTo: pagedVersion, file: file) == pagedVersion else { return (try Manifest(reader, file: file), [:]) }
        var pages = PageFiles.Reader(
            directory: PageDirectory(disk: disk, path: directory), bytesMax: fileBytesMax, needsCopies: needsCopies)
        try pages.read(ByteBuffer(bytes: rest.readBytes(rest.left) ?? []), of: file)
        return (try Manifest(ByteReader(verified: pages.content), file: file), pages.used)
    }

    /// Decodes a manifest without pages.
    /// - Throws: if the manifest is corrupt, has an unknown version, or is inconsistent.
    init(decoding bytes: [UInt8], file: String) throws(RecordLogError) { try self.init(Self.checked(bytes, file: file), file: file) }

    private static func checked(_ bytes: [UInt8], file: String) throws(RecordLogError) -> ByteReader {
        guard let reader = ByteReader(checksummed: bytes) else { throw .manifestCorrupt(file: file, reason: "its checksum does not match") }
        return reader
    }

    private static func version(_ reader: inout ByteReader, upTo newest: UInt16, file: String) throws(RecordLogError) -> UInt16 {
        guard reader.read(UInt32.self) == magic, let version = reader.read(UInt16.self), reader.read(UInt16.self) != nil else {
            throw .manifestCorrupt(file: file, reason: "it is not a manifest")
        }
        guard (1...newest).contains(version) else {
            throw .manifestUnsupported(
                file: file, reason: "it has format version \(version), but this version of Martlet supports only versions up to \(newest)")
        }
        return version
    }

    private init(_ reader: ByteReader, file: String) throws(RecordLogError) {
        var reader = reader
        let version = try Self.version(&reader, upTo: Self.pagedVersion - 1, file: file)
        guard let manifest = Manifest(&reader, hasHoles: version >= 2), reader.left == 0 else {
            throw .manifestCorrupt(file: file, reason: "its fields contradict each other")
        }
        self = manifest
    }

    private init?(_ reader: inout ByteReader, hasHoles: Bool) {
        guard let index = reader.read(UInt64.self), let term = reader.read(UInt64.self), let startOffset = reader.read(Int64.self),
            let endOffset = reader.read(Int64.self),
            let cleanedUpTo = hasHoles ? reader.read(Int64.self) : 0, let segments = Self.segments(&reader, hasHoles: hasHoles),
            let epochs = Self.epochs(&reader),
            let marks = Self.marks(&reader), let ownerCount = reader.read(UInt32.self), let owner = reader.readBytes(Int(ownerCount)),
            startOffset >= 0, startOffset <= endOffset, segments.last?.endOffset ?? endOffset <= endOffset
        else { return nil }
        applied = AppliedPosition(index: index, term: term)
        self.startOffset = startOffset
        self.endOffset = endOffset
        self.segments = segments
        self.epochs = epochs
        self.marks = marks
        ownerState = Array(owner)
        self.cleanedUpTo = cleanedUpTo
        self.hasHoles = hasHoles
    }

    /// Reads the number of entries that follow. Nil if the remaining bytes cannot hold that many.
    private static func count(_ reader: inout ByteReader, of bytes: Int) -> Int? {
        guard let count = reader.read(UInt32.self), Int(count) * bytes <= reader.left else { return nil }
        return Int(count)
    }

    private static func segments(_ reader: inout ByteReader, hasHoles: Bool) -> [SegmentEntry]? {
        guard let count = count(&reader, of: hasHoles ? 52 : 48) else { return nil }
        var segments: [SegmentEntry] = []
        segments.reserveCapacity(count)
        for _ in 0..<count {
            guard let base = reader.read(Int64.self), let generation = hasHoles ? reader.read(UInt32.self) : 0,
                let end = reader.read(Int64.self), let size = reader.read(Int64.self),
                let first = reader.read(Int64.self), let max = reader.read(Int64.self), let maxOffset = reader.read(Int64.self),
                base >= segments.last?.endOffset ?? 0, end > base, size > 0, size <= Int64(UInt32.max) + Int64(Int32.max)
            else { return nil }
            segments.append(
                SegmentEntry(
                    id: SegmentID(baseOffset: base, generation: generation), endOffset: end, size: size, firstTimestamp: first,
                    maxTimestamp: max, maxTimestampOffset: maxOffset))
        }
        return segments
    }

    private static func epochs(_ reader: inout ByteReader) -> EpochTable? {
        guard let count = count(&reader, of: 12) else { return nil }
        var entries: [EpochTable.Entry] = []
        for _ in 0..<count {
            guard let epoch = reader.read(Int32.self), let start = reader.read(Int64.self) else { return nil }
            entries.append(EpochTable.Entry(epoch: epoch, startOffset: start))
        }
        return EpochTable(entries)
    }

    private static func marks(_ reader: inout ByteReader) -> AppliedMarks? {
        guard let count = count(&reader, of: 24) else { return nil }
        var marks: [AppliedMarks.Mark] = []
        for _ in 0..<count {
            guard let end = reader.read(Int64.self), let index = reader.read(UInt64.self), let term = reader.read(UInt64.self)
            else { return nil }
            marks.append(AppliedMarks.Mark(endOffset: end, applied: AppliedPosition(index: index, term: term)))
        }
        return AppliedMarks(marks)
    }
}

extension Manifest.SegmentEntry {
    func encode(into buffer: inout ByteBuffer, hasHoles: Bool) {
        buffer.writeInteger(id.baseOffset)
        if hasHoles { buffer.writeInteger(id.generation) }
        buffer.writeMultipleIntegers(endOffset, size, firstTimestamp, maxTimestamp, maxTimestampOffset)
    }
}
