import Environment
import KafkaProtocol
import KafkaRecords
public import NIOCore
import Replication

/// The replicated state of a partition besides its records: rebuilt from the checkpoint's copy and the entries after it. Record bytes, log start,
/// log end and epochs stand in the log's own manifest.
public struct PartitionImage: Hashable, Sendable {
    public internal(set) var producers: [Int64: ProducerState] = [:]
    /// The newest feature level that anything in it came with: it is written in no older version, or a node that has not heard of the cluster's level yet would
    /// lose what is new.
    var featureLevel = FeatureLevel.first
    var arrivals = ArrivalTimes()
    /// Neither the archive nor a member of the group has two records of one key below this offset: tombstones there delete nothing any more, on whichever member.
    public internal(set) var cleanedUpTo: Int64 = 0
    public internal(set) var transactions = PartitionTransactions()
    public internal(set) var archive = PartitionArchive()
    /// All before it is stored in the topic that this one is published to.
    var publishedTo: Int64 = 0

    public init() {}

    /// The first offset that can be read.
    /// - Parameter localStart: of what stands on the nodes' own disks.
    func logStart(onNodes localStart: Int64) -> Int64 { archive.segments.isEmpty ? localStart : archive.startOffset }

    mutating func note(_ batch: ProducerState.Batch, producer: Int64, epoch: Int16, isTransactional: Bool) {
        producers[producer, default: ProducerState(epoch: epoch)].note(batch, epoch: epoch)
        guard isTransactional, producers[producer]?.transactionStart == nil else { return }
        producers[producer]?.transactionStart = batch.firstOffset
        transactions.begin(at: batch.firstOffset)
        featureLevel = max(featureLevel, FeatureLevel.transactions)
    }

    /// A marker is in the log.
    mutating func endTransaction(of marker: RecordBatchHeader, serial: UInt64, commits: Bool) {
        let id = marker.producerID
        if let start = producers[id]?.transactionStart {
            transactions.end(begunAt: start, by: id, commits: commits, markerAt: marker.baseOffset)
        }
        producers[id, default: ProducerState(epoch: marker.producerEpoch)].endTransaction(
            serial: serial, epoch: marker.producerEpoch, markerAt: marker.baseOffset, timestamp: marker.maxTimestamp)
        featureLevel = max(featureLevel, FeatureLevel.transactions)
    }

    /// See ``PartitionEntry/indexAborted``.
    mutating func indexAborted(nextAt offset: Int64) {
        transactions.index(nextAt: offset, archive: archive)
        featureLevel = max(featureLevel, FeatureLevel.abortIndex)
    }

    /// Forgets the producers whose newest record is older than `timestamp`, but for those with an open transaction: replay of a logged decision.
    mutating func expire(before timestamp: Int64) {
        producers = producers.filter { $0.value.lastTimestamp >= timestamp || $0.value.transactionStart != nil }
    }

    /// Evicts the producers that have written nothing at or after `offset` and have no open transaction.
    mutating func evictProducers(below offset: Int64) {
        producers = producers.filter { $0.value.newestOffset >= offset || $0.value.transactionStart != nil }
    }
}

// MARK: - The form in which it stands in a checkpoint

extension PartitionImage {
    private static let versions = FormatVersions(
        since: FeatureLevel.first, FeatureLevel.compaction, FeatureLevel.transactions, FeatureLevel.archive, FeatureLevel.compactedArchive,
        FeatureLevel.abortIndex)
    /// Under this id stand ``arrivals``, each as a batch: nodes of the first release keep it as a producer that never comes back. Clients' ids begin at 0.
    private static let arrivalsID: Int64 = -2

    /// The same image gives the same bytes: producers go in order of id.
    /// - Parameter level: the cluster's feature level, which says in which version.
    public func encoded(at level: Int16) -> ByteBuffer {
        var buffer = ByteBuffer()
        let version = Self.versions.written(at: max(level, featureLevel))
        buffer.writeInteger(Int16(version))
        if version >= 2 { buffer.writeInteger(cleanedUpTo) }
        var producers = producers
        if !arrivals.entries.isEmpty { producers[Self.arrivalsID] = arrivals.asProducer }
        buffer.writeInteger(Int32(producers.count))
        for (id, state) in producers.sorted(by: { $0.key < $1.key }) {
            buffer.writeInteger(id)
            buffer.writeInteger(state.epoch)
            buffer.writeInteger(state.lastTimestamp)
            buffer.writeInteger(UInt8(state.batches.count))
            for batch in state.batches {
                buffer.writeInteger(batch.firstSequence)
                buffer.writeInteger(batch.lastSequence)
                buffer.writeInteger(batch.firstOffset)
                buffer.writeInteger(batch.lastOffset)
                buffer.writeInteger(batch.timestamp)
            }
            if version >= 3 { buffer.writeMultipleIntegers(state.transactionStart ?? -1, state.outcomes, state.markerOffset) }
        }
        if version >= 3 { transactions.encode(into: &buffer, indexed: version >= 6) }
        if version >= 4 {
            archive.encode(into: &buffer, compacted: version >= 5)
            buffer.writeInteger(publishedTo)
        }
        return buffer
    }

    /// nil if the bytes are not an image (the checkpoint's checksum was right, so this is a version from the future or our own mistake).
    public init?(decoding bytes: ByteBuffer) {
        var bytes = bytes
        guard let version = bytes.readInteger(as: Int16.self), let level = Self.versions.level(of: Int(version)),
            let cleanedUpTo = version >= 2 ? bytes.readInteger(as: Int64.self) : 0, let count = bytes.readInteger(as: Int32.self),
            count >= 0
        else { return nil }
        featureLevel = level
        self.cleanedUpTo = cleanedUpTo
        for _ in 0..<count {
            guard let id = bytes.readInteger(as: Int64.self), let state = Self.readProducer(&bytes, Int(version)) else { return nil }
            producers[id] = state
        }
        if version >= 3 {
            let open = producers.values.compactMap(\.transactionStart)
            guard let transactions = PartitionTransactions(reading: &bytes, indexed: version >= 6, open: open) else { return nil }
            self.transactions = transactions
        }
        if version >= 4 {
            guard let archive = PartitionArchive(reading: &bytes, compacted: version >= 5),
                let published = bytes.readInteger(as: Int64.self)
            else { return nil }
            (self.archive, publishedTo) = (archive, published)
        }
        guard bytes.readableBytes == 0 else { return nil }
        if let state = producers.removeValue(forKey: Self.arrivalsID) {
            guard let arrivals = ArrivalTimes(producer: state) else { return nil }
            self.arrivals = arrivals
        }
    }

    private static func readProducer(_ bytes: inout ByteBuffer, _ version: Int) -> ProducerState? {
        guard let epoch = bytes.readInteger(as: Int16.self), let last = bytes.readInteger(as: Int64.self),
            let count = bytes.readInteger(as: UInt8.self)
        else { return nil }
        var state = ProducerState(epoch: epoch, lastTimestamp: last)
        for _ in 0..<count {
            guard let (first, lastSequence) = bytes.readMultipleIntegers(as: (Int32, Int32).self),
                let (firstOffset, lastOffset, timestamp) = bytes.readMultipleIntegers(as: (Int64, Int64, Int64).self)
            else { return nil }
            state.batches.append(
                ProducerState.Batch(
                    firstSequence: first, lastSequence: lastSequence, firstOffset: firstOffset, lastOffset: lastOffset,
                    timestamp: timestamp))
        }
        if version >= 3 {
            guard let (start, outcomes, marker) = bytes.readMultipleIntegers(as: (Int64, UInt64, Int64).self) else { return nil }
            (state.transactionStart, state.outcomes, state.markerOffset) = (start < 0 ? nil : start, outcomes, marker)
        }
        return state
    }
}

extension ArrivalTimes {
    fileprivate var asProducer: ProducerState {
        let batches = entries.map {
            ProducerState.Batch(firstSequence: 0, lastSequence: 0, firstOffset: $0.endOffset, lastOffset: $0.endOffset, timestamp: $0.time)
        }
        // Never expires.
        return ProducerState(epoch: 0, batches: batches, lastTimestamp: .max)
    }

    fileprivate init?(producer: ProducerState) {
        self.init(producer.batches.map { Entry(endOffset: $0.firstOffset, time: $0.timestamp) })
    }
}
