import Environment
import Journal
import NIOCore
import Raft
import SimulatedDisk
import Synchronization

@testable import Replication

/// A node of one core with one group, driven by hand: its disk outlives it.
final class TestNode {
    let id: VoterID
    let limits: Limits
    private(set) var disk: SimulatedDisk
    private(set) var world: TestWorld
    private(set) var core: ReplicationCore?
    private(set) var machine: NumbersMachine
    private var client: Client?
    private let first: Configuration
    static let group = RaftGroupID(7)

    init(_ node: Int32, first: Configuration, limits: Limits, seed: UInt64) throws {
        id = VoterID(node: NodeID(node), directory: UInt64(node))
        self.limits = limits
        self.first = first
        disk = SimulatedDisk(seed: seed)
        world = TestWorld(disk: disk)
        machine = NumbersMachine(disk: disk)
        try start()
    }

    var replica: Replica? { core?.replica(Self.group) }

    /// Starts over what is on the disk, as a node does.
    func start(afterPowerLoss: Bool? = nil) throws {
        if let afterPowerLoss { disk = afterPowerLoss ? disk.crash() : disk.kill() }
        world = TestWorld(disk: disk, at: world.now)
        machine = NumbersMachine(disk: disk)
        let inbox = Inbox<ReplicationCore>(host: world, core: 0)
        let client = Client(inbox)
        self.client = client
        let opened = try Journal.open(
            disk: disk, lane: world.journal, limits: limits.journal, random: SeededRandom(seed: UInt64(id.node.rawValue)), client: client)
        let core = ReplicationCore(
            index: 0, voter: id, environment: world, inbox: inbox, journal: opened.journal, peers: world,
            leaders: LeaderTable(cores: world, now: { .origin }), limits: limits)
        let mark = try machine.load() ?? .initial(first)
        let journaled = opened.groups[Self.group] ?? RecoveredGroup()
        let entry = journaled.entries.first { $0.index == mark.index }
        let continues = (journaled.released.index == mark.index ? journaled.released.term : entry?.term) == mark.term
        if !continues { try disk.syncPath("numbers") }
        var hardState = journaled.hardState ?? .initial
        if hardState.term < mark.term { hardState = HardState(term: mark.term, vote: nil) }
        let recovered = Recovered(
            hardState: hardState, mark: mark, entries: continues ? journaled.entries.filter { $0.index > mark.index } : [])
        machine.replica = try core.add(Self.group, machine: machine, recovered: recovered, restartsJournal: !continues)
        self.core = core
    }

    /// Adds another, empty group. A restart does not reopen it.
    func add(_ group: RaftGroupID) throws -> NumbersMachine {
        let machine = NumbersMachine(disk: disk, directory: "numbers-\(group)")
        machine.replica = try core?.add(group, machine: machine, recovered: .fresh(first), restartsJournal: true)
        return machine
    }

    func stop() { core = nil }

    /// Lets time pass, and the lanes do what they have.
    func turn(by step: Duration = .milliseconds(10)) {
        world.advance(by: step)
        _ = core?.turn(at: world.now)
        world.journal.drain()
        world.background.drain()
    }

    private final class Client: JournalClient {
        let inbox: Inbox<ReplicationCore>
        init(_ inbox: Inbox<ReplicationCore>) { self.inbox = inbox }
        func journaled(core: Int, batches: [UInt64]) { inbox.post { $0.journaled(batches) } }
        func checkpointWanted(_ groups: [RaftGroupID]) { inbox.post { $0.checkpoint(groups) } }
        func journalFailed(_ reason: String) { violated("a test's journal does not fail: \(reason)") }
    }
}

/// What a test's node has of the world.
final class TestWorld: NodeEnvironment, Clock, CoreHost, PeerLinks {
    let jobs = RecurringJobs()
    private struct State {
        var now: Instant
        var sent: [(to: NodeID, frame: PeerFrame)] = []
        var crash: String?
        var logged: [String] = []
    }

    let disk: any Disk
    let journal = HandLane()
    let background = HandLane()
    private let state: Mutex<State>

    init(disk: any Disk, at now: Instant = .origin) {
        self.disk = disk
        state = Mutex(State(now: now))
    }

    var clock: any Clock { self }
    var cores: any CoreHost { self }
    var journalLane: any Lane { journal }
    var backgroundLane: any Lane { background }
    var readLane: any Lane { background }
    var now: Instant { state.withLock { $0.now } }
    var wallTime: WallTime { WallTime(milliseconds: 0) }
    var coreCount: Int { 1 }
    /// Why the node ended itself.
    var crashReason: String? { state.withLock { $0.crash } }

    func advance(by step: Duration) { state.withLock { $0.now = $0.now + step } }
    func wake(core: Int) {}
    func random(for part: String) -> SeededRandom { SeededRandom(seed: 5) }
    func crash(_ reason: String) { state.withLock { $0.crash = $0.crash ?? reason } }
    var logged: [String] { state.withLock { $0.logged } }
    func log(_ level: LogLevel, _ message: @autoclosure () -> String) {
        let message = message()
        state.withLock { $0.logged.append(message) }
    }
    func send(_ frame: PeerFrame, to node: NodeID) { state.withLock { $0.sent.append((node, frame)) } }

    func takeSent() -> [(to: NodeID, frame: PeerFrame)] {
        state.withLock { state in
            defer { state.sent = [] }
            return state.sent
        }
    }
}

/// A lane whose jobs wait until the test runs them.
final class HandLane: Lane {
    private let jobs = Mutex<[@Sendable () -> Void]>([])

    func run(_ job: @escaping @Sendable () -> Void) { jobs.withLock { $0.append(job) } }

    func drain() {
        while let job = jobs.withLock({ $0.isEmpty ? nil : $0.removeFirst() }) { job() }
    }
}
