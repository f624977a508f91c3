import Algorithms

extension PartitionLog {
    /// The index in `segments` of the last segment that begins at or before `offset`; nil if none does.
    func segmentNumber(for offset: Int64) -> Int? {
        let after = segments.partitioningIndex { $0.baseOffset > offset }
        return after > 0 ? after - 1 : nil
    }

    /// The segment that holds an offset, or else the next one: the last batches of a segment may be compacted away.
    func segment(holding offset: Int64) -> Segment? {
        segments[(segmentNumber(for: offset) ?? 0)...].first { $0.endOffset > offset }
    }

    /// Nil if the segment was deleted, or replaced by a newer generation.
    func segment(_ id: SegmentID) -> Segment? {
        guard let number = segmentNumber(for: id.baseOffset), segments[number].id == id else { return nil }
        return segments[number]
    }

    /// Keeps the file and the index that a reader has loaded, and records the damage that it found, if the segment still exists.
    func adopt(_ reader: SegmentReader) {
        guard let segment = segment(reader.id) else { return }
        wake(segment)
        if segment.file == nil, let file = reader.storedFile {
            segment.keep(file, in: openSegments)
            if segment !== segments.last { releaseAllBut(segment) }
        }
        // Appends may have extended the segment's own index meanwhile.
        if let index = reader.index, index.coveredBytes >= segment.index?.coveredBytes ?? 0 { segment.index = index }
        segment.mayHaveIndexFile = reader.mayHaveIndexFile
        segment.indexFileCovers = reader.indexFileCovers
        if let failure = reader.failure, failure.damagedFile == path(SegmentFiles.log(segment.id)) { noteDamage(failure, in: segment) }
    }
}
