import AllFeatures
import ClusterMetadata
import Environment
import Gateway
import Node
import Replication
import SimulatedDisk
import Storage

/// One simulated node: its disk and clock, which survive restarts, and its running process, if any. A "life" is one incarnation.
final class SimulatedNode {
    let index: Int
    private(set) var configuration: NodeConfiguration
    let clock: SimulatedClock
    private(set) var disk: SimulatedDisk
    let slowdown = DiskSlowdown()
    private(set) var life = 0
    private(set) var alive: Alive?
    var hasDelayedWrites: Bool { alive?.cores.contains { $0.engine.all.contains { $0.inspector.delayedByteCount > 0 } } ?? false }
    /// Whether the machine is up, whether or not the process is running.
    private(set) var hasPower = true
    /// The simulated time until which the process is paused.
    var pausedUntil: Int64 = 0
    /// The events that arrived during the pause, in order.
    var held: [Event] = []
    /// Keeps the node from restarting until the faults are over.
    var staysDown = false
    /// Whether synced data was ever taken from the journal, or the disk was rolled back.
    var hasLostHistory = false
    /// Whether a checkpoint, or an entry that bypassed the journal, was ever damaged or removed.
    var hasLostGroup = false
    /// Set by a power loss or a change of disks, until a process that has recovered from it is killed.
    private(set) var mayHaveTornWrite = false
    private var random: SeededRandom
    /// One entry per incarnation, to check that none leaks after it has stopped.
    private(set) var lives: [EndedIncarnation] = []

    struct EndedIncarnation {
        /// Every component of a node retains the environment, so it stays alive if any of them leaks.
        weak var environment: SimulatedEnvironment?
    }

    /// The state of a running incarnation.
    final class Alive {
        let environment: SimulatedEnvironment
        let node: Node
        let cores: [NodeCore]
        let observers: [CoreObserver]
        /// Client sockets, by connection number.
        var sockets: [UInt64: SimulatedSocket] = [:]
        private var wasReady = false
        /// The simulated time of each core's current deadline event. Events for other times are stale.
        var deadlines: [Int64?]
        var spins = SpinCheck()
        /// By peer: the simulated time since which its machine has acknowledged no packet.
        var unacknowledgedSince: [Int: Int64] = [:]

        init(_ environment: SimulatedEnvironment, _ node: Node, _ cores: [NodeCore], _ observers: [CoreObserver]) {
            self.environment = environment
            self.node = node
            self.cores = cores
            self.observers = observers
            deadlines = Array(repeating: nil, count: cores.count)
        }

        /// Whether the node accepts clients. Like a real server, it does from the first time that it is ready.
        var isOpen: Bool {
            if !wasReady { wasReady = node.isReady }
            return wasReady
        }

        /// Whether the disk holds no sign of an earlier loss. The first flush overwrites a torn one.
        var hasRecovered: Bool {
            let ledger = node.history.ledger
            return !node.history.isRecovering && ledger.saved.loss == .intact && node.durableFlush > ledger.current.starts.last?.flush ?? 0
        }
    }

    /// When its last shortage of descriptors or inodes ends.
    var shortageEnd: Int64?

    /// Whether a response that arrives now may be from the time of a shortage.
    func hadShortage(before now: Int64) -> Bool { shortageEnd.map { now < $0 + 5_000_000_000 } ?? false }

    init(_ index: Int, configuration: NodeConfiguration, clock: SimulatedClock, disk: SimulatedDisk, random: SeededRandom) {
        self.index = index
        self.configuration = configuration
        self.clock = clock
        self.disk = disk
        self.random = random
    }

    /// Whether the machine is off. A paused or killed process leaves a kernel that acknowledges packets.
    var isPoweredOff: Bool { alive == nil && !hasPower }

    var key: NodeKey { NodeKey(node: index, life: life) }

    /// The time of day that the node's logic reads.
    var wallTime: WallTime { alive?.environment.clock.wallTime ?? clock.wallTime }

    /// The node's current Raft identity.
    var voter: VoterID { VoterID(node: configuration.id, directory: configuration.newDirectoryID ?? 0) }

    /// Gives the next incarnation an empty disk.
    func replaceDisk(seed: UInt64, directory: UInt64, faults: DiskFaults) {
        mount(SimulatedDisk(seed: seed, faults: faults), directory: directory)
    }

    /// Gives the next incarnation another disk.
    func mount(_ disk: SimulatedDisk, directory: UInt64) {
        invariant(alive == nil, "a disk is replaced while the node is down")
        self.disk = disk
        mayHaveTornWrite = true
        configuration.newDirectoryID = directory
    }

    /// The record that registers this node in the metadata.
    var record: NodeRecord {
        NodeRecord(
            id: configuration.id, directory: configuration.newDirectoryID ?? 0, rack: configuration.rack,
            endpoints: configuration.endpoints,
            features: configuration.features)
    }

    /// Makes the next incarnation run a newer release.
    func upgrade(to features: ClosedRange<FeatureLevel>) { configuration.features = features }

    /// Changes the configuration of the next incarnation.
    func configure(_ change: (inout NodeConfiguration) -> Void) { change(&configuration) }

    /// Starts a new incarnation from the current disk contents.
    func start(in world: SimulatedWorld) throws(StartError) {
        life += 1
        let environment = SimulatedEnvironment(
            key, profile: world.profile, queue: world.queue, clock: clock, disk: disk, archive: world.archive, trace: world.trace,
            random: random.fork(), slowdown: slowdown, sharesOneThread: world.seed % 17 == 16)
        configuration.publisher = world.published.map { SimulatedPublisher(history: $0, lane: environment.publishingLane) }
        configuration.servesRegistry = true
        let node = try Node(
            configuration, features: allFeatures, environment: environment,
            peers: SimulatedLinks(network: world.network, environment: environment))
        for other in world.nodes where other.index != index {
            if let peer = other.alive?.node { node.announced(peer.gateway.metadata.current.featureLevel, by: other.voter) }
            node.introduced(other.voter)
            // After a power loss, the new connection is what ends the old one.
            if !hasPower { other.alive?.node.disconnected(from: configuration.id) }
            other.alive?.node.introduced(voter)
        }
        var cores: [NodeCore] = []
        var observers: [CoreObserver] = []
        for core in 0..<environment.cores.coreCount {
            let body = try node.makeCore(core)
            let observer = CoreObserver(node: index, world: world)
            body.replication.observer = observer
            cores.append(body)
            observers.append(observer)
        }
        alive = Alive(environment, node, cores, observers)
        lives.append(EndedIncarnation(environment: environment))
        wakeCores()
    }

    func wakeCores() {
        guard let alive else { return }
        for core in alive.cores.indices { alive.environment.cores.wake(core: core) }
    }

    /// Stops the process. If `power` is true, the machine loses power too, so unsynced writes may be lost.
    func end(power: Bool) {
        if power {
            mayHaveTornWrite = true
        } else if alive?.hasRecovered == true {
            mayHaveTornWrite = false
        }
        alive?.node.close()
        alive = nil
        hasPower = !power
        disk = power ? disk.crash() : disk.kill()
    }

    /// Releases everything at the end of the simulation.
    func forget() {
        alive?.node.close()
        alive = nil
        held = []
        // Free the disk's contents: requests that never completed may still retain parts of the node, and through them the disk.
        _ = disk.kill()
    }
}
