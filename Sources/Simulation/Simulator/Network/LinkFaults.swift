import Environment

/// A fault of the network between nodes. Clients still reach every node.
enum LinkFault: CaseIterable, Sendable {
    /// All links of a node drop every packet.
    case isolation
    /// One link drops every packet, and the other nodes reach both of its ends.
    case brokenLink
    /// All links of a node lose large packets.
    case wrongMTU
    /// A firewall resets all connections of a node, and refuses new ones.
    case rejection
}

/// Injects faults into the network between the nodes of a world.
struct LinkFaults {
    private let world: SimulatedWorld

    init(_ world: SimulatedWorld) { self.world = world }

    /// Makes about a quarter of the faults such that outlast the detection of a broken link.
    static func adjust(_ profile: inout Profile) {
        profile.misfortunes += Array(repeating: .links, count: profile.misfortunes.count / 3)
    }

    /// Injects a random ``LinkFault`` for a random time.
    func strike(_ node: Int) {
        let fault = LinkFault.allCases.randomElement(using: &world.faultRandom) ?? .isolation
        let partner = Int.random(in: world.nodes.indices, using: &world.faultRandom)
        begin(fault, on: node, partner: partner, for: 2 * drawTime())
    }

    /// - Parameter partner: the other end of a single broken link.
    func begin(_ fault: LinkFault, on node: Int, partner: Int, for time: Int64) {
        world.trace.note("\(world.queue.now) node \(node): \(fault) for \(time)")
        for other in world.nodes.indices where other != node && (fault != .brokenLink || other == partner) {
            if fault == .wrongMTU {
                world.network.loseLargePackets(between: node, and: other, for: time)
                continue
            }
            for (from, to) in [(node, other), (other, node)] {
                cut(from, to, for: time)
                // The transport reports no refusal after a reset.
                if fault == .rejection { world.queue.post(after: 1, .parted(from: from, at: to)) }
            }
        }
    }

    /// Cuts the link from a node to a random one.
    func cutOne(from node: Int) {
        let other = Int.random(in: 0..<world.nodes.count, using: &world.faultRandom)
        if other != node { cut(node, other, for: drawTime()) }
    }

    /// Clogs the link from a node to a random one.
    func clogOne(from node: Int) {
        let other = Int.random(in: 0..<world.nodes.count, using: &world.faultRandom)
        if other != node { world.network.clog(from: node, to: other, for: drawTime()) }
    }

    /// Cuts all links from a node and most links to it, each for its own time.
    func isolate(_ node: Int) {
        for other in world.nodes.indices where other != node {
            cut(node, other, for: drawTime())
            if world.faultRandom.chance(0.7) { cut(other, node, for: drawTime()) }
        }
    }

    private func cut(_ from: Int, _ to: Int, for time: Int64) {
        world.network.cut(from: from, to: to)
        world.queue.post(after: time, .mend(from: from, to: to))
    }

    private func drawTime() -> Int64 { Int64.random(in: 1...world.profile.cutMax.nanosecondsSaturating, using: &world.faultRandom) }
}
