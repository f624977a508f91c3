import ClusterHealth
import ClusterMetadata
import Environment
import Gateway
import PeerCalls
import Placement
import Replication

/// Keeps the ``ConditionTable``: reports this node's disk to all nodes. Runs on the home core.
final class ConditionWatch: CoreService {
    private static let interval: Duration = .seconds(2)
    /// The replicas are summed up less often on a node with more of them than this.
    private static let partitionsPerInterval = 5000
    private static let problemKey = "filling disk"
    private static let listenerProblemKey = "unreachable listener"

    private let context: CoreContext
    private var next = Instant.origin
    private var nextSum = Instant.origin
    private var storedBytes: Int64 = 0
    private var wronglyAdvertised: Set<NodeID> = []

    init(_ context: CoreContext) { self.context = context }

    /// The other nodes learn from the report whether a cordoned path is this node's.
    func metadataChanged(_ delta: MetadataDelta, _ image: MetadataImage) {
        if delta.brokersConfigured { next = .origin }
    }

    /// It uses the turns that happen anyway.
    func turn(at now: Instant) -> Instant? {
        guard now >= next, context.hasCaughtUp else { return nil }
        next = now + Self.interval
        let image = context.gateway.metadata
        // Every node counts how long the others are down, so that a new controller need not start again.
        context.replication.nodes.note(hasMajority: !context.liveCluster.presence.lacksMajority(image.shards?.replicas ?? []), at: now)
        rankAddresses(in: image)
        guard now >= nextSum else {
            reportDisk()
            return nil
        }
        nextSum = now + Self.interval * (image.placement.totals.replicas(on: context.nodeID) / Self.partitionsPerInterval)
        context.gateway.runtime.ask(for: Self.interval) { [context] respond in
            context.peerClient.send(ReplicaSizesCall(listsReplicas: false), to: context.nodeID, done: respond)
        } done: { [weak self] (sizes: ReplicaSizes??) in
            if let bytes = sizes??.bytes { self?.storedBytes = bytes }
            self?.reportDisk()
        }
        return nil
    }

    private func rankAddresses(in image: MetadataImage) {
        let known = context.liveCluster.conditionTable.current
        let nodes = known.wronglyAdvertised(in: image)
        let failing = nodes.contains(context.nodeID) ? (known.listeners[context.nodeID] ?? [:]).filter { !$0.value }.keys.sorted() : []
        context.problems.set(Self.listenerProblemKey, failing.isEmpty ? nil : Self.problem(unreachable: failing))
        guard nodes != wronglyAdvertised else { return }
        wronglyAdvertised = nodes
        // Clients may reach an address that the other nodes cannot, so a sick disk ranks worse.
        for inbox in context.inboxes { inbox.post { $0.steering.adopt(.lacksListener, for: nodes) } }
    }

    private func reportDisk() {
        guard let disk = measureDisk() else { return }
        let isCordoned = context.gateway.shared.localNode.isCordoned(in: context.gateway.metadata)
        context.liveCluster.conditionTable.note(disk, isCordoned: isCordoned, of: context.nodeID)
        context.problems.set(Self.problemKey, disk.isFilling && disk.roomBytes >= NodeHealth.diskRoomMin ? Self.problem(disk) : nil)
        let known = context.liveCluster.conditionTable.current
        let listeners = (known.listeners[context.nodeID] ?? [:]).sorted { $0.key < $1.key }
        let report = DiskSpaceReport(
            disk: disk, isCordoned: isCordoned, address: known.addresses[context.nodeID] ?? .unchecked,
            listeners: listeners.map { ListenerResult(name: $0.key, works: $0.value) })
        for peer in context.liveCluster.living { context.peerClient.notify(peer, of: report) }
    }

    private func measureDisk() -> DiskSpace? {
        guard let room = context.gateway.shared.health.diskRoomBytes else { return nil }
        do throws(DiskError) {
            return DiskSpace(volumeBytes: try context.environment.disk.totalBytes(), storedBytes: storedBytes, roomBytes: room)
        } catch {
            context.environment.log(.warning, "cannot read the size of the disk: \(error)")
            return nil
        }
    }

    private static func problem(unreachable listeners: [String]) -> NodeProblem {
        NodeProblem(
            .listenerMissing,
            "it gets no leaderships, because unlike the other nodes it cannot be reached on \(listeners.joined(separator: ", "))",
            remedy: "correct its `advertised`, or open that address (docs/operate/addresses.md)")
    }

    private static func problem(_ disk: DiskSpace) -> NodeProblem {
        NodeProblem(
            .diskFilling,
            "its disk is filling: its replicas take \(roundedSize(disk.storedBytes)), and it rejects records after "
                + "\(roundedSize(disk.roomBytes)) more",
            remedy: "run `martlet cluster balance`, add a node, enlarge the disk or shorten the topics' retention")
    }
}
