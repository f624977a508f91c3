import RecordLog

/// The damage that a replica knows of, and the way to find it again after a restart.
package struct KnownDamage {
    private let partition: PartitionView

    package init(_ partition: Partition) { self.partition = partition.state.view }

    /// One range of offsets for each damaged segment.
    package var offsets: [Range<Int64>] { partition.log.newestDamage.map(\.offsets) }

    /// Reads a range that was damaged before the restart. The log records the damage if it is still there.
    /// - Parameter done: called on this core, with false if the records could not be checked now.
    package func verify(_ offsets: Range<Int64>, done: @escaping (Bool) -> Void) {
        let first = max(offsets.lowerBound, partition.log.startOffset)
        partition.runSearch(partition.log.search(from: first)) { search throws(RecordLogError) in
            try search.read(from: first, upTo: offsets.upperBound, maxBytes: Int(Int32.max), minOneBatch: true).byteCount
        } done: { result in
            if case .failure(let error) = result { done(partition.log.isStillDamaged(by: error)) } else { done(true) }
        }
    }
}
