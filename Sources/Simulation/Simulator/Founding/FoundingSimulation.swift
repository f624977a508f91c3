import Environment
import Node
import PeerProtocol

/// One simulated life of a cluster's machines, as far as it concerns which cluster each belongs to. An operator installs the cluster, adds
/// nodes and repeats `martlet cluster init`, while machines crash, stall and lose their disks, and restart with their first configuration.
///
/// The law: while a disk holds the cluster, no second one gets the majority of its founders, which is what it needs to acknowledge writes.
package struct FoundingSimulation {
    /// A situation that a run has reached.
    package enum Situation: CaseIterable, Sendable {
        case concurrentInits, repeatedInit, nodeAdded
        /// A node and all of its peers are empty and connected, while another disk holds the cluster.
        case emptyPeersCutOff
        case emptyNodeJoined
    }

    private struct Machine {
        var voter: VoterID
        /// The other nodes in its `peers`.
        var peers: [NodeID]
        var cluster: ClusterIdentity?
        /// Nil while no process runs.
        var founding: Founding?
        var isStalled = false

        var isActive: Bool { founding != nil && !isStalled }
        var introduction: PeerIntroduction {
            PeerIntroduction(voter: voter, cluster: cluster?.number ?? 0, founders: cluster?.founders ?? [])
        }
    }

    private static let steps = 600
    private static let machinesMax = 6

    private let joinsOnly: Bool
    private let firstCount: Int
    private var random: SeededRandom
    private var machines: [Machine] = []
    /// The cluster that has had a majority.
    private var serving: ClusterIdentity?
    /// The founders that have stored each cluster, by its number.
    private var adopters: [UInt64: Set<VoterID>] = [:]
    /// The nodes that had the cluster when the latest disk was replaced; nil before the first.
    private var holders: Set<NodeID>?
    private var situations: Set<Situation> = []

    /// - Parameter joinsOnly: the nodes' `join-only`.
    package init(seed: UInt64, joinsOnly: Bool = true) {
        self.joinsOnly = joinsOnly
        random = SeededRandom(seed: seed)
        firstCount = Int.random(in: 1...3, using: &random)
        for index in 0..<firstCount { addMachine(peers: (0..<firstCount).filter { $0 != index }) }
    }

    package mutating func run() throws(SimulationFailure) -> Set<Situation> {
        for _ in 0..<Self.steps { try step(on: Int.random(in: machines.indices, using: &random)) }
        // Once the faults end, the installation must be able to finish.
        for index in machines.indices { start(index) }
        for _ in 0..<2 where serving == nil {
            for index in machines.indices {
                for other in machines.indices { introduce(other, to: index) }
                try poll(index, isRequested: true)
            }
        }
        guard serving != nil else { throw SimulationFailure(.liveness, "the nodes have bootstrapped no cluster") }
        return situations
    }

    private mutating func step(on index: Int) throws(SimulationFailure) {
        switch Int.random(in: 0..<100, using: &random) {
        case ..<40: introduce(Int.random(in: machines.indices, using: &random), to: index)
        case ..<65: try poll(index, isRequested: random.chance(0.3) && mayRunInit(on: index))
        case ..<82: start(index)
        case ..<88: machines[index].isStalled = true
        case ..<92: kill(index)
        case ..<97: replaceDisk(index)
        default: grow()
        }
    }

    // MARK: - The operator

    /// The operator runs the command until the cluster serves. Automation may repeat it for ever, which is safe as long as the node's peers
    /// have the data. Otherwise the command means what it says.
    private mutating func mayRunInit(on index: Int) -> Bool {
        guard index < firstCount else { return false }
        guard let holders else { return true }
        guard !holders.isDisjoint(with: machines[index].peers) else { return false }
        situations.insert(.repeatedInit)
        return true
    }

    private mutating func addMachine(peers: [Int]) {
        let voter = VoterID(node: NodeID(Int32(machines.count + 1)), directory: random.next())
        machines.append(Machine(voter: voter, peers: peers.map { NodeID(Int32($0 + 1)) }))
    }

    private mutating func grow() {
        guard serving != nil, machines.count < Self.machinesMax else { return }
        addMachine(peers: Array(machines.indices.shuffled(using: &random).prefix(Int.random(in: 1...3, using: &random))))
        situations.insert(.nodeAdded)
    }

    // MARK: - The machines

    private mutating func start(_ index: Int) {
        let machine = machines[index]
        machines[index].isStalled = false
        machines[index].founding =
            machine.founding ?? Founding(own: machine.voter, peers: machine.peers, nodeCount: 1, joinsOnly: joinsOnly)
    }

    private mutating func kill(_ index: Int) {
        machines[index].founding = nil
        disconnect(machines[index].voter.node)
    }

    private mutating func disconnect(_ node: NodeID) {
        for other in machines.indices { machines[other].founding?.lost(node) }
    }

    /// Spares the cluster's last disk, and the founders during the installation.
    private mutating func replaceDisk(_ index: Int) {
        guard let serving, machines.indices.contains(where: { $0 != index && machines[$0].cluster == serving }) else { return }
        kill(index)
        machines[index].voter.directory = random.next()
        machines[index].cluster = nil
        holders = Set(machines.filter { $0.cluster == serving }.map(\.voter.node))
        // That takes longer than an introduction can stay outdated without a timeout of its connection.
        for node in machines.map(\.voter.node) { disconnect(node) }
    }

    /// An introduction stays in effect until the next one, so a node may decide on outdated ones.
    private mutating func introduce(_ index: Int, to other: Int) {
        let sender = machines[index]
        let receiver = machines[other]
        guard index != other, sender.isActive, receiver.isActive else { return }
        guard sender.peers.contains(receiver.voter.node) || receiver.peers.contains(sender.voter.node) else { return }
        machines[other].founding?.heard(sender.introduction)
    }

    /// One turn of a node that is looking for its cluster.
    private mutating func poll(_ index: Int, isRequested: Bool) throws(SimulationFailure) {
        let machine = machines[index]
        guard machine.isActive, machine.cluster == nil, let founding = machine.founding else { return }
        if serving != nil, founding.existingCluster == nil, founding.missing.isEmpty { situations.insert(.emptyPeersCutOff) }
        guard let cluster = founding.existingCluster ?? founding.newCluster(isRequested: isRequested) else { return }
        machines[index].cluster = cluster
        if founding.existingCluster == nil, adopters[cluster.number] != nil { situations.insert(.concurrentInits) }
        guard cluster.founders.contains(machine.voter) else {
            situations.insert(.emptyNodeJoined)
            return
        }
        adopters[cluster.number, default: []].insert(machine.voter)
        guard adopters[cluster.number, default: []].count * 2 > cluster.founders.count else { return }
        guard serving == nil || serving == cluster else {
            throw SimulationFailure(.safety, "a second cluster, of \(cluster.founderNames), acknowledges writes")
        }
        serving = cluster
    }
}
