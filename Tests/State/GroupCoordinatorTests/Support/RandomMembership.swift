import Coordination
import Environment
import KafkaMessages
import KafkaProtocol
import NIOCore
import Testing

@testable import GroupCoordinator

/// Consumers of one group that do anything in any order: join, sync, beat, leave, die, come back, with the coordinator moving at any
/// moment. What they are told is held against what a group promises.
final class RandomMembership {
    /// A client process. It is never started again: another takes over its instance id.
    final class Consumer {
        enum State {
            case idle
            case joining(Answer<JoinGroupResponse>)
            case syncing(Answer<SyncGroupResponse>)
            case working
            case dead
        }

        let number: Int
        let member: TestMember
        var state = State.idle
        /// Of the leader's answer: whom it assigns to.
        var toAssign: [String] = []

        init(_ number: Int, _ member: TestMember) {
            self.number = number
            self.member = member
        }

        var isDead: Bool { if case .dead = state { true } else { false } }
    }

    static let partitions = 12
    let coordinator: TestCoordinator
    private(set) var consumers: [Consumer] = []
    /// Who was told to own a partition in a generation.
    private var owners: [Owned: Consumer] = [:]
    private(set) var breaches: [String] = []
    private var random: SeededRandom
    private var heartbeats: [Answer<HeartbeatResponse>] = []
    private var joins: [Answer<JoinGroupResponse>] = []
    private var syncs: [Answer<SyncGroupResponse>] = []

    private struct Owned: Hashable {
        var generation: Int32
        var partition: Int
    }

    init(seed: UInt64) {
        random = SeededRandom(seed: seed)
        var limits = GroupLimits()
        limits.joinQuiet = .milliseconds(Int64.random(in: 0...20, using: &random))
        limits.joinWaitMax = .milliseconds(Int64.random(in: 0...200, using: &random))
        limits.deadlinesPerTurn = Int.random(in: 1...10, using: &random)
        coordinator = TestCoordinator(limits: limits, seed: seed)
    }

    /// Chaos, then a quiet time in which all must come together, then silence in which all must be answered and forgotten.
    func run(steps: Int) {
        for _ in 0..<6 { start() }
        for _ in 0..<steps { step() }
        for _ in 0..<300 {
            for consumer in living { act(consumer) }
            coordinator.advance(.milliseconds(500))
        }
        checkConverged()
        for consumer in consumers { consumer.state = .dead }
        if random.chance(0.5) { coordinator.changeLeader() }
        coordinator.advance(.seconds(700))
        checkForgotten()
    }

    private var living: [Consumer] { consumers.filter { !$0.isDead } }

    private func start(instance: String? = nil) {
        let number = consumers.count
        let instance = instance ?? (random.chance(0.3) ? "i\(number)" : nil)
        // All of one client id: it identifies nobody.
        let member = TestMember(coordinator, client: "app", connection: UInt64(number), instance: instance)
        member.session = Int32.random(in: 1000...30_000, using: &random)
        member.rebalance = Int32.random(in: 1000...30_000, using: &random)
        member.version = instance == nil ? Int16.random(in: 0...9, using: &random) : Int16.random(in: 5...9, using: &random)
        if random.chance(0.3) { member.protocols.append(("sticky", [1])) }
        consumers.append(Consumer(number, member))
    }

    private func step() {
        let choice = Int.random(in: 0..<100, using: &random)
        let alive = living
        guard let one = alive.isEmpty ? nil : alive[Int.random(in: 0..<alive.count, using: &random)] else { return start() }
        switch choice {
        case 0..<62: act(one)
        case 62..<80: coordinator.advance(.milliseconds(Int64.random(in: 0...600, using: &random)))
        case 80..<82: coordinator.advance(.seconds(Int64.random(in: 1...20, using: &random)))
        case 82..<85: coordinator.changeLeader()
        case 85..<88 where alive.count < 10: start()
        case 88..<90:
            let id = one.member.id
            let code = one.member.leave(version: one.member.instance == nil ? Int16.random(in: 0...5, using: &random) : 3)
            if code == ErrorCode.none, coordinator.group("g")?.members[id] != nil {
                breaches.append("\(one.number) left and is still in the log")
            }
            one.state = .dead
        case 90..<92:
            one.state = .dead
            if random.chance(0.7) { one.member.disconnect() }
        case 92..<94: if let instance = one.member.instance { start(instance: instance) }
        case 94..<96:
            one.member.protocols[0].1 = [UInt8.random(in: 0...9, using: &random)]
            join(one)
        case 96..<98: actAsZombie()
        default: one.member.client.connection = ConnectionID(core: 1, serial: random.next())
        }
    }

    /// What a client does next.
    private func act(_ consumer: Consumer) {
        let member = consumer.member
        switch consumer.state {
        case .dead: return
        case .idle: join(consumer)
        case .joining(let response):
            guard response.result != nil else { return }
            entered(consumer, response)
        case .syncing(let response):
            guard response.result != nil else { return }
            synced(consumer, response)
        case .working:
            checkCommit(consumer)
            let response = member.heartbeat(holdFor: random.chance(0.5) ? .seconds(2) : nil)
            heartbeats.append(response)
            guard let code = response.value?.errorCode, code != .none else { return }
            rejoin(consumer, code)
        }
    }

    private func join(_ consumer: Consumer) {
        let response = consumer.member.sendJoin()
        joins.append(response)
        consumer.state = .joining(response)
    }

    private func rejoin(_ consumer: Consumer, _ code: ErrorCode) {
        switch code {
        case .fencedInstanceId:
            consumer.state = .dead
            return
        case .unknownMemberId: consumer.member.id = ""
        default: break
        }
        consumer.state = .idle
    }

    private func entered(_ consumer: Consumer, _ answer: Answer<JoinGroupResponse>) {
        guard let response = answer.value else {
            consumer.state = .idle
            return
        }
        if response.errorCode == .memberIdRequired {
            if consumer.member.version < 4 { breaches.append("MEMBER_ID_REQUIRED below v4") }
            consumer.member.id = response.memberId
            return join(consumer)
        }
        guard consumer.member.enter(answer) else { return rejoin(consumer, response.errorCode) }
        consumer.toAssign = response.skipAssignment ? [] : response.members.map(\.memberId)
        sync(consumer)
    }

    private func sync(_ consumer: Consumer) {
        var assignments: [String: Bytes] = [:]
        let members = consumer.toAssign
        for (index, id) in members.enumerated() {
            assignments[id] = Bytes((0..<Self.partitions).filter { $0 % members.count == index }.map { UInt8($0) })
        }
        let response = consumer.member.sync(assignments)
        syncs.append(response)
        consumer.state = .syncing(response)
    }

    private func synced(_ consumer: Consumer, _ answer: Answer<SyncGroupResponse>) {
        guard let response = answer.value else { return sync(consumer) }
        guard response.errorCode == .none else { return rejoin(consumer, response.errorCode) }
        consumer.state = .working
        for partition in response.assignment.readableBytesView {
            let owned = Owned(generation: consumer.member.generation, partition: Int(partition))
            if let other = owners[owned], other !== consumer,
                other.member.instance == nil || other.member.instance != consumer.member.instance
            {
                breaches.append(
                    "partition \(partition) of generation \(owned.generation) is owned by \(other.number) and \(consumer.number)")
            }
            owners[owned] = consumer
        }
    }

    /// Whoever is not of the newest generation is refused, but for who joins the next and knows its number, as in Kafka.
    private func checkCommit(_ consumer: Consumer) {
        let member = consumer.member
        let group = coordinator.group(member.group)
        let alive = coordinator.logic.classic.table.live[member.group]
        let joins = if case .preparing = alive?.phase { alive?.members[member.id] != nil } else { false }
        let isCurrent = (group?.members[member.id] != nil || joins) && group?.generation == member.generation
        if member.commitRefusal() == nil, !isCurrent {
            breaches.append("a commit of \(consumer.number) in generation \(member.generation) was accepted in \(group?.generation ?? 0)")
        }
    }

    /// A process that everybody thinks dead sends on.
    private func actAsZombie() {
        let dead = consumers.filter { $0.isDead && $0.member.generation > 0 }
        guard !dead.isEmpty else { return }
        checkCommit(dead[Int.random(in: 0..<dead.count, using: &random)])
    }

    private func checkConverged() {
        let group = coordinator.group("g")
        let members = living
        guard !members.isEmpty else { return }
        if coordinator.state("g") != "Stable" { breaches.append("the group is \(coordinator.state("g")) after a quiet time") }
        var owned: [Int] = []
        for consumer in members {
            guard case .working = consumer.state, consumer.member.generation == group?.generation else {
                breaches.append("\(consumer.number) is left out: \(consumer.state) in \(consumer.member.generation)")
                continue
            }
            owned += (group?.members[consumer.member.id]?.assignment ?? []).map { Int($0) }
        }
        if owned.sorted() != Array(0..<Self.partitions) { breaches.append("partitions are owned so: \(owned.sorted())") }
    }

    private func checkForgotten() {
        let open = heartbeats.filter(\.isOpen).count + joins.filter(\.isOpen).count + syncs.filter(\.isOpen).count
        if open > 0 { breaches.append("\(open) requests were never answered") }
        if !coordinator.logic.classic.table.live.isEmpty || coordinator.logic.classic.table.deadlines.next != nil {
            breaches.append("something is kept of nobody")
        }
        if coordinator.group("g")?.members.isEmpty == false { breaches.append("dead members are kept") }
    }
}
