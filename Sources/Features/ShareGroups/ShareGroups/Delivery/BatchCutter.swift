import Environment
import Gateway
import KafkaRecords
import NIOCore
import ShareDelivery

/// Cuts the batches of an acquisition down to the acquired records. It remembers the batches that it has opened, because the next fetches
/// usually get their other records. Confined to the partition's core.
final class BatchCutter {
    /// A batch of which only some offsets were acquired.
    private struct Part: Sendable {
        var position: Int
        var batch: RecordBatch
        var ranges: [Range<Int64>]
    }

    /// A batch that is damaged, or too large to open, is sent whole. The client then reports any damage.
    private typealias Opened = Result<IndexedBatch, RecordsError>

    private(set) var byteCount = 0

    private unowned let runtime: CoreRuntime
    private var opened: [RecordBatchHeader: Opened] = [:]

    private static let keptBytesMax = 4 << 20
    private static let decompressedBytesMax = 16 << 20
    /// Checking and indexing a smaller batch takes less time than handing it to a worker thread.
    private static let openedOnCoreBytesMax = 64 << 10

    init(runtime: CoreRuntime) { self.runtime = runtime }

    func forget() {
        opened = [:]
        byteCount = 0
    }

    /// - Parameter done: called before this returns, unless a large or compressed batch must be opened, which a worker thread does.
    func cut(_ taken: Acquisition, done: @escaping (Acquisition) -> Void) {
        var cut = taken
        var slow: [Part] = []
        for part in Self.parts(of: taken) {
            if let known = opened[part.batch.header] {
                cut.batches[part.position] = Self.excerpt(part, from: known)
            } else if part.batch.header.codec == CompressionCodec.none, part.batch.bytes.readableBytes <= Self.openedOnCoreBytesMax {
                let index = Self.open(part.batch)
                keep(index, of: part.batch)
                cut.batches[part.position] = Self.excerpt(part, from: index)
            } else {
                slow.append(part)
            }
        }
        openOnLane(slow[...], of: cut, done: done)
    }

    /// Takes one batch at a time, which limits the memory.
    private func openOnLane(_ parts: ArraySlice<Part>, of taken: Acquisition, done: @escaping (Acquisition) -> Void) {
        guard let part = parts.first else { return done(taken) }
        runtime.runOnLane(
            work: { _ in Self.open(part.batch) },
            done: { [self] index in
                keep(index, of: part.batch)
                var cut = taken
                cut.batches[part.position] = Self.excerpt(part, from: index)
                openOnLane(parts.dropFirst(), of: cut, done: done)
            })
    }

    private func keep(_ index: Opened, of batch: RecordBatch) {
        if byteCount > Self.keptBytesMax { forget() }
        guard opened.updateValue(index, forKey: batch.header) == nil else { return }
        byteCount += 256
        if case .success(let index) = index { byteCount += index.byteCount }
    }

    private static func open(_ batch: RecordBatch) -> Opened {
        Result { () throws(RecordsError) in try IndexedBatch(batch, limit: decompressedBytesMax) }
    }

    private static func excerpt(_ part: Part, from opened: Opened) -> ByteBuffer {
        guard case .success(let index) = opened else { return part.batch.bytes }
        // Compaction may have removed all the acquired records. The client acknowledges such gaps when it reads their batch.
        return index.excerpt(of: part.ranges) ?? part.batch.bytes
    }

    private static func parts(of taken: Acquisition) -> [Part] {
        var parts: [Part] = []
        var rest = taken.ranges[...]
        for (position, bytes) in taken.batches.enumerated() {
            let batch: RecordBatch
            do throws(RecordsError) { batch = try RecordBatch(parsing: bytes) } catch { violated("a window's batches must be parsed") }
            let offsets = batch.header.baseOffset..<batch.header.nextOffset
            rest = rest.drop { $0.offsets.upperBound <= offsets.lowerBound }
            let ranges = rest.prefix { $0.offsets.lowerBound < offsets.upperBound }.map { $0.offsets.clamped(to: offsets) }
            guard ranges.reduce(0, { $0 + $1.count }) < offsets.count else { continue }
            parts.append(Part(position: position, batch: batch, ranges: ranges))
        }
        return parts
    }
}
