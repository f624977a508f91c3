package import Environment
import KafkaRecords
package import NIOCore
import Synchronization

/// A partition's history in the archive, as a restore or a verification finds it.
package struct ArchivedPartition: Sendable {
    package struct Object: Hashable, Sendable {
        package var name: ArchivedName
        /// The bytes of its batches; nil without a manifest.
        package var size: Int64?
        /// nil without a manifest.
        var maxTimestamp: Int64?
    }

    package let place: ArchivePlace
    /// The first offset that can be read.
    package private(set) var startOffset: Int64
    /// Sorted by offset, without gaps.
    package private(set) var objects: [Object]
    /// No leader that wrote to the archive had a higher epoch.
    package let leaderEpoch: Int32
    /// If not, the history is derived from the listing, which cannot show that the first or the last objects are missing.
    package let hasManifest: Bool
    /// Without a manifest: offsets that no object has, although earlier ones exist. The history begins after them.
    package private(set) var gap: Range<Int64>?
    /// When the manifest was written.
    private var writtenAt: WallTime?

    /// Reads the partition's manifest. Blocks.
    /// - Parameters:
    ///   - ownerEpoch: that of the archive's owner; 0 if it has none.
    ///   - listed: the partition's objects in the store's listing, if the caller has them. They count only if there is no manifest.
    /// - Throws: ``ObjectStoreError``, ``ArchiveObjectError``.
    package init(
        _ place: ArchivePlace, ownerEpoch: UInt32, listed: [ArchivedName]? = nil, in store: any ObjectStore
    ) throws {
        self.place = place
        if let manifest = try PartitionManifest.read(place, ownerEpoch: ownerEpoch, in: store) {
            startOffset = manifest.startOffset
            hasManifest = true
            objects = manifest.segments.map { Object(name: $0.name, size: $0.size, maxTimestamp: $0.maxTimestamp) }
            writtenAt = manifest.writtenAt
            leaderEpoch = manifest.highestEpoch
            return
        }
        let names = try listed ?? place.listObjects(in: store)
        let history = ArchivedName.history(names)
        let start = history.first?.baseOffset ?? 0
        startOffset = start
        hasManifest = false
        objects = history.map { Object(name: $0) }
        leaderEpoch = names.map(\.epoch).max() ?? 0
        gap = names.map(\.endOffset).filter { $0 < start }.max().map { $0..<start }
    }

    /// The offset after the last archived record.
    package var endOffset: Int64 { objects.last?.name.endOffset ?? startOffset }

    /// The offsets that the archive should have, but lacks, in order.
    /// - Parameters:
    ///   - lost: the objects that do not exist.
    ///   - recoveryEnd: the partition's end at a recovery point, which the archive once reached.
    package func missingOffsets(of lost: Set<ArchivedName>, recoveryEnd: Int64?) -> [Range<Int64>] {
        var all = objects.filter { lost.contains($0.name) }.map { $0.name.baseOffset..<$0.name.endOffset }
        if let recoveryEnd, recoveryEnd > endOffset { all.append(endOffset..<recoveryEnd) }
        return all.reduce(into: gap.map { [$0] } ?? []) { joined, next in
            guard let last = joined.last, last.upperBound == next.lowerBound else { return joined.append(next) }
            joined[joined.count - 1] = last.lowerBound..<next.upperBound
        }
    }

    /// For about how many milliseconds the partition went on after the object with this offset; 0 if that is unknown.
    package func millisecondsAfter(_ offset: Int64) -> Int64 {
        guard let writtenAt, let time = objects.first(where: { $0.name.endOffset > offset })?.maxTimestamp, time >= 0 else { return 0 }
        return max(time, writtenAt.milliseconds) - time
    }

    /// Shortens the history to the last run of objects that exist.
    package mutating func skip(_ missing: Set<ArchivedName>) {
        let end = endOffset
        while let last = objects.last, missing.contains(last.name) { objects.removeLast() }
        if let last = objects.lastIndex(where: { missing.contains($0.name) }) { objects.removeFirst(last + 1) }
        startOffset = objects.first.map { max(startOffset, $0.name.baseOffset) } ?? end
        gap = nil
    }

    /// Whether any object has a transactional batch. Blocks.
    /// - Throws: ``ObjectStoreError``, ``ArchiveObjectError``.
    package func hasTransactions(in store: any ObjectStore) throws -> Bool {
        try store.mapConcurrently(objects) { try ArchiveLabel.read(place.name(of: $0.name), in: store).hasTransactions }.contains(true)
    }

    /// Where a restore to a recovery point ends the partition: at its first commit marker from the point's offset on. Blocks.
    /// - Returns: nil if there is none, so that all records stay.
    /// - Throws: ``ObjectStoreError``, ``ArchiveObjectError``.
    package func cut(after recoveryEnd: Int64, in store: any ObjectStore) throws -> Int64? {
        let from = max(recoveryEnd, startOffset)
        for object in objects where object.name.endOffset > from {
            let label = try ArchiveLabel.read(place.name(of: object.name), in: store)
            guard label.hasTransactions else { continue }
            if let marker = try ArchiveObject(label.segment, of: place, in: store).firstCommitMarker(from: from) { return marker }
        }
        return nil
    }
}

extension ArchiveObject {
    /// The offset of the first commit marker at or after an offset.
    package func firstCommitMarker(from offset: Int64) throws(ArchiveObjectError) -> Int64? {
        do throws(RecordsError) {
            for batch in try RecordBatch.all(in: batches) where batch.header.isControl && batch.header.baseOffset >= offset {
                if case .commit = try batch.controlMarker() { return batch.header.baseOffset }
            }
            return nil
        } catch {
            throw ArchiveObjectError("a transaction marker cannot be decoded: \(error)")
        }
    }
}

extension ArchivePlace {
    /// The partition's objects in the store's listing. Some stores leave objects out. Blocks.
    package func listObjects(in store: any ObjectStore) throws(ObjectStoreError) -> [ArchivedName] {
        try store.names(prefix).compactMap(parts(of:))
    }

    /// Requests each of the objects by name. Blocks.
    /// - Returns: those that do not exist.
    /// - Throws: ``ObjectStoreError``.
    package func findMissing(among names: [ArchivedName], in store: any ObjectStore) throws -> [ArchivedName] {
        let exists = try store.mapConcurrently(names) { (object: ArchivedName) throws -> Bool in
            do throws(ObjectStoreError) {
                return try store.readEnd(name(of: object), bytes: 1).readableBytes > 0
            } catch {
                guard error == .notFound else { throw error }
                return false
            }
        }
        return zip(names, exists).filter { !$0.1 }.map(\.0)
    }
}

/// The results of ``ObjectStore/mapConcurrently(_:_:)``.
private final class ConcurrentResults<Value: Sendable>: Sendable {
    let state: Mutex<(values: [Value?], failure: (any Error)?)>

    init(count: Int) { state = Mutex((Array(repeating: nil, count: count), nil)) }
}

extension ObjectStore {
    /// All bytes of an object; nil if it does not exist. Blocks.
    package func readIfPresent(_ name: String) throws(ObjectStoreError) -> ByteBuffer? {
        do throws(ObjectStoreError) {
            return try read(name)
        } catch {
            guard error == .notFound else { throw error }
            return nil
        }
    }

    /// Like `map`, with overlapping requests. After the first error it starts no further work. Blocks.
    package func mapConcurrently<Item: Sendable, Value: Sendable>(
        _ items: [Item], _ transform: @escaping @Sendable (Item) throws -> Value
    ) throws -> [Value] {
        let results = ConcurrentResults<Value>(count: items.count)
        concurrently(items.count) { number in
            guard results.state.withLock({ $0.failure == nil }) else { return }
            do {
                let value = try transform(items[number])
                results.state.withLock { $0.values[number] = .some(value) }
            } catch {
                results.state.withLock { $0.failure = $0.failure ?? error }
            }
        }
        let (values, failure) = results.state.withLock { $0 }
        if let failure { throw failure }
        return values.compactMap { $0 }
    }
}
