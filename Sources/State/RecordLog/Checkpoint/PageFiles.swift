import Environment
import NIOCore

/// The page files in a log's directory. A checkpoint takes this value to its worker thread, and returns it with the result.
///
/// A manifest with pages is a list of *items*, whose bytes together are the manifest:
///
///     kind 0, length 4, bytes | kind 1, id 12: the bytes of a page | kind 2, id 12: a *table*, which is a page with further items
///
/// Tables keep that list short, however many pages there are. All functions that take a disk block.
struct PageFiles: Sendable {
    private enum State {
        case durable
        /// It was durable, but may have been damaged since.
        case suspect
        /// It may exist, but may never have been synced.
        case leftover
    }

    private enum Kind: UInt8 { case bytes, page, table }

    private enum Item {
        case bytes(ByteBuffer)
        case file(Kind, CheckpointPage.ID)
    }

    /// What one manifest needs of the files.
    struct Use: Sendable {
        fileprivate var pages: Set<CheckpointPage.ID> = []
        fileprivate var unsynced: [CheckpointPage.ID] = []
    }

    private var states: [CheckpointPage.ID: State] = [:]

    /// A larger page is treated as corrupt.
    private static let pageBytesMax = 16 << 20
    private static let depthMax = 64

    init() {}

    /// No leftover is removed before the next checkpoint: after a power failure, an older manifest that uses it could reappear.
    /// - Parameter used: the pages of the manifest, which have been verified.
    init(among names: [String], used: Set<CheckpointPage.ID>) {
        for id in names.lazy.compactMap(SegmentFiles.id(ofPage:)) { states[id] = used.contains(id) ? .durable : .leftover }
    }

    var isEmpty: Bool { states.isEmpty }
    var names: [String] { states.keys.map(SegmentFiles.page).sorted() }

    /// The next manifest verifies each page that it reuses.
    mutating func suspectAll() { states = states.mapValues { $0 == .durable ? .suspect : $0 } }

    // MARK: - Writing

    /// Writes the pages that have no file yet. The manifest itself takes those that do not fit on the disk, so that it can still delete
    /// segments.
    /// - Parameter tableEntries: the average length of a table.
    /// - Returns: the encoded items.
    mutating func write(
        _ content: PagedBytes, tableEntries: Int, _ use: inout Use, in directory: String, on disk: any Disk
    ) throws(DiskError) -> ByteBuffer {
        var items: [Item] = []
        for (before, page) in content.parts {
            if before.readableBytes > 0 { items.append(.bytes(before)) }
            items.append(try store(page, &use, in: directory, on: disk) ? .file(.page, page.id) : .bytes(page.bytes))
        }
        items.append(.bytes(content.rest))
        for _ in 1..<Self.depthMax {
            var shorter: [Item] = []
            var run: [Item] = []
            for item in items {
                guard case .file(_, let id) = item else {
                    shorter += run + [item]
                    run = []
                    continue
                }
                run.append(item)
                // The ids decide where a table ends, so a page that is added or removed changes no other table.
                guard Int(id.checksum).isMultiple(of: max(2, tableEntries)) else { continue }
                let table = CheckpointPage(Self.encode(run))
                if run.count > 1, try store(table, &use, in: directory, on: disk) { run = [.file(.table, table.id)] }
                shorter += run
                run = []
            }
            guard shorter.count < items.count else { break }
            items = shorter
        }
        return Self.encode(items)
    }

    /// - Returns: false if the disk is full.
    private mutating func store(_ page: CheckpointPage, _ use: inout Use, in directory: String, on disk: any Disk) throws(DiskError) -> Bool
    {
        let state = states[page.id]
        if state != .durable, !use.pages.contains(page.id) {
            let path = Self.path(page.id, in: directory)
            let bytes = Array(page.bytes.readableBytesView)
            do throws(DiskError) {
                if state == nil {
                    states[page.id] = .leftover
                    try disk.writeWhole(bytes, to: path, syncs: false).writeOut(from: 0, count: bytes.count)
                    use.unsynced.append(page.id)
                } else {
                    // The current manifest may use the file, so it must not be written in place.
                    let isIntact = state == .suspect ? try Self.has(bytes, at: path, on: disk) : false
                    if !isIntact { try disk.replace(path, with: bytes) }
                    states[page.id] = .durable
                }
            } catch {
                guard error.kind == .noSpace else { throw error }
                return false
            }
        }
        use.pages.insert(page.id)
        return true
    }

    /// A file that cannot be read does not have the bytes.
    private static func has(_ bytes: [UInt8], at path: String, on disk: any Disk) throws(DiskError) -> Bool {
        do throws(DiskError) {
            return try disk.contents(path, max: bytes.count) == bytes
        } catch {
            if error.isShortage { throw error }
            return false
        }
    }

    private static func encode(_ items: [Item]) -> ByteBuffer {
        var buffer = ByteBuffer()
        for item in items {
            switch item {
            case .bytes(let bytes):
                buffer.writeMultipleIntegers(Kind.bytes.rawValue, UInt32(bytes.readableBytes))
                buffer.writeImmutableBuffer(bytes)
            case .file(let kind, let id): buffer.writeMultipleIntegers(kind.rawValue, id.hash, id.checksum)
            }
        }
        return buffer
    }

    /// Makes the new pages durable. Call it before the manifest gets its name.
    mutating func sync(_ use: Use, in directory: String, on disk: any Disk) throws(DiskError) {
        guard !use.unsynced.isEmpty else { return }
        for id in use.unsynced { try disk.open(Self.path(id, in: directory), .readWrite).sync() }
        try disk.syncDirectory(directory)
        for id in use.unsynced { states[id] = .durable }
    }

    /// Call it when the manifest is durable.
    mutating func removeAll(outside use: Use, in directory: String, on disk: any Disk) throws(DiskError) {
        let unused = states.keys.filter { !use.pages.contains($0) }.sorted { ($0.hash, $0.checksum) < ($1.hash, $1.checksum) }
        for id in unused {
            states[id] = .leftover
            try disk.removeIfThere(Self.path(id, in: directory))
            states[id] = nil
        }
    }

    private static func path(_ id: CheckpointPage.ID, in directory: String) -> String { "\(directory)/\(SegmentFiles.page(id))" }

    // MARK: - Reading

    /// Joins the bytes of a manifest's items.
    struct Reader {
        let disk: any Disk
        let directory: String
        let bytesMax: Int
        var content: [UInt8] = []
        var used: Set<CheckpointPage.ID> = []

        /// - Parameter file: where the items are from.
        mutating func read(_ items: ByteBuffer, of file: String, depth: Int = 0) throws(RecordLogError) {
            var items = items
            let invalid = RecordLogError.manifestCorrupt(file: file, reason: "its list of pages is invalid")
            while let code = items.readInteger(as: UInt8.self) {
                guard let kind = Kind(rawValue: code), depth < depthMax, content.count <= bytesMax else { throw invalid }
                if kind == .bytes {
                    guard let bytes = items.readLengthPrefixedSlice(as: UInt32.self), depth == 0 else { throw invalid }
                    content += bytes.readableBytesView
                    continue
                }
                guard let (hash, checksum) = items.readMultipleIntegers(as: (UInt64, UInt32).self) else { throw invalid }
                let id = CheckpointPage.ID(hash: hash, checksum: checksum)
                let bytes = try load(id)
                used.insert(id)
                if kind == .table {
                    try read(bytes, of: path(id, in: directory), depth: depth + 1)
                } else {
                    content += bytes.readableBytesView
                }
            }
        }

        private func load(_ id: CheckpointPage.ID) throws(RecordLogError) -> ByteBuffer {
            let path = path(id, in: directory)
            let bytes: [UInt8]
            do throws(DiskError) {
                bytes = try disk.contents(path, max: pageBytesMax) ?? []
            } catch {
                throw error.kind == .notFound ? .manifestCorrupt(file: path, reason: "this page of the manifest is missing") : .disk(error)
            }
            let page = CheckpointPage(ByteBuffer(bytes: bytes))
            guard !bytes.isEmpty, page.id == id else { throw .manifestCorrupt(file: path, reason: "its checksum does not match") }
            return page.bytes
        }
    }
}
