import Coordination
import Environment
import KafkaProtocol
import NIOCore
import Replication
import Testing

@testable import TransactionCoordinator

/// Hosts the logic of one shard as a node does, without Raft: what is decided is committed at once, written and read, replayed on a second
/// image, and must leave both equal.
final class TestTransactions {
    private(set) var logic: Transactions
    private(set) var committed = TransactionsImage()
    private(set) var now = Instant(nanoseconds: 1_000_000_000)
    /// Outcomes that participants were told, in order.
    private(set) var told: [TransactionOutcome] = []
    private let producerIDs = ProducerIDs()
    var hasProducerIDs: Bool {
        get { producerIDs.areAvailable }
        set { producerIDs.areAvailable = newValue }
    }
    /// Transactions that a new leader was not sure of, in order.
    private(set) var doubted: [DoubtfulTransaction] = []
    /// Whether a participant has records of one; nil: it does not answer.
    var hasRecords: (DoubtfulTransaction, RaftGroupID) -> Bool? = { _, _ in false }
    /// Logs each outcome as feature level 9 did, which carries its participants over to the next transaction. A new leader then reads it.
    var carriesOver = false
    private var level: FeatureLevel { carriesOver ? FeatureLevel.carriedParticipants.lowerBound : FeatureLevel.known.lowerBound }
    /// The wall clock at the origin of ``now``, in milliseconds.
    var wallOrigin: Int64 = 1_700_000_000_000

    init(bytesMax: Int = .max) {
        logic = Transactions(
            settings: TransactionSettings(), producerIDs: producerIDs, memory: ShardMemory(bytesMax: bytesMax))
        logic.lead(committed, at: now, in: Cluster())
    }

    /// - Parameter isLost: another node takes over before the decision is committed.
    func perform(isLost: Bool = false, _ operation: (Transactions, inout TransactionDecision) -> Void) {
        var decision = TransactionDecision(
            now: now, wallTime: WallTime(milliseconds: wallOrigin + now.nanoseconds / 1_000_000), featureLevel: level)
        operation(logic, &decision)
        guard !isLost else {
            for answer in decision.answers { answer(.outcomeUnknown) }
            return changeLeader()
        }
        var audit = InvariantAudit()
        var isRewritten = false
        for var record in decision.records {
            TransactionInvariants.check(record, on: committed, &audit)
            if carriesOver, case .ending(let commits, let endedAs, let producer, let former, _) = record.change {
                let all = committed.transactions[record.name]?.participants.sorted() ?? []
                let change = TransactionRecord.Change.ending(
                    commits: commits, endedAs: endedAs, producer: producer, former: former, participants: all)
                record = TransactionRecord(record.name, at: record.at, change)
                isRewritten = true
            }
            committed.replay(read(record))
        }
        if committed.transactions.count < 20 { TransactionInvariants.check(logic, &audit) }
        #expect(audit.violations.isEmpty)
        #expect(isRewritten || committed == logic.image, "the pending image is what the log says")
        let before = doubted.count
        for effect in decision.effects {
            switch effect {
            case .sendMarkers(let outcomes): told += outcomes
            case .queryParticipants(let doubtful): doubted.append(doubtful)
            }
        }
        for answer in decision.answers { answer() }
        if isRewritten { return changeLeader() }
        for doubtful in doubted[before...] {
            for participant in doubtful.participants {
                guard let isOpen = hasRecords(doubtful, participant) else { continue }
                perform { $0.participantResponded(doubtful, isOpen: isOpen, in: participant, &$1) }
            }
        }
    }

    /// Commits a record that an election has logged. The logic sees it only after ``changeLeader()``.
    func commitWithoutLeader(_ record: TransactionRecord) {
        let time = WallTime(milliseconds: wallOrigin + now.nanoseconds / 1_000_000)
        committed.replay(read(TransactionRecord(record.name, at: time, record.change)))
    }

    private func read(_ record: TransactionRecord) -> TransactionRecord {
        var writer = EntryWriter(featureLevel: level)
        record.encode(into: &writer)
        var reader = EntryReader(writer.buffer)
        do {
            let read = try TransactionRecord(from: &reader)
            #expect(read == record && reader.buffer.readableBytes == 0)
            return read
        } catch {
            Issue.record("\(record) cannot be read: \(error)")
            return record
        }
    }

    /// Another node takes over, with what a checkpoint holds.
    func changeLeader() {
        logic.resign(.outcomeUnknown)
        logic = Transactions(settings: logic.settings, producerIDs: producerIDs, memory: logic.memory)
        var writer = EntryWriter(featureLevel: level)
        committed.encode(into: &writer)
        var reader = EntryReader(writer.buffer)
        do {
            let read = try TransactionsImage(from: &reader)
            committed.featureLevel = read.featureLevel
            #expect(read == committed)
            committed = read
        } catch {
            Issue.record("an image cannot be read: \(error)")
        }
        logic.lead(committed, at: now, in: Cluster())
    }

    func advance(_ duration: Duration) {
        let end = now + duration
        while let next = logic.nextDeadline, next <= end { runNextTurn() }
        now = end
    }

    /// Time passes until the next deadline.
    func runNextTurn() {
        now = max(now, logic.nextDeadline ?? now)
        perform { $0.timePassed(topics: Cluster(), &$1) }
    }

    private final class ProducerIDs: ProducerIDSource {
        var areAvailable = true
        private var last: Int64 = 1000

        func takeProducerID() -> Int64? {
            guard areAvailable else { return nil }
            last += 1
            return last
        }
    }

    private struct Cluster: ClusterContext {
        let hasSilentPeer = false

        func hasTopic(_ name: String) -> Bool { true }
    }

    // MARK: - Requests

    private final class Box<Value> { var value: Value? }

    func ask<Value>(_ operation: (Transactions, @escaping Reply<Value>, inout TransactionDecision) -> Void) -> Value? {
        let box = Box<Value>()
        perform { logic, decision in
            operation(
                logic,
                { result in
                    #expect(box.value == nil, "a request is answered once")
                    if case .success(let value) = result { box.value = value }
                }, &decision)
        }
        return box.value
    }

    func initialize(_ name: String = "t", timeout: Int32 = 60_000, as expected: ProducerIdentity? = nil) -> ProducerResult? {
        ask { $0.initialize(name, timeoutMilliseconds: timeout, as: expected, reply: $1, &$2) }
    }

    func join(_ producer: ProducerIdentity, _ groups: [UInt64], of name: String = "t") -> ErrorCode {
        let response: OpenTransactionResult? = ask { $0.join(name, producer, Set(groups.map { RaftGroupID($0) }), reply: $1, &$2) }
        switch response {
        case nil: return .unknownServerError
        case .success: return .none
        case .failure(let error): return error
        }
    }

    func end(_ producer: ProducerIdentity, commits: Bool, raisesEpoch: Bool = false, of name: String = "t") -> ProducerResult? {
        ask { $0.end(name, producer, commits: commits, raisesEpoch: raisesEpoch, reply: $1, &$2) }
    }

    /// Participants write the newest outcome.
    func write(_ name: String = "t") {
        guard let outcome = told.last(where: { $0.name == name }) else { return }
        perform { $0.markersWritten(name, outcome.serial, by: outcome.participants, &$1) }
    }

    func phase(_ name: String = "t") -> TransactionImage.Phase? { committed.transactions[name]?.phase }
}
