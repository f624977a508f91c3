import Environment
import KafkaRecords
import NIOCore

/// The log entries that remove producers from the ``ProducerTable``. A producer with an open transaction is never removed.
enum ProducerCommand: PartitionCommand {
    /// Removes the producers whose newest record has an older timestamp.
    case expireProducers(before: Int64)
    /// Removes the producers whose last batch or marker is below the offset. Since `FeatureLevel.evictionByOffset`.
    case evictProducers(below: Int64)

    static let expiryKind: UInt8 = 2
    /// Lower values of ``expiryKind`` encode ``RetentionCommand/noteArrival(time:)``.
    static let expiryMin: Int64 = -1 << 61
    private static let evictionKind: UInt8 = 12

    init?(_ frame: CommandFrame) {
        guard !frame.hasPayload else { return nil }
        switch frame.kind {
        case Self.expiryKind where frame.value >= Self.expiryMin: self = .expireProducers(before: frame.value)
        case Self.evictionKind: self = .evictProducers(below: frame.value)
        default: return nil
        }
    }

    var frame: CommandFrame {
        switch self {
        case .expireProducers(let timestamp): CommandFrame(kind: Self.expiryKind, value: max(timestamp, Self.expiryMin))
        case .evictProducers(let offset): CommandFrame(kind: Self.evictionKind, value: offset)
        }
    }
}

/// The section of a partition's image that holds the committed state of its idempotent producers.
package struct ProducerTable: Hashable, Sendable {
    private(set) var byID: [Int64: ProducerState] = [:]

    package init() {}

    package var count: Int { byID.count }

    /// In no defined order.
    var states: Dictionary<Int64, ProducerState>.Values { byID.values }

    package var sortedByID: [(key: Int64, value: ProducerState)] { byID.sorted { $0.key < $1.key } }

    subscript(id: Int64) -> ProducerState? { byID[id] }

    mutating func note(_ batch: ProducerState.Batch, producer: Int64, epoch: Int16) {
        byID[producer, default: ProducerState(epoch: epoch)].note(batch, epoch: epoch)
    }

    /// - Returns: false if the producer already has an open transaction.
    mutating func beginTransaction(of producer: Int64, at offset: Int64, number: UInt64) -> Bool {
        guard byID[producer]?.transactionStart == nil else { return false }
        byID[producer]?.transactionStart = offset
        byID[producer]?.transactionNumber = number
        return true
    }

    mutating func endTransaction(of marker: RecordBatchHeader, serial: UInt64, coordinatorEpoch: Int32) {
        byID[marker.producerID, default: ProducerState(epoch: marker.producerEpoch)].endTransaction(
            serial: serial, epoch: marker.producerEpoch, markerAt: marker.baseOffset, timestamp: marker.maxTimestamp)
        byID[marker.producerID]?.coordinatorEpoch = coordinatorEpoch
    }

    mutating func replay(_ command: ProducerCommand) {
        switch command {
        case .expireProducers(let timestamp): byID = byID.filter { $0.value.lastTimestamp >= timestamp || $0.value.transactionStart != nil }
        case .evictProducers(let offset): byID = byID.filter { $0.value.newestOffset >= offset || $0.value.transactionStart != nil }
        }
    }
}

// MARK: - Encoding

extension ProducerTable {
    /// The arrival times are stored as the batches of a producer with this id, which nodes of the first release preserve. Clients' ids
    /// begin at 0.
    private static let arrivalsID: Int64 = -2

    func encode(into buffer: inout ByteBuffer, at level: FeatureLevel, with arrivals: ArrivalTimes) {
        var table = self
        if !arrivals.entries.isEmpty { table.byID[Self.arrivalsID] = arrivals.asProducer }
        buffer.writeInteger(Int32(table.count))
        for (id, state) in table.sortedByID {
            buffer.writeMultipleIntegers(id, state.epoch, state.lastTimestamp, UInt8(state.batches.count))
            for batch in state.batches {
                buffer.writeMultipleIntegers(batch.firstSequence, batch.lastSequence, batch.firstOffset, batch.lastOffset, batch.timestamp)
            }
            if level >= FeatureLevel.transactions {
                buffer.writeMultipleIntegers(state.transactionStart ?? -1, state.outcomes, state.markerOffset)
            }
            if level >= FeatureLevel.namedMarkers, state.transactionStart != nil { buffer.writeInteger(state.transactionNumber) }
            if level >= FeatureLevel.coordinatorEpochs { buffer.writeInteger(state.coordinatorEpoch) }
        }
    }

    /// - Returns: nil if the bytes are invalid.
    static func read(_ bytes: inout ByteBuffer, at level: FeatureLevel) -> (ProducerTable, ArrivalTimes)? {
        guard let count = bytes.readInteger(as: Int32.self), count >= 0 else { return nil }
        var table = ProducerTable()
        for _ in 0..<count {
            guard let id = bytes.readInteger(as: Int64.self), let state = readProducer(&bytes, at: level) else { return nil }
            table.byID[id] = state
        }
        guard let state = table.byID.removeValue(forKey: arrivalsID) else { return (table, ArrivalTimes()) }
        return ArrivalTimes(producer: state).map { (table, $0) }
    }

    private static func readProducer(_ bytes: inout ByteBuffer, at level: FeatureLevel) -> ProducerState? {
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
        if level >= FeatureLevel.transactions {
            guard let (start, outcomes, marker) = bytes.readMultipleIntegers(as: (Int64, UInt64, Int64).self) else { return nil }
            state.transactionStart = start < 0 ? nil : start
            state.outcomes = outcomes
            state.markerOffset = marker
        }
        if level >= FeatureLevel.namedMarkers, state.transactionStart != nil {
            guard let number = bytes.readInteger(as: UInt64.self) else { return nil }
            state.transactionNumber = number
        }
        if level >= FeatureLevel.coordinatorEpochs {
            guard let coordinatorEpoch = bytes.readInteger(as: Int32.self) else { return nil }
            state.coordinatorEpoch = coordinatorEpoch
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
