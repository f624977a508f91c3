import ClusterMetadata
import Environment
import Node

/// Injects faults at the start of each step. Some steps last milliseconds, so faults at random times would miss them.
final class StepFaults {
    private unowned let pair: ClusterPair
    private var step: MirrorStep?
    private var visits: [MirrorStep: Int] = [:]
    /// When the last fault has ended.
    private(set) var calmAt = Instant.origin

    /// A step that is repeated must get a chance to succeed.
    private static let faultyVisitsMax = 3
    private static let lengthMax = Duration.seconds(2)

    init(_ pair: ClusterPair) { self.pair = pair }

    /// - Parameter window: the faults strike within this time.
    func begin(_ next: MirrorStep, window: Duration = .milliseconds(200)) {
        guard next != step else { return }
        pair.note("step: \(next)")
        step = next
        visits[next, default: 0] += 1
        guard visits[next, default: 0] <= Self.faultyVisitsMax else { return }
        let sites = pair.profile.sites
        for site in sites where sites.count == 1 || pair.random.chance(0.5) {
            calmAt = max(calmAt, pair.now + window + Self.lengthMax)
            // With a single site, the first fault is certain to strike within its step.
            pair.within(sites.count == 1 && visits[next] == 1 ? .milliseconds(2) : window) { [self] in strike(site) }
        }
    }

    /// Strikes each of the seed's sites once, without beginning a step.
    func strikeSites(within window: Duration) {
        for site in pair.profile.sites {
            calmAt = max(calmAt, pair.now + window + Self.lengthMax)
            pair.within(window) { [self] in strike(site) }
        }
    }

    /// Begins the steps that the nodes take on their own, at the moment when their metadata entry is committed.
    func topicChanged(from former: MirrorPhase?, to phase: MirrorPhase) {
        let window = pair.random.pick(.milliseconds(10), pair.profile.linkDelay * 3)
        switch (former, phase) {
        case (_, .draining): begin(.draining, window: window)
        case (_, .promoted): begin(.promoting, window: window)
        case (_, .forced): begin(.forcing, window: window)
        case (_, .writingBack): begin(.writingBack)
        case (_, .yielding): begin(.yielding, window: window)
        case (.yielding, .copying): begin(.demoting, window: window)
        case (.draining, .copying):
            pair.reached(.drainAbandoned)
            step = .forwarding
        case (_, .copying), (_, .local): break
        }
    }

    private func strike(_ site: FaultSite) {
        if let step { pair.saw(.fault(site, step)) }
        switch site {
        case .source: strikeLeader(of: pair.source)
        case .target: strikeLeader(of: pair.target)
        case .link: strikeLink()
        }
    }

    private enum LeaderFault {
        case kill, powerLoss, freeze
        /// It still reaches its clients and the other cluster.
        case isolation
        /// Any ``NodeFault``, on any node.
        case other
    }

    private func strikeLeader(of cluster: LinkedCluster) {
        let world = cluster.world
        let partitions = MirrorTopics.initial.compactMap(cluster.group(of:))
        let coordinators = MirrorStage.groupNames.compactMap { cluster.metadata.shards?.group(for: $0) }
        let group = pair.random.pick(partitions, partitions, coordinators, []).randomElement(using: &pair.random) ?? .metadata
        let index = Int(world.committed(group).lastLeader?.rawValue ?? 1) - 1
        let length = pair.random.duration(upTo: Self.lengthMax).nanosecondsSaturating
        let fault: LeaderFault = pair.random.pick(.kill, .kill, .powerLoss, .freeze, .isolation, .other)
        pair.note("fault: \(fault) of \(cluster) node \(index), the leader of group \(group)")
        switch fault {
        case .kill, .powerLoss: world.end(index, power: fault == .powerLoss)
        case .freeze: world.freeze(index, for: length)
        case .isolation:
            world.freeze(index, for: length)
            world.resume(index, after: 1)
        case .other: world.misfortune()
        }
        // After a checkpoint, the node that was struck may need a snapshot.
        guard pair.random.chance(0.3) else { return }
        pair.within(.nanoseconds(length)) { for node in world.nodes { node.alive?.node.checkpointAll {} } }
    }

    private enum LinkFault {
        case reset, cut, stall
        /// The requests arrive after their connections were reset.
        case lateRequests
        /// The requests take effect, but the sender never learns that.
        case lostResponses
    }

    private func strikeLink() {
        let network = pair.network
        let length = pair.random.duration(upTo: Self.lengthMax)
        let fault: LinkFault = pair.random.pick(.reset, .cut, .stall, .lateRequests, .lostResponses)
        pair.note("fault: \(fault) on the link for \(length.milliseconds) ms")
        switch fault {
        case .reset, .cut:
            network.cut()
            pair.after(fault == .cut ? length : .zero) { network.restore() }
        case .stall: network.stalls.append(.init(until: pair.now + length, node: pair.random.pick(nil, 0)))
        case .lateRequests, .lostResponses:
            let until = pair.now + length
            network.stalls.append(.init(until: until, holdsRequests: fault == .lateRequests, holdsResponses: fault == .lostResponses))
            pair.after(length / 8) {
                network.stalls.removeAll { $0.until == until }
                network.cut()
                network.restore()
            }
        }
    }
}
