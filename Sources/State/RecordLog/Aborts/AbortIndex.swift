/// The offsets of one aborted transaction.
package struct AbortedSpan: Hashable, Sendable {
    package var producerID: Int64
    /// The offset of its first record, or of its first record in the segment where the span was found.
    package var firstOffset: Int64
    /// The offset of its abort marker.
    package var markerOffset: Int64

    package init(producerID: Int64, firstOffset: Int64, markerOffset: Int64) {
        self.producerID = producerID
        self.firstOffset = firstOffset
        self.markerOffset = markerOffset
    }
}

/// The aborted transactions that have records in one segment, and possibly others that span it. It can always be rebuilt from the log.
///
/// The file format, big-endian:
///
///     magic "MTXN" 4 | version 2 | the file's path: count 2, bytes | baseOffset 8 | endOffset 8 | completeBelow 8
///     count 4, each producerID 8, firstOffset 8, markerOffset 8 | CRC-32C of all preceding bytes 4
package struct AbortIndex: Hashable, Sendable {
    /// The segment's offsets when the index was built. The active segment may have grown since.
    let offsets: Range<Int64>
    /// Transactions whose markers are at or after this offset may be missing, because they were still open. `Int64.max` if none was.
    let completeBelow: Int64
    /// In the order of their markers.
    package let spans: [AbortedSpan]

    private static let magic: UInt32 = 0x4D54_584E
    private static let version: UInt16 = 1
    private static let spanBytes = 24
    static let fileBytesMax = 1 << 30

    package init(offsets: Range<Int64>, completeBelow: Int64, spans: [AbortedSpan]) {
        self.offsets = offsets
        self.completeBelow = completeBelow
        self.spans = spans
    }

    /// Whether it lists every aborted transaction that has records in `segment` and its marker below `limit`.
    func covers(_ segment: Range<Int64>, markersBelow limit: Int64) -> Bool {
        offsets.lowerBound == segment.lowerBound && offsets.upperBound >= min(segment.upperBound, limit) && completeBelow >= limit
    }

    /// - Parameter path: below the data directory. It keeps a file that was copied from another partition or segment from being used.
    package func encoded(for path: String) -> [UInt8] {
        var writer = LogByteWriter(capacity: 64 + spans.count * Self.spanBytes)
        writer.write(Self.magic)
        writer.write(Self.version)
        writer.write(UInt16(path.utf8.count))
        writer.write(path.utf8)
        for number in [offsets.lowerBound, offsets.upperBound, completeBelow] { writer.write(number) }
        writer.write(UInt32(spans.count))
        for span in spans {
            writer.write(span.producerID)
            writer.write(span.firstOffset)
            writer.write(span.markerOffset)
        }
        return writer.finishedWithChecksum()
    }

    /// Nil if the bytes are damaged, have another version, or were written for another path.
    package init?(decoding bytes: [UInt8], for path: String) {
        guard var reader = ByteReader(checksummed: bytes), reader.read(UInt32.self) == Self.magic, reader.read(UInt16.self) == Self.version,
            let length = reader.read(UInt16.self), reader.readBytes(Int(length))?.elementsEqual(path.utf8) == true,
            let base = reader.read(Int64.self), let end = reader.read(Int64.self), let complete = reader.read(Int64.self), base <= end,
            let count = reader.read(UInt32.self), Int(count) * Self.spanBytes == reader.left
        else { return nil }
        var spans: [AbortedSpan] = []
        spans.reserveCapacity(Int(count))
        while let producer = reader.read(Int64.self), let first = reader.read(Int64.self), let marker = reader.read(Int64.self) {
            guard first < marker else { return nil }
            spans.append(AbortedSpan(producerID: producer, firstOffset: first, markerOffset: marker))
        }
        self.init(offsets: base..<end, completeBelow: complete, spans: spans)
    }
}
