import Algorithms
package import NIOCore
package import RecordLog
import Synchronization

/// A partition's archived objects, sorted by offset. The older ones are packed into pages, and a checkpoint writes each page only once.
///
/// An operation unpacks only the pages that it needs, and a copy is cheap. Iterate over a whole list only on a worker thread. Replicas may
/// divide the same list into different pages, so nothing but the cost may depend on them.
package struct ObjectList: Sendable {
    private var pages: [ObjectPage] = []
    /// The objects after the last page. It is empty only if the list is.
    private var recent: [ArchivedSegment] = []
    /// Shared with copies of the list; nil until it has a page.
    private var lastUnpacked: UnpackedPage?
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

    private func objects(inPage number: Int) -> [ArchivedSegment] {
        guard number < pages.count else { return recent }
        return lastUnpacked?.objects(of: pages[number]) ?? pages[number].objects
    }

    /// The object that contains an offset, or else the first one after it.
    package func object(holding offset: Int64) -> ArchivedSegment? {
        let objects = objects(inPage: pageNumber(for: offset))
        return objects[objects.partitioningIndex { $0.endOffset > offset }...].first
    }

    /// The objects that end after an offset.
    package func objects(from offset: Int64) -> Iterator { Iterator(self, from: offset) }

    /// The pages that end at or below an offset.
    package func pages(upTo offset: Int64) -> ArraySlice<ObjectPage> { pages[..<pageNumber(for: offset)] }

    /// The first object that ends after an offset and matches.
    /// - Parameter mayMatch: false if no object of a page matches.
    package func first(
        from offset: Int64, inPagesWhere mayMatch: (ObjectPage) -> Bool, where matches: (ArchivedSegment) -> Bool
    ) -> ArchivedSegment? {
        for page in pages[pageNumber(for: offset)...] where mayMatch(page) {
            if let found = page.objects.first(where: { $0.endOffset > offset && matches($0) }) { return found }
        }
        return recent.first { $0.endOffset > offset && matches($0) }
    }

    /// Goes through the objects that begin below an offset, by largest timestamp, descending, and then by offset.
    /// - Parameter previous: the last result; nil to begin.
    package func newest(below offset: Int64, after previous: ArchivedSegment?) -> ArchivedSegment? {
        func precedes(_ a: ArchivedSegment, _ b: ArchivedSegment) -> Bool { (b.maxTimestamp, a.baseOffset) < (a.maxTimestamp, b.baseOffset) }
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
            consider(pages[number].objects)
        }
        return best
    }

    /// The size of the objects that end at or below an offset.
    package func size(upTo offset: Int64) -> Int64 {
        let number = pageNumber(for: offset)
        let part = objects(inPage: number).reduce(0) { $0 &+ ($1.endOffset <= offset ? $1.size : 0) }
        // Add up the shorter side.
        if number < pages.count / 2 { return pages[..<number].reduce(part) { $0 &+ $1.size } }
        return pages[number...].reduce(recent.reduce(size &+ part) { $0 &- $1.size }) { $0 &- $1.size }
    }

    // MARK: - Changing

    /// - Parameter pageObjects: how many objects fill a page.
    package mutating func append(_ object: ArchivedSegment, pageObjects: Int) {
        recent.append(object)
        count += 1
        size &+= object.size
        let full = Swift.max(1, pageObjects)
        while recent.count > full {
            pages.append(ObjectPage(recent[..<full]))
            recent = Array(recent[full...])
            if lastUnpacked == nil { lastUnpacked = UnpackedPage() }
        }
    }

    /// Removes the objects that end at or below an offset.
    package mutating func remove(upTo offset: Int64) {
        let number = pageNumber(for: offset)
        let objects = objects(inPage: number)
        let kept = objects[objects.partitioningIndex { $0.endOffset > offset }...]
        if kept.count < objects.count { replace(pages: number...number, with: kept) }
        for page in pages[..<number] {
            count -= page.count
            size &-= page.size
        }
        if number > 0 { pages.removeFirst(number) }
    }

    /// Puts an object in the place of those that overlap it. There must be at least one.
    package mutating func replace(by object: ArchivedSegment) {
        let numbers = pageNumber(for: object.baseOffset)...pageNumber(for: object.endOffset - 1)
        let before = objects(inPage: numbers.lowerBound).filter { $0.endOffset <= object.baseOffset }
        let after = objects(inPage: numbers.upperBound).filter { $0.baseOffset >= object.endOffset }
        guard numbers.count > 1, !before.isEmpty else { return replace(pages: numbers, with: (before + [object] + after)[...]) }
        // Joining the two ends could make a page grow with every merge.
        replace(pages: numbers.lowerBound + 1...numbers.upperBound, with: ([object] + after)[...])
        replace(pages: numbers.lowerBound...numbers.lowerBound, with: before[...])
    }

    /// - Parameter objects: they become one page. They may be empty only in place of ``recent``.
    private mutating func replace(pages numbers: ClosedRange<Int>, with objects: ArraySlice<ArchivedSegment>) {
        let old = numbers.lowerBound..<Swift.min(numbers.upperBound + 1, pages.count)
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
    package func encode(into bytes: inout PagedBytes) {
        bytes.rest.writeInteger(UInt32(pages.count))
        for page in pages { bytes.append(page.stored) }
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
        if hasPages { lastUnpacked = UnpackedPage() }
        count = pages.reduce(recent.count) { $0 + $1.count }
        size = pages.reduce(recent.reduce(0) { $0 &+ $1.size }) { $0 &+ $1.size }
    }
}

extension ObjectList: Sequence, Hashable {
    /// Unpacks each page when it gets there.
    package struct Iterator: IteratorProtocol, Sequence, Sendable {
        private let list: ObjectList
        private var number: Int
        private var objects: ArraySlice<ArchivedSegment>

        fileprivate init(_ list: ObjectList, from offset: Int64) {
            self.list = list
            number = list.pageNumber(for: offset)
            let page = list.objects(inPage: number)
            objects = page[page.partitioningIndex { $0.endOffset > offset }...]
        }

        package mutating func next() -> ArchivedSegment? {
            if objects.isEmpty, number < list.pages.count {
                number += 1
                objects = (number < list.pages.count ? list.pages[number].objects : list.recent)[...]
            }
            return objects.popFirst()
        }
    }

    package func makeIterator() -> Iterator { objects(from: .min) }

    package static func == (left: Self, right: Self) -> Bool { left.count == right.count && left.elementsEqual(right) }

    package func hash(into hasher: inout Hasher) { hasher.combine(last) }
}

/// The page of the last lookup. The next one is usually near it.
private final class UnpackedPage: Sendable {
    private let last = Mutex<(packed: ByteBuffer, objects: [ArchivedSegment])?>(nil)

    func objects(of page: ObjectPage) -> [ArchivedSegment] {
        if let known = last.withLock({ $0 }), known.packed == page.stored.bytes { return known.objects }
        let objects = page.objects
        last.withLock { $0 = (page.stored.bytes, objects) }
        return objects
    }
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
