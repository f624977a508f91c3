import Environment
import NIOCore

/// The page files in a log's directory. A checkpoint takes this value to its worker thread, and returns it with the result.
///
/// A manifest with pages is a list of *items*, whose bytes together are the manifest:
///
///     kind 0, length 4, bytes | kind 1, id 12: the bytes of a page | kind 2, id 12: a *table*, which is a page with further items
///
/// Tables keep that list short, however many pages there are. Writing and reading block.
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

    private struct Evicted: Sendable {
        weak var page: CheckpointPage?
    }

    /// What one manifest needs of the files.
    struct Use: Sendable {
        fileprivate var pages: Set<CheckpointPage.ID> = []
        fileprivate var unsynced: [CheckpointPage.ID] = []
        /// The pages that are in memory, and need not be once the manifest is durable.
        fileprivate(set) var evictable: [CheckpointPage] = []
    }

    private var states: [CheckpointPage.ID: State] = [:]
    /// The pages that depend on each file. A job on a worker thread may still use one that has left the manifest.
    private var evicted: [CheckpointPage.ID: [Evicted]] = [:]

    private static let depthMax = 64

    init() {}

    /// No leftover is removed before the next checkpoint: after a power failure, an older manifest that uses it could reappear.
    /// - Parameter used: the pages of the manifest, and whether the first file of each is intact.
    init(among names: [String], used: [CheckpointPage.ID: Bool]) {
        let listed = Set(names)
        for id in names.lazy.compactMap(SegmentFiles.id(ofPage:)) {
            states[id] = used[id].map { $0 && listed.isSuperset(of: SegmentFiles.pages(id)) ? .durable : .suspect } ?? .leftover
        }
    }

    var isEmpty: Bool { states.isEmpty }
    var names: [String] { states.keys.flatMap(SegmentFiles.pages).sorted() }

    /// The next manifest verifies each page that it reuses.
    mutating func suspectAll() { states = states.mapValues { $0 == .durable ? .suspect : $0 } }

    /// Does nothing unless both files of the page are durable.
    mutating func evict(_ page: CheckpointPage, to directory: PageDirectory) {
        guard states[page.id] == .durable else { return }
        evicted[page.id] = evicted[page.id, default: []].filter { $0.page != nil && $0.page !== page } + [Evicted(page: page)]
        page.evict(to: directory)
    }

    // MARK: - Writing

    /// Writes the pages that have no files yet. The manifest itself takes those that do not fit on the disk, so that it can still delete
    /// segments.
    /// - Parameter tableEntries: the average length of a table.
    /// - Returns: the encoded items.
    mutating func write(_ content: CheckpointBytes, tableEntries: Int, _ use: inout Use, in directory: PageDirectory) throws(DiskError)
        -> ByteBuffer
    {
        var items: [Item] = []
        for part in content.parts {
            let page = part.page
            if part.before.readableBytes > 0 { items.append(.bytes(part.before)) }
            let isStored = try store(page, &use, in: directory)
            if part.evictable == nil || !isStored {
                do throws(UnreadablePage) { try page.load() } catch { throw error.diskError(in: directory.path) }
            } else if page.isInMemory {
                use.evictable.append(page)
            }
            items.append(isStored ? .file(.page, page.id) : .bytes(page.loadedBytes))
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
                if run.count > 1, try store(table, &use, in: directory) { run = [.file(.table, table.id)] }
                shorter += run
                run = []
            }
            guard shorter.count < items.count else { break }
            items = shorter
        }
        return Self.encode(items)
    }

    /// - Returns: false if the disk is full.
    private mutating func store(_ page: CheckpointPage, _ use: inout Use, in directory: PageDirectory) throws(DiskError) -> Bool {
        let state = states[page.id]
        if state != .durable, !use.pages.contains(page.id) {
            let bytes: [UInt8]
            do throws(UnreadablePage) { bytes = Array(try page.read().readableBytesView) } catch {
                throw error.diskError(in: directory.path)
            }
            states[page.id] = state ?? .leftover
            do throws(DiskError) {
                for path in directory.paths(of: page.id) { try Self.write(bytes, to: path, over: state, on: directory.disk) }
            } catch {
                guard error.kind == .noSpace else { throw error }
                return false
            }
            if state == nil { use.unsynced.append(page.id) } else { states[page.id] = .durable }
        }
        use.pages.insert(page.id)
        return true
    }

    /// Syncs the file unless it is new.
    private static func write(_ bytes: [UInt8], to path: String, over state: State?, on disk: any Disk) throws(DiskError) {
        guard let state else { return try disk.writeWhole(bytes, to: path, syncs: false).writeOut(from: 0, count: bytes.count) }
        do throws(DiskError) {
            if state == .suspect, try disk.contents(path, max: bytes.count) == bytes { return }
        } catch {
            // A file that cannot be read is replaced too.
            if error.isShortage { throw error }
        }
        // The current manifest may use the file, so it must not be written in place.
        try disk.replace(path, with: bytes)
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
    mutating func sync(_ use: Use, in directory: PageDirectory) throws(DiskError) {
        guard !use.unsynced.isEmpty else { return }
        for path in use.unsynced.flatMap(directory.paths(of:)) { try directory.disk.open(path, .readWrite).sync() }
        try directory.disk.syncDirectory(directory.path)
        for id in use.unsynced { states[id] = .durable }
    }

    /// Call it when the manifest is durable.
    mutating func removeAll(outside use: Use, in directory: PageDirectory) throws(DiskError) {
        let unused = states.keys.filter { !use.pages.contains($0) }.sorted { ($0.hash, $0.checksum) < ($1.hash, $1.checksum) }
        for id in unused {
            do throws(UnreadablePage) {
                for holder in evicted[id] ?? [] { try holder.page?.load() }
            } catch {
                // Whatever still reads a lost page gets this error itself.
                if error.isShortage { throw error.diskError(in: directory.path) }
            }
            evicted[id] = nil
            states[id] = .leftover
            // A replacement that has failed leaves its temporary file.
            for path in directory.paths(of: id).flatMap({ [$0, $0 + ".tmp"] }) { try directory.disk.removeIfThere(path) }
            states[id] = nil
        }
    }

    // MARK: - Reading

    /// Joins the bytes of a manifest's items.
    struct Reader {
        let directory: PageDirectory
        let bytesMax: Int
        /// Both files of each page must be intact.
        let needsCopies: Bool
        var content: [UInt8] = []
        /// Whether the first file of each page is intact.
        var used: [CheckpointPage.ID: Bool] = [:]

        /// - Parameter file: the manifest.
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
                let (bytes, isFromCopy) = try directory.read(id)
                if needsCopies { _ = try directory.read(id, at: directory.paths(of: id)[isFromCopy ? 0 : 1]) }
                used[id] = !isFromCopy
                if kind == .table { try read(bytes, of: file, depth: depth + 1) } else { content += bytes.readableBytesView }
            }
        }
    }
}
