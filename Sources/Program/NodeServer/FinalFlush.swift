import ClusterMetadata
import Environment
import FeatureInterfaces
import Gateway
import Logging
import Node
import PeerCalls
import Replication
import Synchronization

/// Uploads what waits for the archive when a node stops. Its steps together take at most `limits.archive.stop-flush-max-ms`, and
/// longer only if the cluster has just started and must first rule out that it is a copy.
struct FinalFlush {
    private static let pollInterval: Duration = .milliseconds(50)
    /// Long enough for a retry in a store that accepts one write a second to a name.
    private static let announcementTimeMax: Duration = .seconds(3)
    /// How long a flush may last if it has to wait for that. Supervisors usually kill a node 30 s after the signal.
    private static let extendedTimeMax: Duration = .seconds(25)

    private let node: Node
    private let logger: Logger
    private var timeLeft: Duration

    init(_ node: Node, logger: Logger) {
        self.node = node
        self.logger = logger
        timeLeft = node.configuration.limits.archive.stopFlushMax
    }

    /// Has all nodes upload, while they still have a majority. Without this node they may have none, and could then log no upload. A single
    /// node flushes too, because it may be unable to take a recovery point once its transaction coordinators have stopped.
    mutating func flushCluster() async {
        let wait = archive?.uploadsWaitFor ?? .zero
        timeLeft = max(timeLeft, min(timeLeft + wait, Self.extendedTimeMax))
        await flush(with: node.nodes.living)
    }

    /// Uploads the last records of the partitions that this node still leads.
    mutating func flushNode() async { await flush(with: []) }

    /// Spares the next start its wait for the owner's heartbeat. Only a single node knows that its whole cluster stops.
    func announceStop() async {
        guard let archive, node.gateway.metadata.current.nodes.count == 1 else { return }
        let outcome = StopOutcome()
        archive.announceStop { failure in outcome.failure.withLock { $0 = .some(failure) } }
        let deadline = ContinuousClock.now + min(timeLeft, Self.announcementTimeMax)
        while outcome.failure.withLock({ $0 == nil }), ContinuousClock.now < deadline {
            do { try await Task.sleep(for: .milliseconds(5)) } catch { return }
        }
        if let failure = outcome.failure.withLock({ $0 }) ?? "the store has not responded" {
            logger.info("the archive does not know of this stop, so uploads will wait after the next start: \(failure)")
        }
    }

    private var archive: (any ArchiveFlushing)? { node.gateway.featureParts.compactMap { $0 as? any ArchiveFlushing }.first }

    private mutating func flush(with peers: [NodeID]) async {
        guard let archive, node.environment.archive != nil, timeLeft > .zero,
            node.gateway.metadata.current.topics.values.contains(where: \.writesToArchive)
        else { return }
        guard archive.uploadsWaitFor < timeLeft else {
            timeLeft = .zero
            return logger.warning("stopping before uploads have begun; the records that are not archived stay on the nodes' disks")
        }
        let id = Int64.random(in: 1 ... .max)
        let began = ContinuousClock.now
        let responses = PeerResponses()
        var cancels: [@Sendable () -> Void] = []
        defer {
            for cancel in cancels { cancel() }
            timeLeft -= ContinuousClock.now - began
        }
        while true {
            let own = archive.flush(id)
            let living = node.nodes.living
            let waiting = peers.filter { peer in living.contains(peer) && !responses.finished.withLock { $0.contains(peer) } }
            let isLate = ContinuousClock.now - began >= timeLeft
            if own.waiting == 0 && waiting.isEmpty || isLate {
                if isLate || own.failing > 0 {
                    logger.warning("stopping although some records may not be archived; they stay on the nodes' disks")
                }
                return
            }
            for peer in waiting {
                let cancel = node.peerClient.send(ArchiveFlushCall(id: id), to: peer) { pending in
                    if pending ?? 0 == 0 { responses.finished.withLock { _ = $0.insert(peer) } }
                }
                cancels.append(cancel)
            }
            do { try await Task.sleep(for: Self.pollInterval) } catch { return }
        }
    }

    private final class StopOutcome: Sendable {
        /// nil until the request has ended.
        let failure = Mutex<String??>(nil)
    }

    private final class PeerResponses: Sendable {
        let finished = Mutex<Set<NodeID>>([])
    }
}
