import Coordination
import Environment
import KafkaProtocol
import NIOCore
import Testing

@testable import ShareDelivery

/// A partition with one share group. Commands pass through their encoding, and are committed at once.
final class TestQueue {
    private(set) var table = DeliveryTable()
    var dispatcher: Dispatcher
    var rules = DeliveryRules()
    var milliseconds: Int64 = 1000
    var logStart: Int64 = 0
    var window: RecordWindow
    var readsPerFetch = Int.max
    /// Whether acknowledgements, redrives and moves of backlogs wait for ``commitPending()``.
    var delaysCommits = false
    var onCommit: (DeliveryCommand.Action) -> Void = { _ in }
    private var pending: [DeliveryCommand.Action] = []
    private let keys: [KeyedOffset]
    private let readSize: Int64
    private let keyedMax: Int

    /// - Parameter keys: one letter for each record, or `-` for no key.
    init(
        records: Int64 = 10, batchSize: Int64 = 5, keys: String = "", readSize: Int64 = 1 << 50, keyedMax: Int = .max,
        adjust: (inout DeliveryRules) -> Void = { _ in }
    ) {
        (self.readSize, self.keyedMax) = (readSize, keyedMax)
        let count = keys.isEmpty ? records : Int64(keys.count)
        window = RecordWindow(offsets: 0..<count)
        window.batches = stride(from: 0, to: count, by: Int(batchSize)).map { ($0..<min(count, $0 + batchSize), ByteBuffer(integer: $0)) }
        self.keys = keys.utf8.enumerated().filter { $1 != UInt8(ascii: "-") }.map { offset, key in
            [key].withUnsafeBytes { KeyedOffset(offset: Int64(offset), key: $0) }
        }
        rules.ordersByKey = !keys.isEmpty
        adjust(&rules)
        table.replay(DeliveryCommand(group: Name("g"), epoch: 1, action: .create(startOffset: 0)))
        dispatcher = Dispatcher(
            DeliveryState(epoch: 1, end: 0), rules: rules, keyedMax: keyedMax, random: SeededRandom(seed: 1),
            at: DeliveryTime(.origin, WallTime(milliseconds: 0)))
    }

    var state: DeliveryState { table[Name("g")] ?? DeliveryState(epoch: 0, end: -1) }
    var time: DeliveryTime { DeliveryTime(.origin + .milliseconds(milliseconds), WallTime(milliseconds: milliseconds)) }
    var description: ShareStateResult {
        dispatcher.describe(state, log: logStart..<window.offsets.upperBound, from: 0, rangesMax: 100, at: time)
    }

    var violations: [String] {
        var audit = InvariantAudit()
        DeliveryInvariants.check(state, dispatcher, &audit)
        return audit.violations
    }

    func commit(_ action: DeliveryCommand.Action) throws {
        let command = DeliveryCommand(group: Name("g"), epoch: 1, action: action)
        try #require(DeliveryCommand(decoding: command.encoded) == command)
        table.replay(command)
        onCommit(action)
        dispatcher.committed(action, state, at: time)
    }

    func commitPending() throws {
        while !pending.isEmpty { try commit(pending.removeFirst()) }
    }

    /// The new leader starts from a snapshot.
    func failOver() throws {
        pending = []
        var bytes = ByteBuffer()
        table.encode(into: &bytes)
        let decoded = DeliveryTable(reading: &bytes)
        try #require(decoded == table)
        dispatcher = Dispatcher(state, rules: rules, keyedMax: keyedMax, random: SeededRandom(seed: 2), at: time)
    }

    func configure(_ adjust: (inout DeliveryRules) -> Void) {
        adjust(&rules)
        dispatcher.configure(rules, state, at: time)
    }

    func settle() throws {
        dispatcher.advance(logStart: logStart, at: time)
        let changes = dispatcher.unproposed
        dispatcher.unproposed = []
        if !changes.isEmpty { try commit(.change(changes)) }
        if let trim = state.neededTrim(logStart: logStart, failedRangesMax: 8) { try commit(trim) }
        dispatcher.advance(logStart: logStart, at: time)
    }

    @discardableResult func fetch(by worker: UInt64 = 1, max: Int = 1_000_000, isStrict: Bool = true) throws -> [Int64] {
        try settle()
        for _ in 0..<readsPerFetch {
            guard case .at(let offset) = KeyRead.next(for: dispatcher, in: window.offsets, wanted: max, mayGrow: true) else {
                break
            }
            let part = (offset..<offset + readSize).clamped(to: window.offsets)
            let (first, end) = (keyIndex(of: part.lowerBound), keyIndex(of: part.upperBound))
            dispatcher.learnKeys(Array(keys[first..<end]), in: part, state, at: time)
            while let moves = dispatcher.unproposedMoves {
                pending.append(.moveBacklogs(moves))
                dispatcher.proposedMoves()
            }
            if !delaysCommits { try commitPending() }
        }
        var allowance = FetchAllowance(records: max, bytes: .max, isStrict: isStrict)
        let taken = dispatcher.acquire(from: [window], below: .max, for: holder(worker), within: &allowance, state, at: time)
        return taken.ranges.flatMap(\.offsets)
    }

    func acknowledge(_ offsets: some Sequence<Int64>, _ kind: RecordAcknowledgement.Kind, by worker: UInt64 = 1) throws {
        try execute(dispatcher.plan(offsets.map { RecordAcknowledgement($0..<$0 + 1, kind) }, by: holder(worker), state, at: time))
    }

    func redrive(_ offsets: [Int64], isForced: Bool = false) throws -> [RedriveOutcome] {
        let (outcomes, plan) = dispatcher.planRedrive(
            of: offsets, keys: keys, isForced: isForced, room: 2, state, exists: window.offsets.contains)
        try execute(plan)
        return outcomes
    }

    private func execute(_ plan: Dispatcher.Plan) throws {
        dispatcher.confirm(plan, state, at: time)
        pending.append(.change(plan.changes))
        if !delaysCommits { try commitPending() }
    }

    private func keyIndex(of offset: Int64) -> Int { firstIndex(below: keys.count) { keys[$0].offset >= offset } }

    private func holder(_ worker: UInt64) -> LockHolder { LockHolder(member: Name("w\(worker)"), session: worker) }
}
