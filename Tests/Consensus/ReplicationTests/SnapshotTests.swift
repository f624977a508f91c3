import Environment
import NIOCore
import Raft
import TestTraits
import Testing

@testable import Replication

/// One node that leads alone, and one that knows nobody: it becomes a learner, then a voter, by snapshot.
@Suite struct SnapshotTests {
    private static func limits(pieceBytes: Int = 64) -> Limits {
        var limits = Limits()
        limits.raft.appliedEntriesKept = 0
        limits.snapshots.pieceBytesMax = pieceBytes
        return limits
    }

    /// Moves frames between the nodes; `filter` says how often each arrives.
    private func run(_ nodes: [TestNode], turns: Int, filter: (PeerFrame) -> Int = { _ in 1 }, until done: () -> Bool = { false }) {
        for _ in 0..<turns {
            if done() { return }
            for node in nodes { node.turn() }
            for node in nodes {
                for (to, frame) in node.world.takeSent() {
                    for _ in 0..<filter(frame) { nodes.first { $0.id.node == to }?.core?.receive(frame) }
                }
            }
        }
    }

    private func propose(_ count: Int, at node: TestNode, from first: UInt64 = 0) throws {
        for number in first..<first + UInt64(count) {
            _ = try #require(node.replica).propose(ByteBuffer(integer: number))
            node.turn()
        }
        for _ in 0..<4 { node.turn() }
    }

    /// A leader with `count` numbers, and a new node it has as a learner.
    private func pair(_ count: Int, limits: Limits = limits(), seed: UInt64 = 1) throws -> (leader: TestNode, new: TestNode) {
        let first = Configuration(voters: [VoterID(node: NodeID(1), directory: 1)])
        let leader = try TestNode(1, first: first, limits: limits, seed: seed)
        for _ in 0..<5 { leader.turn() }
        try propose(count, at: leader)
        let new = try TestNode(2, first: Configuration(voters: []), limits: limits, seed: seed + 1)
        let replica = try #require(leader.replica)
        _ = try replica.raft.proposeConfiguration(voters: [leader.id], learners: [new.id])
        leader.core?.markDirty(replica)
        return (leader, new)
    }

    @Test func aNodeThatKnowsNobodyCatchesUpBySnapshotAndBecomesAVoter() throws {
        let (leader, new) = try pair(100)
        run([leader, new], turns: 500, until: { new.machine.numbers.count == 100 })
        #expect(new.machine.numbers == Array(0..<100))
        #expect(new.replica?.configuration.learners == [new.id])
        let replica = try #require(leader.replica)
        _ = try replica.raft.proposeConfiguration(voters: [leader.id, new.id], learners: [])
        leader.core?.markDirty(replica)
        run([leader, new], turns: 100)
        _ = try replica.propose(ByteBuffer(integer: UInt64(100)))
        run([leader, new], turns: 100)
        #expect(new.machine.numbers == Array(0...100))
        #expect(new.replica?.configuration.voters == [leader.id, new.id])
    }

    @Test func aLaterOfferIsFetchedAfterDelayedEntriesHaveReplacedTheEarlierSnapshot() throws {
        let (leader, new) = try pair(3)
        (leader.machine.hasRecords, new.machine.needsRecords) = (true, true)
        run([leader, new], turns: 500, until: { new.machine.recordBytes > 0 })
        let first = try #require(new.replica?.fetch?.intake?.mark)
        func deliver(_ kind: RaftMessage.Kind) {
            let message = RaftMessage(from: leader.id, to: new.id, term: first.term, kind: kind)
            new.core?.receive(PeerFrame(messages: [.init(group: TestNode.group, message: message)]))
            for _ in 0..<4 { new.turn() }
        }
        let later = SnapshotMark(index: first.index.next, term: first.term, configuration: first.configuration)
        deliver(.snapshotOffer(later))
        let entries = (1...first.index.rawValue).map {
            LogEntry(index: LogIndex($0), term: first.term, kind: .empty, payload: ByteBuffer())
        }
        deliver(.append(Append(previous: LogPosition(index: .zero, term: .zero), commit: first.index, entries: entries)))
        try #require(new.replica?.applied == first.index)
        #expect(new.replica?.fetch?.wanted == nil)
        deliver(.snapshotOffer(later))
        #expect(new.replica?.fetch?.wanted == later.index)
    }

    @Test func aFullDiskDelaysASnapshotAndIsLoggedOnce() throws {
        var limits = Self.limits()
        limits.journal.freeBytesReserve = 0
        let (leader, new) = try pair(100, limits: limits)
        let hasBegun = { if case .head(_?)? = new.replica?.fetch?.phase { true } else { false } }
        run([leader, new], turns: 500, until: hasBegun)
        #expect(new.machine.numbers.isEmpty)
        new.disk.fill(leaving: 100)
        run([leader, new], turns: 300)
        #expect(new.machine.numbers.isEmpty && new.world.crashReason == nil)
        #expect(new.world.logged.count { $0.contains("cannot be installed") } == 1)
        new.disk.faults.capacity = .max
        run([leader, new], turns: 300, until: { new.machine.numbers.count == 100 })
        #expect(new.machine.numbers.count == 100)
        #expect(new.world.logged.count { $0.contains("after a delay") } == 1)
        #expect(new.world.logged.count { $0.contains("cannot be installed") } == 1)
    }

    @Test(arguments: 1...20 as ClosedRange<UInt64>)
    func piecesMayBeLostAndRepeated(seed: UInt64) throws {
        var random = SeededRandom(seed: seed)
        let (leader, new) = try pair(60, seed: seed)
        run([leader, new], turns: 6000) { frame in
            frame.lane == .bulk ? (random.chance(0.3) ? 0 : random.chance(0.3) ? 2 : 1) : 1
        } until: {
            new.machine.numbers.count == 60
        }
        #expect(new.machine.numbers == Array(0..<60))
        #expect(new.world.crashReason == nil && leader.world.crashReason == nil)
    }

    /// A restart of either side, after each number of turns.
    @Test(.slow, arguments: 1..<40)
    func aRestartOfEitherSideIsSurvived(turns: Int) throws {
        for (seed, who) in [(UInt64(1), 0), (2, 1), (3, 1)] {
            let (leader, new) = try pair(60, seed: seed * 100 + UInt64(turns))
            run([leader, new], turns: turns)
            try [leader, new][who].start(afterPowerLoss: seed != 3)
            run([leader, new], turns: 3000, until: { new.machine.numbers.count == 60 })
            #expect(new.machine.numbers == Array(0..<60))
            #expect(new.world.crashReason == nil && leader.world.crashReason == nil)
            // What was installed is on its disk.
            new.stop()
            try new.start(afterPowerLoss: true)
            run([leader, new], turns: 100)
            #expect(new.machine.numbers == Array(0..<60))
        }
    }

    @Test func aSnapshotBegunIsFinishedThoughTheLeaderGoesOn() throws {
        let (leader, new) = try pair(200, limits: Self.limits(pieceBytes: 16))
        var next: UInt64 = 200
        let advance = {
            // Each turn the offer moves on.
            if next < 1000 {
                do { _ = try leader.replica?.propose(ByteBuffer(integer: next)) } catch { Issue.record("\(error)") }
                next += 1
            }
            return new.machine.numbers.count >= 200
        }
        run([leader, new], turns: 4000, until: advance)
        #expect(next < 1000, "the goal moved until the leader stopped")
        #expect(new.machine.numbers.count >= 200 && new.machine.numbers.count <= Int(next))
    }

    /// The source keeps a head for as long as it is requested. A follower that requested it again after its records were deleted would
    /// never get further.
    @Test func aHeadWhoseRecordsAreGoneIsNotAskedForAgain() throws {
        let (leader, new) = try pair(100)
        new.machine.needsRecords = true
        var asked: [LogIndex] = []
        var given: [LogIndex] = []
        var next: UInt64 = 100
        run([leader, new], turns: 400) { frame in
            for message in frame.snapshots {
                if case .ask(.head(let index)) = message.content { asked.append(index) }
                if case .answer(.head(let mark, 0, _, _)) = message.content { given.append(mark.index) }
            }
            return 1
        } until: {
            do { _ = try leader.replica?.propose(ByteBuffer(integer: next)) } catch { Issue.record("\(error)") }
            next += 1
            return given.count >= 5
        }
        #expect(given.count >= 5)
        #expect(zip(given, given.dropFirst()).allSatisfy { $0 < $1 })
        #expect(zip(given, asked.dropFirst()).allSatisfy { $0 < $1 })
    }

    /// After a power loss the source may lack records that its own head listed, and may be unable to commit them again without this
    /// follower.
    @Test func aFollowerStartsOverWhenItsSourceHasLostTheRecords() throws {
        let (leader, new) = try pair(10)
        leader.machine.hasLostRecords = true
        new.machine.needsRecords = true
        run([leader, new], turns: 500, until: { new.replica?.fetch?.intake != nil })
        try #require(new.replica?.fetch?.intake != nil, "the follower has the head and waits for its records")
        // The next head is complete without records.
        new.machine.needsRecords = false
        run([leader, new], turns: 1000, until: { new.machine.numbers.count == 10 })
        #expect(new.machine.numbers == Array(0..<10))
    }

    /// One snapshot is fetched at a time. Two groups are written so quickly that each needs a new snapshot as soon as it has installed one.
    @Test func busyGroupsDoNotStarveAnotherGroupsSnapshot() throws {
        var limits = Self.limits()
        limits.snapshots.fetchesMax = 1
        let (leader, new) = try pair(100, limits: limits)
        // Their ids are lower than that of the idle group.
        let groups = [RaftGroupID(5), RaftGroupID(6)]
        let busy = try groups.map { try #require(try leader.add($0).replica) }
        let copies = try groups.map { try new.add($0) }
        for _ in 0..<5 { leader.turn() }
        for replica in busy {
            for number in 0..<100 as Range<UInt64> { _ = try replica.propose(ByteBuffer(integer: number)) }
            _ = try replica.raft.proposeConfiguration(voters: [leader.id], learners: [new.id])
            leader.core?.markDirty(replica)
        }
        for _ in 0..<5 { leader.turn() }
        var sizes: [Set<Int>] = [[], []]
        for number in 0..<400 as Range<UInt64> {
            for replica in busy { _ = try replica.propose(ByteBuffer(integer: number)) }
            run([leader, new], turns: 1)
            for (index, copy) in copies.enumerated() { sizes[index].insert(copy.numbers.count) }
        }
        try #require(sizes.allSatisfy { $0.count > 2 }, "each busy group has installed several snapshots")
        #expect(new.machine.numbers.count == 100)
    }

    @Test func piecesThatTakeLongerThanTheTimeoutAreStillReceived() throws {
        let limits = Self.limits(pieceBytes: 256 << 10)
        let (leader, new) = try pair(10, limits: limits)
        leader.machine.hasRecords = true
        new.machine.needsRecords = true
        var delayed: [(arrival: Instant, frame: PeerFrame)] = []
        func delay(_ frame: PeerFrame) -> Int {
            guard frame.snapshots.contains(where: { if case .answer(.records) = $0.content { true } else { false } }) else { return 1 }
            delayed.append((new.world.now + limits.snapshots.answerMax * 3, frame))
            return 0
        }
        // Fifteen seconds, in which ten pieces could arrive.
        for _ in 0..<1500 {
            run([leader, new], turns: 1, filter: delay)
            while let first = delayed.first, first.arrival <= new.world.now { new.core?.receive(delayed.removeFirst().frame) }
        }
        #expect(Int(new.machine.recordBytes) / limits.snapshots.pieceBytesMax >= 5)
    }

    @Test func aRaisedLimitOverridesTheDisksPace() throws {
        var limits = Self.limits()
        limits.snapshots.bytesPerSecond = 2 * SnapshotLimits().bytesPerSecond
        let (leader, new) = try pair(10, limits: limits)
        new.disk.faults.backgroundRate = 1
        leader.machine.hasRecords = true
        new.machine.needsRecords = true
        let wanted = 20 * limits.snapshots.pieceBytesMax
        run([leader, new], turns: 2300, until: { Int(new.machine.recordBytes) >= wanted })
        #expect(Int(new.machine.recordBytes) >= wanted)
    }

    /// Whoever gives records serves clients beside it.
    @Test(arguments: [false, true])
    func recordsComeAtABoundedRate(isSetByDisk: Bool) throws {
        var limits = Self.limits()
        let rate = 10 * limits.snapshots.pieceBytesMax
        limits.snapshots.bytesPerSecond = isSetByDisk ? 10 * rate : rate
        let (leader, new) = try pair(10, limits: limits)
        new.disk.faults.backgroundRate = Int64(isSetByDisk ? rate : 10 * rate)
        leader.machine.hasRecords = true
        new.machine.needsRecords = true
        run([leader, new], turns: 2000, until: { new.machine.recordBytes > 0 })
        let before = new.machine.recordBytes
        run([leader, new], turns: 300)
        // Three seconds.
        let pieces = Int(new.machine.recordBytes - before) / limits.snapshots.pieceBytesMax
        #expect(20...30 ~= pieces, "\(pieces) pieces")
    }
}
