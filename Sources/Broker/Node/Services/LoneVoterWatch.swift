import ClusterMetadata
import Environment
import Gateway
import Raft
import Replication
import Storage

/// Keeps a core's partitions with two replicas writable when one fails. It requests the controller's grant for the remaining replica, and
/// uses it. Replication's README has the safety argument, under "Two replicas".
final class LoneVoterWatch: CoreService {
    /// The pause between two passes, for every `pairsPerInterval` partitions. A lost node and a new grant start a pass at once.
    private static let interval: Duration = .milliseconds(250)
    private static let pairsPerInterval = 500
    /// The pause after a request, however many partitions there are.
    private static let retry: Duration = .milliseconds(100)
    /// The partitions in one request. The others follow when it has ended.
    private static let requestsMax = 10_000

    private let context: CoreContext
    private let partitions: PartitionHost
    /// The core's partitions that have two replicas, or had them before the reassignment in progress.
    private var pairs: Set<RaftGroupID> = []
    private var next = Instant.origin
    private var presenceVersion = 0
    private var isRequesting = false
    /// The partitions whose leadership is being confirmed, or is about to be reported to the controller as confirmed.
    private var confirmations: [RaftGroupID: LoneVoters.Request?] = [:]

    init(_ context: CoreContext, partitions: PartitionHost) {
        self.context = context
        self.partitions = partitions
        guard let image = context.imageAtStart else { return }
        for topic in image.topics.values { for partition in topic.partitions { watch(partition, in: image) } }
    }

    func metadataChanged(_ delta: MetadataDelta, _ image: MetadataImage) {
        for change in delta.created + delta.moved { watch(change.record, in: image) }
        pairs.subtract(delta.removed)
        guard delta.hasNewGrants || delta.nodesChanged, !pairs.isEmpty else { return }
        next = .origin
        context.wake()
    }

    private func watch(_ partition: PartitionRecord, in image: MetadataImage) {
        if isPair(partition, in: image), context.owns(partition.group) { pairs.insert(partition.group) }
    }

    private func isPair(_ partition: PartitionRecord, in image: MetadataImage) -> Bool {
        let former = image.moves[partition.group] ?? []
        return (partition.replicas.count == 2 || former.count == 2) && (partition.replicas + former).contains(context.nodeID)
    }

    func turn(at now: Instant) -> Instant? {
        guard !pairs.isEmpty else { return nil }
        guard now >= next || presenceVersion != context.replication.presenceVersion else { return next }
        presenceVersion = context.replication.presenceVersion
        next = now + Self.interval * (1 + pairs.count / Self.pairsPerInterval)
        // To catch up, the node has exchanged its history with its peers, which would have shown a rollback of its disk.
        let image = context.gateway.metadata
        if context.hasCaughtUp, image.featureLevel >= .loneVoters { visitPairs(image, at: now) }
        return next
    }

    private func visitPairs(_ image: MetadataImage, at now: Instant) {
        var requests: [LoneVoters.Request] = []
        var continued = 0
        for group in pairs.sorted() {
            guard let replica = context.replication.replica(group), let record = partitions.record(of: group, in: image) else { continue }
            guard isPair(record, in: image) else {
                pairs.remove(group)
                continue
            }
            guard let partner = replica.partner else { continue }
            if image.loneVoters.needsConfirmation(group) {
                if let request = confirmation(by: replica, in: image) { requests.append(request) }
            } else if let grant = image.loneVoters[group], replica.continueAlone(with: grant) {
                // Even if the partner is back, because an unused grant would keep it from getting one.
                continued += 1
            } else if shouldLeaveOut(partner, of: replica, image, at: now) {
                let grant = LoneVoterGrant(voter: context.voter, term: replica.term.next)
                requests.append(LoneVoters.Request(group: group, grant: grant, lastTerm: replica.lastTerm))
            }
        }
        if continued > 0 {
            context.environment.log(
                .warning, "\(continued) partitions continue with only the replica on this node, until the other catches up")
        }
        send(Array(requests.filter(image.admits).prefix(Self.requestsMax)))
    }

    /// A lost disk never returns, so its replacement needs a leader whatever the topic's minimum is. Writes still obey that minimum.
    private func shouldLeaveOut(_ partner: VoterID, of replica: Replica, _ image: MetadataImage, at now: Instant) -> Bool {
        guard image.voter(on: partner.node) == partner else { return true }
        return context.engine.partition(replica.group)?.settings.allowsOneCopy == true && replica.isBlocked(by: partner, at: now)
    }

    /// A leader proves with a round of heartbeats that its partner has not continued alone.
    /// - Returns: nil until that round has succeeded.
    private func confirmation(by replica: Replica, in image: MetadataImage) -> LoneVoters.Request? {
        let group = replica.group
        if let known = confirmations[group], known.map(image.admits) ?? true { return known }
        guard context.replication.isLed(group) else { return nil }
        let request = LoneVoters.Request(
            group: group, grant: LoneVoterGrant(voter: context.voter, term: replica.term), lastTerm: replica.term,
            uncleanElections: image.loneVoters.uncleanElections)
        confirmations[group] = .some(nil)
        replica.confirmLeadership { [weak self] isConfirmed in self?.confirmations[group] = isConfirmed ? .some(request) : nil }
        return nil
    }

    /// The next pass repeats a request that has failed or was held back.
    private func endRequest() {
        isRequesting = false
        next = min(next, context.environment.clock.now + Self.retry)
        context.wake()
    }

    private func send(_ requests: [LoneVoters.Request]) {
        guard !requests.isEmpty, !isRequesting else { return }
        isRequesting = true
        for request in requests { confirmations[request.group] = nil }
        context.inboxes[context.home].post { [inbox = context.inbox] home in
            guard let controller = home.gateway.controller else { return inbox.post { $0.loneVoters.endRequest() } }
            controller.perform({ $0.grant(requests) }, done: { _ in inbox.post { $0.loneVoters.endRequest() } })
        }
    }
}
