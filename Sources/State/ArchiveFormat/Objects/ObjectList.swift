import Algorithms
package import NIOCore
package import RecordLog
import Synchronization

/// A partition's archived objects, sorted by offset. The older ones are packed into pages. A checkpoint writes each page only once, and
/// most pages then leave the memory, except for their summaries.
///
/// A lookup reads only the pages that it needs, and throws `UnreadablePage` if it cannot. A copy is cheap. Read a whole list only on a
/// worker thread. Replicas may divide the same list into different pages, so nothing but the cost may depend on them.
package struct ObjectList: Sendable {
    private var pages: [ObjectPage] = []
    /// The objects after the last page. It is empty only if the list is.
    private var recent: [ArchivedSegment] = []
    /// Shared with copies of the list; nil until it has a page.
    private var lastUnpacked: UnpackedPages?
    package private(set) var count = 0
    /// The total size of the objects' batches.
    package private(set) var size: Int64 = 0

    package init() {}

    package init(_ objects: some Sequence<ArchivedSegment>, pageObjects: Int) {
        for object in objects { append(object, pageObjects: pageObjects) }
    }

    package var isEmpty: Bool { recent.isEmpty }
    package var last: ArchivedSegment? { recent.last }
    package var baseOffset: Int64? { pages.first?.baseOffset ?? recent.first?.baseOffset }
    package var hasPages: Bool { !pages.isEmpty }

    // MARK: - Finding

    /// The number of the first page that ends after an offset. ``recent`` counts as the last page.
    private func pageNumber(for offset: Int64) -> Int { pages.partitioningIndex { $0.endOffset > offset } }

    private func objects(inPage number: Int) throws -> [ArchivedSegment] {
        guard number < pages.count else { return recent }
        if let known = lastUnpacked?[pages[number]] { return known }
        let objects = try pages[number].objects()
        lastUnpacked?.remember(objects, of: pages[number])
        return objects
    }

    /// The page must be in memory.
    private func loadedObjects(inPage number: Int) -> [ArchivedSegment] {
        guard number < pages.count else { return recent }
        if let known = lastUnpacked?[pages[number]] { return known }
        let objects = pages[number].objects(in: pages[number].stored.loadedBytes)
        lastUnpacked?.remember(objects, of: pages[number])
        return objects
    }

    package func page(holding offset: Int64) -> ObjectPage? { pages[pageNumber(for: offset)...].first }

    /// Interpolates between the largest timestamps of an offset's page and of the one before. It reads no file.
    package func estimatedTime(at offset: Int64) -> Int64? {
        guard let page = page(holding: offset) else { return nil }
        guard let before = pages(upTo: offset).last?.maxTimestamp, before >= 0, before < page.maxTimestamp else { return page.maxTimestamp }
        let part = Double(max(0, offset - page.baseOffset)) / Double(page.endOffset - page.baseOffset)
        return Int64(exactly: (Double(page.maxTimestamp - before) * part).rounded(.down)).map {
            before + min($0, page.maxTimestamp - before)
        }
    }

    /// Whether ``object(holding:)`` would read a file.
    package func needsRead(for offset: Int64) -> Bool {
        page(holding: offset).map { !$0.stored.isInMemory && lastUnpacked?[$0] == nil } ?? false
    }

    /// The object that contains an offset, or else the first one after it.
    package func object(holding offset: Int64) throws -> ArchivedSegment? {
        try objects(inPage: pageNumber(for: offset)).after(offset).first
    }

    /// Like ``object(holding:)``, after ``load(_:)``.
    package func loadedObject(holding offset: Int64) -> ArchivedSegment? {
        loadedObjects(inPage: pageNumber(for: offset)).after(offset).first
    }

    /// The objects that end after an offset, and at or below `end`.
    package func objects(from offset: Int64 = .min, upTo end: Int64 = .max, countMax: Int = .max) throws -> [ArchivedSegment] {
        var found: [ArchivedSegment] = []
        for number in pageNumber(for: offset)...pages.count {
            guard found.count < countMax, number == pages.count || pages[number].baseOffset < end else { break }
            found += try objects(inPage: number).after(offset).prefix { $0.endOffset <= end }.prefix(countMax - found.count)
        }
        return found
    }

    /// The objects that lie entirely within a range of offsets, after ``load(_:)``.
    package func loadedObjects(within offsets: Range<Int64>) -> [ArchivedSegment] {
        (pageNumber(for: offsets.lowerBound)...pageNumber(for: offsets.upperBound - 1)).flatMap(loadedObjects(inPage:))
            .filter { $0.baseOffset >= offsets.lowerBound && $0.endOffset <= offsets.upperBound }
    }

    /// All pages must be in memory.
    package var allLoaded: [ArchivedSegment] { pages.flatMap { $0.objects(in: $0.stored.loadedBytes) } + recent }

    /// The pages that end at or below an offset.
    package func pages(upTo offset: Int64) -> ArraySlice<ObjectPage> { pages[..<pageNumber(for: offset)] }

    /// The first object that ends after an offset and matches.
    /// - Parameter mayMatch: false if no object of a page matches.
    package func first(
        from offset: Int64, inPagesWhere mayMatch: (ObjectPage) -> Bool, where matches: (ArchivedSegment) -> Bool
    ) throws -> ArchivedSegment? {
        for number in pageNumber(for: offset)...pages.count where number == pages.count || mayMatch(pages[number]) {
            if let found = try objects(inPage: number).after(offset).first(where: matches) { return found }
        }
        return nil
    }

    /// Goes through the objects that begin below an offset, by largest timestamp, descending, and then by offset.
    /// - Parameter previous: the last result; nil to begin.
    package func newest(below offset: Int64, after previous: ArchivedSegment?) throws -> ArchivedSegment? {
        func precedes(_ a: ArchivedSegment, _ b: ArchivedSegment) -> Bool {
            (b.maxTimestamp, a.baseOffset) < (a.maxTimestamp, b.baseOffset)
        }
        var best: ArchivedSegment?
        func consider(_ objects: [ArchivedSegment]) {
            for object in objects where object.baseOffset < offset && previous.map({ precedes($0, object) }) ?? true {
                if best.map({ precedes(object, $0) }) ?? true { best = object }
            }
        }
        consider(recent)
        let below = pages.indices.prefix { pages[$0].baseOffset < offset }
        for number in below.sorted(by: { (pages[$1].maxTimestamp, $0) < (pages[$0].maxTimestamp, $1) }) {
            if let best, (pages[number].maxTimestamp, best.baseOffset) < (best.maxTimestamp, pages[number].baseOffset) { break }
            consider(try objects(inPage: number))
        }
        return best
    }

    /// The size of the objects that end at or below an offset.
    package func size(upTo offset: Int64) throws -> Int64 {
        let number = pageNumber(for: offset)
        let part = try objects(inPage: number).reduce(0) { $0 &+ ($1.endOffset <= offset ? $1.size : 0) }
        // Add up the shorter side.
        if number < pages.count / 2 { return pages[..<number].reduce(part) { $0 &+ $1.size } }
        return pages[number...].reduce(recent.reduce(size &+ part) { $0 &- $1.size }) { $0 &- $1.size }
    }

    // MARK: - Loading

    /// Loads the pages for these offsets. They stay in memory until a checkpoint ends.
    package func load(_ offsets: ClosedRange<Int64>) throws {
        let first = pageNumber(for: offsets.lowerBound)
        for page in pages[first...].prefix(pageNumber(for: offsets.upperBound) - first + 1) { try page.stored.load() }
    }

    /// Rebuilds the pages whose files are lost. Blocks.
    /// - Parameter source: returns objects that may include theirs. It is called only if a page is lost.
    /// - Returns: how many pages it has rebuilt.
    package func restoreLostPages(from source: () throws -> [ArchivedSegment]) throws -> Int {
        let lost = try pages.filter { page in
            do throws(UnreadablePage) {
                _ = try page.stored.read()
                return false
            } catch {
                if error.isShortage { throw error }
                return true
            }
        }
        guard !lost.isEmpty else { return 0 }
        let objects = try source()
        return lost.count { $0.stored.restore(ObjectPage.pack(objects.after($0.baseOffset).prefix($0.count))) }
    }

    /// A copy whose pages are all in memory, and stay there. Blocks.
    package func inMemory() throws -> ObjectList {
        var copy = self
        for number in pages.indices { copy.pages[number].stored = CheckpointPage(try pages[number].stored.read()) }
        return copy
    }

    // MARK: - Changing

    /// - Parameter pageObjects: how many objects fill a page.
    package mutating func append(_ object: ArchivedSegment, pageObjects: Int) {
        recent.append(object)
        count += 1
        size &+= object.size
        let full = max(1, pageObjects)
        while recent.count > full {
            pages.append(ObjectPage(recent[..<full]))
            recent = Array(recent[full...])
            if lastUnpacked == nil { lastUnpacked = UnpackedPages() }
        }
    }

    /// Removes the objects that end at or below an offset, which must be loaded.
    package mutating func remove(upTo offset: Int64) {
        let number = pageNumber(for: offset)
        let objects = loadedObjects(inPage: number)
        let kept = objects.after(offset)
        if kept.count < objects.count { replace(pages: number...number, with: kept) }
        for page in pages[..<number] {
            count -= page.count
            size &-= page.size
        }
        if number > 0 { pages.removeFirst(number) }
    }

    /// Puts an object in the place of those that overlap it. There must be at least one, and their offsets must be loaded.
    package mutating func replace(by object: ArchivedSegment) {
        let numbers = pageNumber(for: object.baseOffset)...pageNumber(for: object.endOffset - 1)
        let before = loadedObjects(inPage: numbers.lowerBound).filter { $0.endOffset <= object.baseOffset }
        let after = loadedObjects(inPage: numbers.upperBound).filter { $0.baseOffset >= object.endOffset }
        guard numbers.count > 1, !before.isEmpty else { return replace(pages: numbers, with: (before + [object] + after)[...]) }
        // Joining the two ends could make a page grow with every merge.
        replace(pages: numbers.lowerBound + 1...numbers.upperBound, with: ([object] + after)[...])
        replace(pages: numbers.lowerBound...numbers.lowerBound, with: before[...])
    }

    /// - Parameter objects: they become one page. They may be empty only in place of ``recent``.
    private mutating func replace(pages numbers: ClosedRange<Int>, with objects: ArraySlice<ArchivedSegment>) {
        let old = numbers.lowerBound..<min(numbers.upperBound + 1, pages.count)
        count = pages[old].reduce(count + objects.count) { $0 - $1.count }
        size = pages[old].reduce(objects.reduce(size) { $0 &+ $1.size }) { $0 &- $1.size }
        guard numbers.upperBound == pages.count else { return pages.replaceSubrange(old, with: [ObjectPage(objects)]) }
        count -= recent.count
        size = recent.reduce(size) { $0 &- $1.size }
        pages.removeSubrange(old)
        recent = Array(objects)
    }

    // MARK: - Encoding

    /// Writes the count of pages (4 bytes), the pages, and then the recent objects in the format of a page.
    package func encode(into bytes: inout CheckpointBytes) {
        bytes.rest.writeInteger(UInt32(pages.count))
        // Retention and merging work at the two ends.
        let middle = pages.indices.dropFirst(2).dropLast(2)
        for (number, page) in pages.enumerated() {
            bytes.append(page.stored, evictable: middle.contains(number) ? page.baseOffset..<max(page.baseOffset, page.endOffset) : nil)
        }
        bytes.rest.writeImmutableBuffer(ObjectPage.pack(recent[...]))
    }

    /// nil if the bytes are invalid.
    package init?(reading buffer: inout ByteBuffer) {
        guard let pageCount = buffer.readInteger(as: UInt32.self) else { return nil }
        for _ in 0..<pageCount {
            guard let page = ObjectPage.readPacked(&buffer).flatMap(ObjectPage.init(packed:)) else { return nil }
            pages.append(page)
        }
        guard let objects = ObjectPage.readPacked(&buffer).flatMap(ObjectPage.unpack), !objects.isEmpty || pages.isEmpty else { return nil }
        recent = objects
        if hasPages { lastUnpacked = UnpackedPages() }
        count = pages.reduce(recent.count) { $0 + $1.count }
        size = pages.reduce(recent.reduce(0) { $0 &+ $1.size }) { $0 &+ $1.size }
    }
}

/// Lists of the same length can be compared only if their pages are in memory.
extension ObjectList: Hashable {
    package static func == (left: Self, right: Self) -> Bool { left.count == right.count && left.allLoaded == right.allLoaded }

    package func hash(into hasher: inout Hasher) { hasher.combine(last) }
}

extension [ArchivedSegment] {
    /// The objects that end after an offset.
    fileprivate func after(_ offset: Int64) -> ArraySlice<ArchivedSegment> { self[partitioningIndex { $0.endOffset > offset }...] }
}

/// The pages of the last two lookups. The next one is usually near them.
private final class UnpackedPages: Sendable {
    private let last = Mutex<[(page: CheckpointPage, objects: [ArchivedSegment])]>([])

    subscript(page: ObjectPage) -> [ArchivedSegment]? { last.withLock { $0.first { $0.page === page.stored }?.objects } }

    func remember(_ objects: [ArchivedSegment], of page: ObjectPage) { last.withLock { $0 = $0.suffix(1) + [(page.stored, objects)] } }
}

/// Counts the objects that are unpacked, so that a test can measure the work of a turn without a clock.
package final class ObjectListSteps: Sendable {
    @TaskLocal package static var current: ObjectListSteps?
    private let steps = Atomic<Int>(0)

    package init() {}

    func add(_ count: Int) { steps.add(count, ordering: .relaxed) }

    /// The steps since the last call.
    package func take() -> Int { steps.exchange(0, ordering: .relaxed) }
}
