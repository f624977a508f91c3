import Coordination
import Environment
import Glibc
import NIOCore

@testable import GroupCoordinator

/// Records of a shard with few groups, members and topics, so that they meet; now and then with values from the ends of their ranges.
struct RandomRecords {
    var random: SeededRandom
    private var clock: Int64 = 1_790_000_000_000

    init(seed: UInt64) { random = SeededRandom(seed: seed) }

    mutating func record() -> GroupRecord {
        clock += number(0...100_000)
        return GroupRecord(group: pick(["orders", "payments", "", "grüße-an-alle-verbraucher-der-welt"]), change())
    }

    mutating func records(_ count: Int) -> [GroupRecord] { (0..<count).map { _ in record() } }

    private mutating func change() -> GroupRecord.Change {
        switch number(0...26) {
        case 0...2: .generation(generation())
        case 3...4: .assignment(generation: generationNumber(), byMember: assignments(), syncMilliseconds: number(0...5000))
        case 5...6: .membersRemoved(some { $0.memberID() }, at: time())
        case 7: .memberReplaced(old: memberID(), with: member())
        case 8...16: .offsets(some { $0.offsetChange() }, at: WallTime(milliseconds: clock))
        case 17...18: .offsetsRemoved(some { $0.partition() })
        case 19...21:
            .transactionalOffsets(
                some { $0.offsetChange() }, in: GroupTransaction(producerID: number(1...3), number: UInt64(number(1...5))),
                at: WallTime(milliseconds: clock))
        case 22...23:
            .transactionEnded(
                GroupTransaction(producerID: number(1...3), number: UInt64(number(1...5))), commits: number(0...1) == 1,
                at: WallTime(milliseconds: clock))
        case 24...25: .latestPendingOffsets(some { $0.partition() }, producerID: number(1...3))
        default: .deleted
        }
    }

    mutating func historyChange() -> OffsetHistoryChange {
        let (id, kind): (UInt32, OffsetHistoryEntry.Kind) = (pick([1, 2, 3, .max]), pick([.sample, .reset, .groupDeleted, .topicDeleted]))
        switch number(0...5) {
        case 0: return .extended(id: id, payload: bytes())
        case 1: return .amended(id: id, kind: kind, isIncomplete: pick([false, true]))
        case 2: return .dropped(ids: some { $0.pick([1, 2, 3, UInt32.max]) })
        default: return .added(OffsetHistoryEntry(time: time(), payload: bytes(), id: id, kind: kind))
        }
    }

    private mutating func generation() -> GroupRecord.Generation {
        GroupRecord.Generation(
            number: generationNumber(), protocolType: pick(["consumer", "connect"]), protocolName: pick(["range", "cooperative-sticky"]),
            leader: memberID(), members: some { $0.member() }, fact: fact())
    }

    private mutating func fact() -> RebalanceFact {
        RebalanceFact(
            generation: generationNumber(), begunAt: time(), causes: some { $0.cause() }, joinMilliseconds: number(-1...9999),
            lastToJoin: optional { $0.memberID() }, syncMilliseconds: optional { $0.number(0...9999) }, members: 3)
    }

    private mutating func cause() -> RebalanceCause {
        let kinds = RebalanceCause.Kind.allCases
        return RebalanceCause(
            kinds[Int(number(0...Int64(kinds.count - 1)))], member: memberID(), clientID: "rdkafka", instanceID: optional { $0.memberID() },
            detail: pick(["", "consumer poll timeout has expired"]), milliseconds: extreme())
    }

    private mutating func member() -> MemberImage {
        MemberImage(
            id: memberID(), instanceID: optional { $0.pick(["one", "two"]) }, clientID: "a-client-of-some-length", clientHost: "/10.0.0.7",
            sessionTimeoutMilliseconds: pick([45_000, .max, .min]), rebalanceTimeoutMilliseconds: 300_000,
            protocols: some { MemberProtocol(name: $0.pick(["range", "sticky"]), metadata: $0.bytes()) }, assignment: bytes())
    }

    private mutating func assignments() -> [String: Bytes] {
        var byMember: [String: Bytes] = [:]
        for _ in 0..<number(0...4) { byMember[memberID()] = bytes() }
        return byMember
    }

    private mutating func offsetChange() -> GroupRecord.OffsetChange {
        let expiresAt = optional { $0.time() }
        return GroupRecord.OffsetChange(
            partition(),
            CommittedOffset(
                offset: extreme(), leaderEpoch: pick([-1, 0, 7, .max]), metadata: pick(["", "m", "words of the client, of some length"]),
                committedAt: random.chance(0.8) ? WallTime(milliseconds: clock) : time(), expiresAt: expiresAt))
    }

    private mutating func partition() -> GroupPartition {
        GroupPartition(
            topic: pick(["orders", "a-topic-with-a-name-of-some-length", "tätigkeiten"]), partition: pick([0, 1, 2, 3, 17, .max, .min]))
    }

    private mutating func memberID() -> String { pick(["a", "b", "consumer-b3b1dd5c-9f6e-4a55-9d9a-1f6de2d2f0a4", ""]) }
    private mutating func generationNumber() -> Int32 { pick([1, 2, 3, 4, .max]) }
    private mutating func bytes() -> Bytes { (0..<number(0...20)).map { _ in UInt8(truncatingIfNeeded: random.next()) } }
    // One short of the least, which stands for "none" in memory; and never wrapping around when subtracted from the present.
    private mutating func time() -> WallTime { random.chance(0.9) ? WallTime(milliseconds: clock - 5) : WallTime(milliseconds: extreme()) }
    private mutating func extreme() -> Int64 { pick([0, 1, -1, 63, 64, 8191, 8192, 123_456_789_012, .max, .min + 1]) }

    mutating func number(_ range: ClosedRange<Int64>) -> Int64 { Int64.random(in: range, using: &random) }
    private mutating func pick<T>(_ values: [T]) -> T { values[Int(number(0...Int64(values.count - 1)))] }
    private mutating func optional<T>(_ make: (inout Self) -> T) -> T? { random.chance(0.5) ? make(&self) : nil }

    private mutating func some<T>(_ make: (inout Self) -> T) -> [T] {
        var values: [T] = []
        for _ in 0..<number(0...4) { values.append(make(&self)) }
        return values
    }
}

extension CoordinatorRecord {
    var encoded: ByteBuffer {
        var writer = EntryWriter(featureLevel: FeatureLevel.known.upperBound)
        encode(into: &writer)
        return writer.buffer
    }

    init(encoded: ByteBuffer) throws(EntryCodingError) {
        var reader = EntryReader(encoded)
        try self.init(from: &reader)
        if reader.buffer.readableBytes > 0 { throw EntryCodingError(description: "\(reader.buffer.readableBytes) bytes too many") }
    }
}

extension CoordinatorImage {
    var encoded: ByteBuffer {
        var writer = EntryWriter(featureLevel: featureLevel)
        encode(into: &writer)
        return writer.buffer
    }

    init(encoded: ByteBuffer) throws(EntryCodingError) {
        var reader = EntryReader(encoded)
        try self.init(from: &reader)
        if reader.buffer.readableBytes > 0 { throw EntryCodingError(description: "\(reader.buffer.readableBytes) bytes too many") }
    }

    init(replaying records: some Sequence<Record>) {
        self.init()
        for record in records { replay(record) }
    }
}

/// Which seeds a random test runs.
enum GroupSeeds {
    /// `MARTLET_SEEDS=A..B` (both included), or else the few that every run does.
    static func chosen(_ smoke: ClosedRange<UInt64>) -> ClosedRange<UInt64> {
        guard let text = getenv("MARTLET_SEEDS").map({ String(cString: $0) }) else { return smoke }
        let ends = text.split(separator: ".", omittingEmptySubsequences: true).compactMap { UInt64($0) }
        guard let first = ends.first, let last = ends.last, first <= last else { return smoke }
        return first...last
    }

    static func repeatIt(_ seed: UInt64, _ suite: String) -> String {
        "repeat: MARTLET_SEEDS=\(seed)..\(seed) swift test --filter \(suite)"
    }
}
