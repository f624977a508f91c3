import Algorithms
package import NIOCore

/// A sequence of bytes, of which some are in pages. Building it neither copies nor reads a page.
package struct CheckpointBytes: Sendable {
    struct Part: Sendable {
        /// The bytes between the previous page and this one.
        var before: ByteBuffer
        let page: CheckpointPage
        /// The offsets that the page describes; nil if it must be in memory.
        var evictable: Range<Int64>?
    }

    private(set) var parts: [Part] = []
    /// The bytes after the last page. Write to it in order to append.
    package var rest: ByteBuffer

    package init(_ bytes: ByteBuffer = ByteBuffer()) { rest = bytes }

    package var count: Int { parts.reduce(rest.readableBytes) { $0 + $1.before.readableBytes + $1.page.byteCount } }

    /// - Parameter evictable: the offsets that the page describes, if the log may evict it. It loads all other pages.
    package mutating func append(_ page: CheckpointPage, evictable: Range<Int64>? = nil) {
        parts.append(Part(before: rest, page: page, evictable: evictable))
        rest = ByteBuffer()
    }

    package mutating func append(contentsOf other: CheckpointBytes) {
        for part in other.parts {
            if part.before.readableBytes > 0 { rest.writeImmutableBuffer(part.before) }
            append(part.page, evictable: part.evictable)
        }
        rest.writeImmutableBuffer(other.rest)
    }

    /// Keeps the pages in memory that describe one of these offsets.
    package mutating func keepInMemory(_ offsets: some Sequence<Int64>) {
        guard !parts.isEmpty else { return }
        let sorted = offsets.sorted()
        for number in parts.indices {
            guard let range = parts[number].evictable else { continue }
            let next = sorted[sorted.partitioningIndex { $0 >= range.lowerBound }...].first
            if let next, range.contains(next) { parts[number].evictable = nil }
        }
    }

    /// All pages must be in memory.
    package var joined: ByteBuffer {
        guard !parts.isEmpty else { return rest }
        var all = ByteBuffer()
        all.reserveCapacity(count)
        for part in parts {
            all.writeImmutableBuffer(part.before)
            all.writeImmutableBuffer(part.page.loadedBytes)
        }
        all.writeImmutableBuffer(rest)
        return all
    }
}
