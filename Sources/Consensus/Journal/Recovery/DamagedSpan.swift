import Environment

/// Damaged flushes that an intact one follows in the same segment. Empty flushes can take their place, so that the later ones stay.
struct DamagedSpan {
    let segment: UInt64
    let bytes: Range<Int64>
    let sequences: Range<UInt64>
    /// The header of the flush after the span.
    let next: FlushHeader

    /// - Parameter first: the number of the first damaged flush; nil at the beginning of the oldest segment.
    /// - Returns: nil if the bytes cannot have held that many flushes.
    init?(segment: UInt64, bytes: Range<Int64>, first: UInt64?, before next: FlushHeader) {
        let first = first ?? next.sequence - 1
        guard first > 0, first < next.sequence, next.sequence - first <= UInt64(bytes.count / FlushHeader.bytes) else { return nil }
        self.segment = segment
        self.bytes = bytes
        sequences = first..<next.sequence
        self.next = next
    }

    /// Writes the empty flushes into the bytes of the segment's file. The last one takes the rest of the span.
    func fill(_ file: UnsafeMutableRawBufferPointer) {
        var position = bytes.lowerBound
        for sequence in sequences {
            let length = sequence + 1 == sequences.upperBound ? bytes.upperBound - position : Int64(FlushHeader.bytes)
            let header = FlushHeader(
                records: 0, length: length, sequence: sequence, generation: next.generation, durableSegment: segment, durableEnd: position,
                oldestSegment: next.oldestSegment)
            header.encode(into: UnsafeMutableRawBufferPointer(rebasing: file[Int(position)...]), segment: segment, position: position)
            position += length
        }
    }
}
