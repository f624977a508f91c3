import Algorithms
import Environment
import NIOCore
import RecordLog

/// An aborted transaction. `read_committed` consumers skip its records.
package struct AbortedTransaction: Hashable, Sendable {
    package var producerID: Int64
    package var firstOffset: Int64
    /// The offset of the abort marker.
    package var lastOffset: Int64
    /// The last stable offset right after the marker. No transaction that ends later begins before it.
    var stableOffset: Int64
}

extension AbortedTransaction {
    /// An index does not know the last stable offset. Zero is a bound that always holds.
    init(_ span: AbortedSpan) {
        self.init(producerID: span.producerID, firstOffset: span.firstOffset, lastOffset: span.markerOffset, stableOffset: 0)
    }

    var span: AbortedSpan { AbortedSpan(producerID: producerID, firstOffset: firstOffset, markerOffset: lastOffset) }
}

/// The transactions with records in a partition: those that are open, and those that were aborted recently. `AbortIndexLookup` finds the
/// older ones.
package struct PartitionTransactions: Hashable, Sendable {
    /// The first offset of each open transaction, ascending.
    private var open: [Int64] = []
    /// Sorted by the offset of the marker.
    package private(set) var aborted: [AbortedTransaction] = []
    /// Transactions with markers below this offset are in the segments' indexes. ``aborted`` keeps only those that continue past the end of
    /// an archived object, because a read of that object cannot find their markers.
    private(set) var indexedBelow: Int64 = 0
    /// The next value of ``indexedBelow``. The replicas started a segment at this offset. It is used one round later, when the transactions
    /// that were open there have usually ended.
    private(set) var nextIndexedBelow: Int64 = 0

    package init() {}

    var usesIndexes: Bool { nextIndexedBelow > 0 }

    /// The first offset of the oldest open transaction; nil if none is open.
    package var firstOpen: Int64? { open.first }

    mutating func begin(at offset: Int64) { open.insert(offset, at: place(of: offset)) }

    mutating func end(begunAt first: Int64, by producer: Int64, commits: Bool, markerAt marker: Int64) {
        let place = place(of: first)
        if open.indices.contains(place), open[place] == first { open.remove(at: place) }
        guard !commits else { return }
        aborted.append(
            AbortedTransaction(producerID: producer, firstOffset: first, lastOffset: marker, stableOffset: open.first ?? marker + 1))
    }

    /// The index in `open` at which an offset is, or would be inserted. A new transaction goes last.
    private func place(of offset: Int64) -> Int {
        if let last = open.last, last < offset { return open.count }
        return open.firstIndex { $0 >= offset } ?? open.count
    }

    /// The aborted transactions that overlap a range of offsets, in the order of their markers.
    func aborted(in offsets: Range<Int64>) -> [AbortedTransaction] {
        var found: [AbortedTransaction] = []
        for transaction in aborted[firstAborted(endingAtOrAfter: offsets.lowerBound)...] {
            if transaction.firstOffset < offsets.upperBound { found.append(transaction) }
            if transaction.stableOffset >= offsets.upperBound { break }
        }
        return found
    }

    /// Like ``aborted(in:)``, merged with the transactions from index files.
    func aborted(in offsets: Range<Int64>, with indexed: [AbortedSpan]) -> [AbortedTransaction] {
        let wanted = indexed.filter { $0.firstOffset < offsets.upperBound && $0.markerOffset >= offsets.lowerBound }
        return Self.merge(aborted(in: offsets), wanted)
    }

    /// A transaction that is listed twice keeps the lower first offset.
    private static func merge(_ listed: [AbortedTransaction], _ spans: [AbortedSpan]) -> [AbortedTransaction] {
        guard !spans.isEmpty else { return listed }
        var merged: [AbortedTransaction] = []
        let all = (listed + spans.map(AbortedTransaction.init)).sorted { ($0.lastOffset, $0.firstOffset) < ($1.lastOffset, $1.firstOffset) }
        for transaction in all where merged.last?.lastOffset != transaction.lastOffset { merged.append(transaction) }
        return merged
    }

    /// Whether enough transactions have been aborted to start another segment. The second condition works off a long list after an upgrade.
    package func isDueForIndexing(perSegment count: Int) -> Bool {
        guard aborted.count >= count else { return false }
        return aborted.count - firstAborted(endingAtOrAfter: nextIndexedBelow) >= count
            || firstAborted(endingAtOrAfter: nextIndexedBelow) - firstAborted(endingAtOrAfter: indexedBelow) > 4 * count
    }

    /// Drops the transactions with markers below ``nextIndexedBelow``, which the indexes list from now on.
    /// - Parameter archivedObjectEnd: see ``FeatureSection/archivedObjectEnd(at:)``.
    mutating func index(nextAt offset: Int64, archivedObjectEnd: (Int64) -> Int64?) {
        let limit = nextIndexedBelow
        aborted.removeAll { transaction in
            let objectEnd = archivedObjectEnd(transaction.firstOffset) ?? .max
            return transaction.lastOffset < limit && transaction.lastOffset < objectEnd
        }
        indexedBelow = limit
        nextIndexedBelow = offset
    }

    /// Adds back the transactions that continue past the end of a newly archived object.
    mutating func keep(_ spans: [AbortedSpan]) { aborted = Self.merge(aborted, spans) }

    /// Drops the aborted transactions that end below an offset, because their records are gone.
    mutating func forgetAborted(below offset: Int64) { aborted.removeFirst(firstAborted(endingAtOrAfter: offset)) }

    private func firstAborted(endingAtOrAfter offset: Int64) -> Int {
        aborted.partitioningIndex { $0.lastOffset >= offset }
    }
}

// MARK: - Encoding

extension PartitionTransactions {
    /// Writes only the aborted transactions. An open transaction is stored with its producer.
    func encode(into buffer: inout ByteBuffer, at level: FeatureLevel) {
        guard level >= FeatureLevel.transactions else { return }
        if level >= FeatureLevel.abortIndex { buffer.writeMultipleIntegers(indexedBelow, nextIndexedBelow) }
        buffer.writeInteger(UInt32(aborted.count))
        for transaction in aborted {
            buffer.writeMultipleIntegers(
                transaction.producerID, transaction.firstOffset, transaction.lastOffset, transaction.stableOffset)
        }
    }

    /// nil if the bytes are invalid.
    init?(reading bytes: inout ByteBuffer, at level: FeatureLevel, open: some Sequence<Int64>) {
        guard level >= FeatureLevel.transactions else { return }
        let indexed = level >= FeatureLevel.abortIndex
        guard let limits = indexed ? bytes.readMultipleIntegers(as: (Int64, Int64).self) : (0, 0), limits.0 <= limits.1 else { return nil }
        (indexedBelow, nextIndexedBelow) = limits
        guard let count = bytes.readInteger(as: UInt32.self), Int(count) * 32 <= bytes.readableBytes else { return nil }
        self.open = open.sorted()
        for _ in 0..<count {
            guard let (producer, first, last, stable) = bytes.readMultipleIntegers(as: (Int64, Int64, Int64, Int64).self) else {
                return nil
            }
            aborted.append(AbortedTransaction(producerID: producer, firstOffset: first, lastOffset: last, stableOffset: stable))
        }
    }
}
