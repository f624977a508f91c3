import ClusterMetadata
import Environment
import Journal
import PeerCalls
import Replication

/// Runs the ``SlowDiskDetector`` and the ``ShortageDetector`` of a node: feeds them the state of the disk and the peers' reports, and
/// passes their verdicts to the cores and to operators. Confined to the home core.
final class DiskWatch: CoreService {
    /// How often a sick node tries again to transfer what it still leads. Of many partitions, it tries one share each time.
    private static let retryInterval: Duration = .milliseconds(300)
    private static let problemKey = "slow disk"
    private static let remedy = "check the disk and other programs that use it; if it does not recover, replace the disk or the node"

    private let node: Node
    private let replication: ReplicationCore
    private var detector: SlowDiskDetector
    private var shortages = ShortageDetector()
    private let files: FileShortageWatch
    private var unwritable: Set<NodeID> = []
    private var next = Instant.origin
    private var nextRetry = Instant.origin
    private var disks = SlowDisks()
    private var updates = 0
    private var problem: NodeProblem?

    init(_ context: CoreContext, node: Node) {
        self.node = node
        replication = context.replication
        detector = SlowDiskDetector(node.configuration.limits.disk)
        files = FileShortageWatch(context)
    }

    /// Called in every turn. In a cluster the heartbeats between the nodes cause enough turns.
    /// - Returns: when it needs a turn; nil if any later one will do.
    func turn(at now: Instant) -> Instant? {
        if now >= next {
            // A little early, so that it never misses the turn of the next heartbeat.
            next = now + SlowDiskDetector.interval * 9 / 10
            let living = node.nodes.living
            let actions = detector.observe(node.journal.takeActivity(), node.environment.disk.traffic, living: living, at: now)
            if actions.probes { node.journal.probe() }
            if let report = actions.report {
                for peer in living { node.peerClient.notify(peer, of: report) }
            }
            observeShortages(at: now)
            updateCores(at: now)
            reportProblem()
        }
        return detector.isAlert || files.isAlert ? next : nil
    }

    func receive(_ report: DiskReport, from peer: NodeID) {
        let now = node.environment.clock.now
        detector.hear(report, from: peer, at: now)
        updateCores(at: now)
    }

    func receive(_ report: FitnessReport, from peer: NodeID) {
        let now = node.environment.clock.now
        shortages.hear(report, from: peer, at: now)
        updateCores(at: now)
    }

    private func observeShortages(at now: Instant) {
        // A batch is rejected if it does not fit above the reserve. A node that was full needs more room, or it would be full again soon.
        let batchBytes = Int(min(2 << 20, node.configuration.limits.journal.freeBytesReserve / 32))
        let hasSpace = node.journal.hasSpace(for: shortages.canWrite ? batchBytes : 2 * batchBytes)
        files.observe(hasSpace: hasSpace, at: now)
        let living = node.nodes.living
        guard let report = shortages.observe(isShort: !hasSpace || node.waitsForSpace || files.isExhausted, living: living, at: now) else {
            return
        }
        for peer in living { node.peerClient.notify(peer, of: report) }
    }

    private func updateCores(at now: Instant) {
        let own = node.configuration.id
        let current = detector.disks(own: own)
        let short = shortages.unwritable(own: own)
        let isSick = current.slow.contains(own) || short.contains(own)
        guard current != disks || short != unwritable || (isSick && now >= nextRetry) else { return }
        for id in short.symmetricDifference(unwritable).sorted() {
            let state = short.contains(id) ? "cannot write to its disk, and leads only where no other node can" : "can write again"
            node.environment.log(.info, "node \(id) \(state)")
        }
        for peer in current.slow.symmetricDifference(disks.slow).sorted() where peer != own {
            let state = current.slow.contains(peer) ? "has a slow disk, and gets no leaderships" : "no longer reports a slow disk"
            node.environment.log(.info, "node \(peer) \(state)")
        }
        disks = current
        unwritable = short
        nextRetry = now + Self.retryInterval
        updates += 1
        for inbox in node.replicationInboxes {
            inbox.post { [updates] in LeaderChoice($0).adopt(current, unwritable: short, number: updates) }
        }
    }

    private func reportProblem() {
        let text: String? =
            if let finding = detector.finding {
                "the disk is slow: a journal sync took at least \(finding.latency.milliseconds) ms, against "
                    + "\(max(1, finding.peerLatency.milliseconds)) ms on other nodes, so other nodes lead until it has been healthy for "
                    + "\(detector.recovery.milliseconds / 1000) s"
            } else if detector.isHanging {
                "the disk is slow: a journal sync has been hanging for more than 10 s"
            } else {
                nil
            }
        guard text != problem?.text else { return }
        problem = text.map { NodeProblem(.slowDisk, $0, remedy: Self.remedy) }
        node.problems.set(Self.problemKey, problem)
        node.environment.log(text == nil ? .info : .warning, text ?? "the disk is healthy again")
    }
}
