import Environment
import KafkaProtocol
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
///
/// A ``ProducerCommand`` takes effect at once: lookups and iteration skip the producers that it has removed. Their memory is freed later,
/// one slice in each call of ``sweep()``.
package struct ProducerTable: Sendable {
    /// A command whose producers may still be stored.
    private struct Removal {
        let command: ProducerCommand
        /// Producers that have written past this offset did so after the command.
        let newestOffset: Int64

        func covers(_ state: ProducerState) -> Bool {
            guard state.transactionStart == nil, state.newestOffset <= newestOffset else { return false }
            return switch command {
            case .expireProducers(let timestamp): state.lastTimestamp < timestamp
            case .evictProducers(let offset): state.newestOffset < offset
            }
        }
    }

    /// The producers that one turn may visit.
    static let stepsPerTurn = 500

    private var stored = SortedTable<Int64, ProducerState>()
    private var removals: [Removal] = []
    /// The last producer that the sweep has visited.
    private var sweptThrough: Int64?
    private var newestOffset: Int64 = -1
    private var openIDs: Set<Int64> = []
    /// The stored producers that have a marker, and those whose marker has a serial number.
    private var ended = (marked: 0, numbered: 0)

    package init() {}

    init(_ producers: [(id: Int64, state: ProducerState)]) { for (id, state) in producers { set(state, for: id) } }

    /// Includes removed producers until ``isSwept``.
    package var count: Int { stored.count }
    var isSwept: Bool { removals.isEmpty }
    var hasTransactions: Bool { !openIDs.isEmpty || ended.numbered > 0 }

    /// In order of id.
    package var all: some Sequence<(id: Int64, state: ProducerState)> {
        stored.lazy.filter { !isRemoved($0.value) }.map { (id: $0.name, state: $0.value) }
    }

    var states: some Sequence<ProducerState> { all.lazy.map(\.state) }

    /// The producers that have an open transaction, in order of id.
    package var open: [(id: Int64, state: ProducerState)] { openIDs.sorted().compactMap { id in stored[id].map { (id, $0) } } }

    package subscript(id: Int64) -> ProducerState? {
        guard let state = stored[id], isSwept || !isRemoved(state) else { return nil }
        return state
    }

    /// Describes the producers with ids below `limit`. It visits only the others, and those with an open transaction.
    package func census(below limit: Int64) -> (highestID: Int64?, open: Int, transactional: Int) {
        let open = open.filter { $0.id < limit }
        var marked = ended.marked
        var last = limit - 1
        while let id = stored.name(after: last) {
            if stored[id]?.markerOffset ?? -1 >= 0 { marked -= 1 }
            last = id
        }
        return (stored.name(before: limit), open.count, marked + open.count { $0.state.markerOffset < 0 })
    }

    private func isRemoved(_ state: ProducerState) -> Bool { removals.contains { $0.covers(state) } }

    // MARK: - Changes

    mutating func note(_ batch: ProducerState.Batch, producer: Int64, epoch: Int16) {
        if !isSwept { dropIfRemoved(producer) }
        stored[producer, default: ProducerState(epoch: epoch)].note(batch, epoch: epoch)
        newestOffset = max(newestOffset, batch.lastOffset)
    }

    /// Call it after the transaction's first batch was noted.
    /// - Returns: false if the producer already has an open transaction.
    mutating func beginTransaction(of producer: Int64, at offset: Int64, number: UInt64) -> Bool {
        guard openIDs.insert(producer).inserted else { return false }
        stored[producer]?.transactionStart = offset
        stored[producer]?.transactionNumber = number
        return true
    }

    mutating func endTransaction(of marker: RecordBatchHeader, serial: UInt64, coordinatorEpoch: Int32) {
        var state = self[marker.producerID] ?? ProducerState(epoch: marker.producerEpoch)
        state.endTransaction(serial: serial, epoch: marker.producerEpoch, markerAt: marker.baseOffset, timestamp: marker.maxTimestamp)
        state.coordinatorEpoch = coordinatorEpoch
        set(state, for: marker.producerID)
    }

    /// Also sweeps the first slice, which is all of a small table.
    mutating func replay(_ command: ProducerCommand) {
        removals.append(Removal(command: command, newestOffset: newestOffset))
        sweptThrough = nil
        sweep()
    }

    /// Frees the removed producers in the next slice. No lookup or encoding changes.
    mutating func sweep() {
        guard !isSwept else { return }
        for _ in 0..<Self.stepsPerTurn {
            guard let id = stored.name(after: sweptThrough) else { break }
            dropIfRemoved(id)
            sweptThrough = id
        }
        if stored.name(after: sweptThrough) == nil { removals = [] }
    }

    private mutating func dropIfRemoved(_ id: Int64) { if stored[id].map(isRemoved) == true { set(nil, for: id) } }

    private mutating func set(_ state: ProducerState?, for id: Int64) {
        if let former = stored[id] { countEnds(of: former, by: -1) }
        stored[id] = state
        if state?.transactionStart == nil { openIDs.remove(id) } else { openIDs.insert(id) }
        guard let state else { return }
        countEnds(of: state, by: 1)
        newestOffset = max(newestOffset, state.newestOffset)
    }

    private mutating func countEnds(of state: ProducerState, by change: Int) {
        if state.markerOffset >= 0 { ended.marked += change }
        if state.outcomes > 0 { ended.numbered += change }
    }
}

/// Equal tables may differ in how far they are swept.
extension ProducerTable: Hashable {
    package static func == (one: Self, other: Self) -> Bool { one.all.elementsEqual(other.all) { $0 == $1 } }

    package func hash(into hasher: inout Hasher) { for state in states { hasher.combine(state) } }
}

// MARK: - Encoding

extension ProducerTable {
    /// The arrival times are stored as the batches of a producer with this id, which nodes of the first release preserve. Clients' ids
    /// begin at 0.
    private static let arrivalsID: Int64 = -2

    func encode(into buffer: inout ByteBuffer, at level: FeatureLevel, with arrivals: ArrivalTimes) {
        var table = self
        if !arrivals.entries.isEmpty { table.set(arrivals.asProducer, for: Self.arrivalsID) }
        buffer.writeInteger(Int32(table.isSwept ? table.count : table.all.count { _ in true }))
        for (id, state) in table.all {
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
            table.set(state, for: id)
        }
        guard let state = table[arrivalsID] else { return (table, ArrivalTimes()) }
        table.set(nil, for: arrivalsID)
        return ArrivalTimes(producer: state).map { (table, $0) }
    }

    /// See ``TableSection/encodeChanges(since:into:)``.
    func encodeChanges(since old: ProducerTable, into buffer: inout ByteBuffer) {
        let changes = TableChanges(from: old.all.lazy.map { ($0.id, $0.state) }, to: all.lazy.map { ($0.id, $0.state) })
        buffer.writeInteger(UInt32(changes.removed.count))
        for run in changes.removed { buffer.writeMultipleIntegers(run.first, run.last) }
        ProducerTable(changes.changed).encode(into: &buffer, at: .checkpointPages, with: ArrivalTimes())
    }

    /// - Returns: false if the bytes are invalid.
    mutating func applyChanges(reading bytes: inout ByteBuffer) -> Bool {
        guard let runCount = bytes.readInteger(as: UInt32.self) else { return false }
        for _ in 0..<runCount {
            guard let (first, last) = bytes.readMultipleIntegers(as: (Int64, Int64).self) else { return false }
            for id in stored.names(from: first, through: last) { set(nil, for: id) }
        }
        guard let (changed, _) = Self.read(&bytes, at: .checkpointPages) else { return false }
        for (id, state) in changed.all { set(state, for: id) }
        return true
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
