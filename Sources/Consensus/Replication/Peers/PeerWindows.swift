import Environment
import Raft

/// Holds back the entries of a core's partitions while the ``SendWindow`` to their peer is full. Confined to its core.
///
/// The entries wait in their Raft logs, so nothing is dropped and sent again. The metadata and the coordinator shards have another
/// connection, and never wait here.
final class PeerWindows: AppendGate {
    private final class Link {
        let member: VoterID
        var window: SendWindow
        var queue = SendQueue()
        /// The partition that last sent entries.
        var lastSender = RaftGroupID.firstPartition
        /// When to request a confirmation again. Nil unless partitions wait.
        var retryAt: Instant?

        var node: NodeID { member.node }

        init(to member: VoterID, sizes: ClosedRange<Int>) {
            self.member = member
            window = SendWindow(sizes: sizes)
        }
    }

    /// Marks the numbers of this type's echo requests, whose other bits are a position in the window.
    private static let numberFlag: UInt64 = 1 << 62
    /// How long entries may wait in the link's queue, beside two round trips.
    private static let queueTime: Duration = .milliseconds(200)
    private static let retryInterval: Duration = .milliseconds(50)

    private unowned let core: ReplicationCore
    private let sizes: ClosedRange<Int>
    /// A cluster has few nodes, so a search is cheaper than a dictionary.
    private var links: [Link] = []
    /// The partition that is sending.
    private var sender = RaftGroupID.firstPartition
    /// The link on which it is the sender's turn, and whether it has had its append.
    private var served: (node: NodeID, isUsed: Bool)?

    init(_ core: ReplicationCore) {
        self.core = core
        // The windows of all cores, and the pieces of snapshots, must fit into the transport's queue.
        let cores = core.environment.cores.coreCount
        let largest = max(1, core.limits.peers.bulkQueueBytesMax / 2 / cores)
        sizes = min(largest, max(1, 4 * core.limits.peers.socketBytesMax / max(2, cores)))...largest
    }

    static func isConfirmation(_ message: SnapshotMessage) -> Bool { message.number & numberFlag != 0 }

    /// Nil if the Raft group is not subject to the windows.
    func gate(for group: RaftGroupID) -> (any AppendGate)? {
        sender = group
        return group.isPartition ? self : nil
    }

    func hasWaitingEntries(for node: NodeID) -> Bool { links.contains { $0.node == node && !$0.queue.isEmpty } }

    func admitsEntries(to member: VoterID) -> Bool {
        let link = link(to: member)
        let isServed = served?.node == member.node
        if isServed, served?.isUsed == false {
            served?.isUsed = true
            return true
        }
        if !isServed, link.window.isOpen, link.queue.isEmpty { return true }
        link.queue.add(sender, wasJustServed: isServed)
        return false
    }

    func noteSent(bytes: Int, to member: VoterID) {
        let link = link(to: member)
        link.window.noteSent(bytes)
        link.lastSender = sender
    }

    func receive(confirmation: SnapshotMessage, at now: Instant) {
        guard let link = links.first(where: { $0.node == confirmation.from.node }) else { return }
        let horizon = Self.queueTime + core.nodes.roundTrips.allowance(for: [link.node]) * 2
        link.window.confirm(Int(clamping: confirmation.number & ~Self.numberFlag), horizon: horizon, at: now)
        link.retryAt = nil
    }

    /// Lets the waiting partitions send, as far as the windows allow, and requests confirmations. Call it after the turn's other appends.
    /// - Returns: when to call it again; nil if no partition waits.
    func turn(at now: Instant) -> Instant? {
        var next: Instant?
        for link in links where !link.queue.isEmpty { serve(link, at: now) }
        for link in links {
            if link.window.takeRequest() { requestConfirmation(on: link) }
            if link.queue.isEmpty { link.retryAt = nil } else { next = Instant.earliest(next, retry(on: link, at: now)) }
        }
        return next
    }

    private func serve(_ link: Link, at now: Instant) {
        // A lost peer confirms nothing. Raft only probes it.
        if link.node == core.voter.node || !core.presence.isHere(link.node) { link.window.reset() }
        for _ in 0..<max(1, core.limits.raft.groupsPerTurn) {
            guard link.window.isOpen, let group = link.queue.takeNext() else { break }
            guard let replica = core.replicas[group] else { continue }
            // A window that is confirmed only as a whole leaves the link idle for a round trip, and grows with every confirmation.
            if link.window.takeRequest() {
                requestConfirmation(on: link)
                core.outbound.endFrame(on: .bulk, to: link.node)
            }
            served = (link.node, isUsed: false)
            replica.raft.resumeAppends()
            core.process(replica, at: now)
        }
        served = nil
    }

    /// Repeats the request for a confirmation, which may be lost.
    /// - Returns: when the link next needs a turn.
    private func retry(on link: Link, at now: Instant) -> Instant? {
        guard !link.window.isOpen else { return now }
        if let due = link.retryAt {
            guard due <= now else { return due }
            requestConfirmation(on: link)
        }
        link.retryAt = now + Self.retryInterval + core.nodes.roundTrips.allowance(for: [link.node])
        return link.retryAt
    }

    /// The peer responds whatever its Raft groups and its data directory are. The group only leads the response back to this core.
    private func requestConfirmation(on link: Link) {
        guard link.node != core.voter.node else { return }
        let number = Self.numberFlag | UInt64(link.window.sent)
        let request = SnapshotMessage(group: link.lastSender, from: core.voter, to: link.member, number: number, content: .ask(.echo))
        core.outbound.add(request, on: .bulk)
    }

    private func link(to member: VoterID) -> Link {
        for link in links where link.node == member.node { return link }
        let link = Link(to: member, sizes: sizes)
        links.append(link)
        return link
    }
}
