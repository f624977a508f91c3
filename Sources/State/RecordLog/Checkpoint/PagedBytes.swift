import CChecksums
package import NIOCore

/// A part of a checkpoint that rarely changes. It gets a file of its own, which is written once and named after its content.
package struct CheckpointPage: Sendable {
    /// Two independent hashes of the bytes. Pages with the same id are taken to be equal, so 32 bits would not do.
    struct ID: Hashable, Sendable {
        var hash: UInt64
        var checksum: UInt32
    }

    /// Not empty.
    package let bytes: ByteBuffer
    let id: ID

    /// Copies the bytes, so that the page keeps no larger buffer in memory.
    package init(_ bytes: ByteBuffer) {
        self.bytes = ByteBuffer(bytes: bytes.readableBytesView)
        id = bytes.withUnsafeReadableBytes { raw in
            // FNV-1a.
            var hash: UInt64 = 0xcbf2_9ce4_8422_2325
            for byte in raw { hash = (hash ^ UInt64(byte)) &* 0x100_0000_01b3 }
            return ID(hash: hash, checksum: martlet_crc32c(0, raw.baseAddress, raw.count))
        }
    }
}

/// A sequence of bytes, of which some are in pages. Building it copies no page.
package struct PagedBytes: Sendable {
    /// Each page with the bytes between it and the previous one.
    private(set) var parts: [(before: ByteBuffer, page: CheckpointPage)] = []
    /// The bytes after the last page. Write to it in order to append.
    package var rest: ByteBuffer

    package init(_ bytes: ByteBuffer = ByteBuffer()) { rest = bytes }

    package var count: Int { parts.reduce(rest.readableBytes) { $0 + $1.before.readableBytes + $1.page.bytes.readableBytes } }

    package mutating func append(_ page: CheckpointPage) {
        parts.append((rest, page))
        rest = ByteBuffer()
    }

    package mutating func append(contentsOf other: PagedBytes) {
        for (before, page) in other.parts {
            if before.readableBytes > 0 { rest.writeImmutableBuffer(before) }
            append(page)
        }
        rest.writeImmutableBuffer(other.rest)
    }

    package var joined: ByteBuffer {
        guard !parts.isEmpty else { return rest }
        var all = ByteBuffer()
        all.reserveCapacity(count)
        for (before, page) in parts {
            all.writeImmutableBuffer(before)
            all.writeImmutableBuffer(page.bytes)
        }
        all.writeImmutableBuffer(rest)
        return all
    }
}
