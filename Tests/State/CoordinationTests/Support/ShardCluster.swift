import Coordination
import Environment
import Journal
import NIOCore
import Raft
import Replication
import SimulatedDisk
import Synchronization

/// Nodes with one core and one shard each. Nothing moves but by ``step()``: turns, syncs and messages happen when the test says.
final class ShardCluster {
    typealias Shard = CoordinatorShard<Registers>

    static let group = RaftGroupID(1)

    final class Node {
        let id: NodeID
        let world: NodeWorld
        var core: ReplicationCore
        var shard: Shard
        var journaled = RecordingJournalListener()
        /// Whether its disk and its network work.
        var isCut = false

        init(id: NodeID, world: NodeWorld, core: ReplicationCore, shard: Shard, journaled: RecordingJournalListener) {
            self.id = id
            self.world = world
            self.core = core
            self.shard = shard
            self.journaled = journaled
        }
    }

    private(set) var nodes: [Node] = []
    private let post = Post()
    private let time = TestTime()
    private let voters: [VoterID]
    private let limits: Limits

    init(_ count: Int, limits: Limits = Limits(), faults: DiskFaults = .none) throws {
        var limits = limits
        // Time stands still while the cluster settles.
        limits.raft.commitNoticeInterval = .zero
        self.limits = limits
        voters = (1...count).map { VoterID(node: NodeID(Int32($0)), directory: UInt64($0)) }
        for voter in voters {
            nodes.append(
                try start(voter, NodeWorld(disk: SimulatedDisk(seed: voter.directory, faults: faults), time: time, seed: voter.directory)))
        }
    }

    private func start(_ voter: VoterID, _ world: NodeWorld) throws -> Node {
        let news = RecordingJournalListener()
        let opened = try Journal.open(
            disk: world.simulatedDisk, lane: world.lane, limits: limits.journal, random: SeededRandom(seed: 5), client: news)
        let core = ReplicationCore(
            index: 0, voter: voter, environment: world, inbox: Inbox(host: world.cores, core: 0), journal: opened.journal,
            peers: Links(post: post, from: voter.node), leaders: LeaderTable(cores: world.cores, now: { .origin }), limits: limits)
        let found = opened.groups[Self.group] ?? RecoveredGroup()
        let checkpoint = try Shard.readCheckpoint(of: Self.group, from: world.simulatedDisk)
        let mark = checkpoint?.mark ?? .initial(Configuration(voters: voters))
        let shard = Shard(
            group: Self.group, logic: Registers(), image: checkpoint?.image ?? Registers.Image(), cluster: EmptyCluster(),
            performer: EffectRecorder(), environment: world)
        shard.replica = try core.add(
            Self.group, machine: shard,
            recovered: Recovered(
                hardState: found.hardState ?? HardState(term: mark.term, vote: nil), mark: mark,
                entries: found.entries.filter { $0.index > mark.index }))
        return Node(id: voter.node, world: world, core: core, shard: shard, journaled: news)
    }

    /// The power of a node goes, and it starts again.
    func restart(_ index: Int) throws {
        let old = nodes[index]
        nodes[index] = try start(voters[index], NodeWorld(disk: old.world.simulatedDisk.crash(), time: time, seed: voters[index].directory))
    }

    var now: Instant { time.now }

    /// A turn of every node without the disks: what is proposed stays so.
    func turn() {
        for node in nodes where !node.isCut {
            _ = node.shard.timePassed(at: now)
            _ = node.core.turn(at: now)
        }
    }

    /// Turns, syncs and messages until nothing is left to do.
    func settle() {
        for _ in 0..<50 {
            if settleOnce() { return }
        }
    }

    /// A turn of every node, what the disks have to do, and a delivery of messages.
    /// - Returns: whether there was nothing to do.
    @discardableResult
    func settleOnce() -> Bool {
        let wakes = nodes.map { $0.world.wakes.withLock { $0 } }
        turn()
        var isQuiet = wakes == nodes.map { $0.world.wakes.withLock { $0 } }
        for node in nodes where !node.isCut {
            if node.world.lane.drain() { isQuiet = false }
            let durable = node.journaled.take()
            isQuiet = isQuiet && durable.isEmpty
            node.core.journaled(durable)
        }
        for (frame, from, to) in post.take() {
            isQuiet = false
            guard let target = nodes.first(where: { $0.id == to }), !target.isCut else { continue }
            guard nodes.first(where: { $0.id == from })?.isCut == false else { continue }
            target.core.receive(frame)
        }
        return isQuiet
    }

    func advance(by duration: Duration) {
        var left = duration
        while left > .zero {
            time.advance(by: .milliseconds(50))
            left -= .milliseconds(50)
            settle()
        }
    }

    /// Lets time pass until a node that is not cut off leads.
    func elect() -> Node? {
        for _ in 0..<200 {
            if let leader = nodes.first(where: { !$0.isCut && $0.shard.isLeading }) { return leader }
            advance(by: .milliseconds(50))
        }
        return nil
    }
}

/// The one clock of all nodes.
final class TestTime: Sendable {
    private let instant = Mutex<Instant>(.origin)

    var now: Instant { instant.withLock { $0 } }
    func advance(by duration: Duration) { instant.withLock { $0 = $0 + duration } }
}

/// What one node has of the world.
final class NodeWorld: NodeEnvironment {
    let jobs = RecurringJobs()
    let simulatedDisk: SimulatedDisk
    let lane = HeldLane()
    private let time: TestTime
    private let seed: UInt64
    let wakes = Mutex(0)
    let crashes = Mutex<[String]>([])

    init(disk: SimulatedDisk, time: TestTime, seed: UInt64) {
        self.seed = seed
        simulatedDisk = disk
        self.time = time
    }

    var clock: any Environment.Clock { WorldClock(now: time.now) }
    var disk: any Disk { simulatedDisk }
    var cores: any CoreHost { OneCore(world: self) }
    var journalLane: any Lane { lane }
    var backgroundLane: any Lane { lane }
    var readLane: any Lane { lane }
    func random(for part: String) -> SeededRandom { SeededRandom(seed: seed) }
    func crash(_ reason: String) { crashes.withLock { $0.append(reason) } }
    func log(_ level: LogLevel, _ message: @autoclosure () -> String) {}

    private struct WorldClock: Environment.Clock {
        var now: Instant
        var wallTime: WallTime { WallTime(milliseconds: now.nanoseconds / 1_000_000) }
    }

    private struct OneCore: CoreHost {
        let world: NodeWorld
        var coreCount: Int { 1 }
        func wake(core: Int) { world.wakes.withLock { $0 += 1 } }
    }
}

/// A lane whose jobs wait until the test runs them.
final class HeldLane: Lane {
    private let jobs = Mutex<[@Sendable () -> Void]>([])

    func run(_ job: @escaping @Sendable () -> Void) { jobs.withLock { $0.append(job) } }

    /// - Returns: whether there were any.
    func drain() -> Bool {
        var ran = false
        while true {
            guard let job = jobs.withLock({ $0.isEmpty ? nil : $0.removeFirst() }) else { return ran }
            ran = true
            job()
        }
    }
}

final class RecordingJournalListener: JournalClient {
    private let batches = Mutex<[UInt64]>([])

    func journaled(core: Int, batches: [UInt64]) { self.batches.withLock { $0 += batches } }
    func checkpointWanted(_ groups: [RaftGroupID]) {}
    func journalFailed(_ reason: String) { violated(reason) }

    func take() -> [UInt64] {
        batches.withLock { batches in
            defer { batches = [] }
            return batches
        }
    }
}

/// Frames under way.
final class Post: Sendable {
    private let frames = Mutex<[(PeerFrame, from: NodeID, to: NodeID)]>([])

    func add(_ frame: PeerFrame, from: NodeID, to: NodeID) { frames.withLock { $0.append((frame, from, to)) } }

    func take() -> [(PeerFrame, from: NodeID, to: NodeID)] {
        frames.withLock { frames in
            defer { frames = [] }
            return frames
        }
    }
}

struct Links: PeerLinks {
    let post: Post
    let from: NodeID

    func send(_ frame: PeerFrame, to node: NodeID) { post.add(frame, from: from, to: node) }
}
