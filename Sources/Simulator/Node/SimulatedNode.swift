import ClusterMetadata
import Environment
import Node
import Replication

/// One node of a world: its disk and clock, which outlive its lives, and what lives now.
final class SimulatedNode {
    let index: Int
    private(set) var configuration: NodeConfiguration
    let clock: SimulatedClock
    private(set) var disk: SimulatedDisk
    let slowdown = DiskSlowdown()
    private(set) var life = 0
    private(set) var alive: Alive?
    /// Its machine runs, whether or not the process does.
    private(set) var hasPower = true
    /// World time until which the process stands still.
    var pausedUntil: Int64 = 0
    /// What came meanwhile, in order.
    var held: [Event] = []
    /// It does not restart while this is set and the faults go on.
    var staysDown = false
    private var random: SeededRandom
    /// Of every life, to see that none outlives its end.
    private(set) var lives: [EndedLife] = []

    struct EndedLife {
        /// All parts of a node hold on to it.
        weak var environment: SimulatedEnvironment?
    }

    /// What a life has.
    final class Alive {
        let environment: SimulatedEnvironment
        let node: Node
        let cores: [NodeCore]
        let observers: [CoreObserver]
        /// Of clients, by number.
        var sockets: [UInt64: SimulatedSocket] = [:]
        private var wasReady = false
        /// The world time of each core's deadline event that counts.
        var deadlines: [Int64?]

        init(_ environment: SimulatedEnvironment, _ node: Node, _ cores: [NodeCore], _ observers: [CoreObserver]) {
            self.environment = environment
            self.node = node
            self.cores = cores
            self.observers = observers
            deadlines = Array(repeating: nil, count: cores.count)
        }

        /// Whether it lets clients in: from when it was ready for the first time, as a server does.
        var isOpen: Bool {
            if !wasReady { wasReady = node.isReady }
            return wasReady
        }
    }

    init(_ index: Int, configuration: NodeConfiguration, clock: SimulatedClock, disk: SimulatedDisk, random: SeededRandom) {
        self.index = index
        self.configuration = configuration
        self.clock = clock
        self.disk = disk
        self.random = random
    }

    var key: NodeKey { NodeKey(node: index, life: life) }

    /// Who it is now.
    var voter: VoterID { VoterID(node: configuration.id, directory: configuration.newDirectoryID ?? 0) }

    /// The next life begins with nothing.
    func replaceDisk(seed: UInt64, directory: UInt64, faults: DiskFaults) {
        invariant(alive == nil, "a disk is replaced while the node is down")
        disk = SimulatedDisk(seed: seed, faults: faults)
        configuration.newDirectoryID = directory
    }

    /// As the metadata shall have it.
    var record: NodeRecord {
        NodeRecord(
            id: configuration.id, directory: configuration.newDirectoryID ?? 0, rack: configuration.rack,
            endpoints: configuration.endpoints,
            features: configuration.features)
    }

    /// The next life is of a newer release.
    func upgrade(to features: ClosedRange<Int16>) { configuration.features = features }

    /// Starts a new life over what is on the disk.
    func start(in world: SimulatedWorld) throws(StartError) {
        life += 1
        let environment = SimulatedEnvironment(
            key, profile: world.profile, queue: world.queue, clock: clock, disk: disk, archive: world.archive, trace: world.trace,
            random: random.fork(), slowdown: slowdown)
        configuration.publisher = world.published.map { SimulatedPublisher(history: $0, lane: environment.publishingLane) }
        let node = try Node(
            configuration, environment: environment, peers: SimulatedLinks(network: world.network, environment: environment))
        for other in world.nodes where other.index != index {
            node.introduced(other.voter)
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
        lives.append(EndedLife(environment: environment))
        for core in cores.indices { environment.cores.wake(core: core) }
    }

    /// Ends the life. `power`: the machine loses its power too, and with it what was not synced.
    func end(power: Bool) {
        alive?.node.close()
        alive = nil
        hasPower = !power
        disk = power ? disk.crash() : disk.kill()
    }

    /// The world has ended.
    func forget() {
        alive?.node.close()
        alive = nil
        held = []
        // Requests that were never answered may hold on to parts of a life, and those to its disk.
        _ = disk.kill()
    }
}
