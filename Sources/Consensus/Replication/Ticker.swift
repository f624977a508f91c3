import DequeModule
import Environment
import Raft

/// Ticks the active groups of one core, and puts idle ones to sleep. Confined to its core.
///
/// A round ticks a limited number of partitions. When more are awake, as after a failover, their ticks are *stretched* over several
/// rounds. Heartbeats and timeouts then slow down together, and cannot overload the node. That delays no failover, because the loss of a
/// node is detected for all groups at once.
final class Ticker {
    enum Queue: Int, CaseIterable {
        /// The metadata and the coordinator shards. Their ticks are never stretched.
        case control
        /// Partitions without a leader. Their ticks speed up as the elections end, however many other partitions are awake.
        case electing
        case led
    }

    private struct Entry {
        let replica: Replica
        /// The entry is void once this differs from ``Replica/tickSerial``.
        let serial: UInt32
        let round: Int

        var isVoid: Bool { serial != replica.tickSerial }
    }

    /// The time between two rounds: the length of a Raft tick.
    private static let interval: Duration = .milliseconds(50)
    /// A group that applied nothing for so many rounds goes to sleep.
    private static let idleRoundsMax = 20
    /// With this much time between its writes, a partition sends less if it sleeps after each than if it stays awake.
    static let rareWritePause: Duration = .milliseconds(200)

    private let ticksMax: Int
    private var queues = Queue.allCases.map { _ in Deque<Entry>() }
    /// The entries of each queue that are not void.
    private var counts = Queue.allCases.map { _ in 0 }
    private(set) var round = 0
    /// The ticks of two round trips to the farthest live node.
    private(set) var slackMax = 0
    /// When the next round is due. Nil while all groups sleep.
    private(set) var next: Instant?

    init(_ limits: RaftLimits) { ticksMax = max(1, limits.ticksMax) }

    /// The partitions that are awake and have a leader.
    var ledPartitions: [Replica] { queues[Queue.led.rawValue].filter { !$0.isVoid }.map(\.replica) }

    /// Starts or stops a replica's ticks. Call it whenever the replica may have woken, fallen asleep, or gained or lost its leader.
    func update(_ replica: Replica, _ raft: RaftGroup.Look) {
        guard raft.needsTicks else {
            // A group sleeps only when all members have the entire log, so no applied entry is needed.
            if replica.tickQueue != nil { replica.raft.compact(to: replica.raft.applied) }
            return move(replica, to: nil)
        }
        move(replica, to: !replica.group.isPartition ? .control : raft.leader == nil ? .electing : .led)
    }

    func remove(_ replica: Replica) { move(replica, to: nil) }

    private func move(_ replica: Replica, to queue: Queue?) {
        guard queue != replica.tickQueue else { return }
        if let old = replica.tickQueue { counts[old.rawValue] -= 1 }
        replica.tickQueue = queue
        replica.tickSerial &+= 1
        guard let queue else { return }
        counts[queue.rawValue] += 1
        queues[queue.rawValue].append(Entry(replica: replica, serial: replica.tickSerial, round: round))
    }

    /// Runs a round if one is due.
    func turn(of core: ReplicationCore, at now: Instant) {
        guard let due = next, due <= now else { return }
        next = nil
        round += 1
        let electing = counts[Queue.electing.rawValue]
        // The partitions that have a leader are slowed by the count of both queues. A partition whose leader this node does not know may
        // have one elsewhere. It adds to the load on that node, which then sends all its heartbeats less often.
        let stretch = Self.stretch(for: electing + counts[Queue.led.rawValue], ticksMax)
        let ticked =
            take(from: .control, stretch: 1, atMost: .max)
            + take(from: .electing, stretch: Self.stretch(for: electing, ticksMax), atMost: ticksMax)
            + take(from: .led, stretch: stretch, atMost: ticksMax)
        let living = Set(core.nodes.living)
        slackMax = Int(Self.slack(for: living, on: core))
        core.nodes.noteTimer(due: due, at: now)
        // A sick disk is a known cause of silence, and only a timeout replaces a leader that it has blocked.
        let patience = core.ranking.sick.isEmpty ? Int32(core.nodes.extraPatience(at: now) / Self.interval) : 0
        for replica in ticked {
            let slack = slackMax > 0 ? Self.slack(for: replica.configuration.voters.map(\.node).filter(living.contains), on: core) : 0
            // Stretched ticks are irregular, and their followers need the margin that a heartbeat in every tick gives.
            replica.raft.tick(sparesHeartbeats: stretch <= 2 || !replica.group.isPartition, slack: slack, patience: patience)
            if round - replica.idleSinceRound >= Self.idleRoundsMax { letSleep(replica, living) }
            let raft = replica.raft.look()
            if raft.hasReady || !raft.needsTicks || raft.leader == nil || !core.ranking.sick.isEmpty { core.markDirty(replica) }
        }
    }

    /// Schedules the next round if any queue has entries. Void ones count, because only a round releases their replicas. Call it at the
    /// end of each turn.
    func resume(at now: Instant) {
        if next == nil, queues.contains(where: { !$0.isEmpty }) { next = now + Self.interval }
    }

    /// The ticks of two round trips to the farthest of these nodes.
    private static func slack(for nodes: some Sequence<NodeID>, on core: ReplicationCore) -> Int32 {
        Int32((core.nodes.roundTrips.allowance(for: nodes) * 2 / interval).rounded())
    }

    /// The rounds between two ticks of a partition, if so many are awake.
    private static func stretch(for count: Int, _ limit: Int) -> Int { max(0, count - 1) / limit + 1 }

    /// Moves the replicas that have waited for `stretch` rounds to the end of their queue, and returns them.
    private func take(from queue: Queue, stretch: Int, atMost limit: Int) -> [Replica] {
        var taken: [Replica] = []
        while let first = queues[queue.rawValue].first, first.isVoid || round - first.round >= stretch && taken.count < limit {
            queues[queue.rawValue].removeFirst()
            guard !first.isVoid else { continue }
            taken.append(first.replica)
            queues[queue.rawValue].append(Entry(replica: first.replica, serial: first.serial, round: round))
        }
        return taken
    }

    /// Lets an idle leader sleep if the nodes of all voters are alive. The nodes monitor each other, which replaces the group's heartbeats.
    private func letSleep(_ replica: Replica, _ living: Set<NodeID>) {
        guard case .leader = replica.announcedRole else { return }
        let own = replica.core.voter
        let last = replica.last
        guard replica.configuration.voters.allSatisfy({ $0 == own || living.contains($0.node) }),
            // A member that is still catching up needs the leader awake, however slow it is.
            replica.members.allSatisfy({ $0.match == last })
        else { return }
        replica.raft.quiesce()
        // Whatever wakes the group next gets the full idle time.
        if replica.raft.isQuiescent { replica.isRarelyWritten = false }
    }

    func sleepAfterRareWrite(_ replica: Replica) {
        if replica.tickQueue != nil { letSleep(replica, replica.core.presence.living) }
    }

    /// Wakes the groups led here that have a member on `node`. That node may have restarted, and then waits to hear from the leaders.
    func wakeLeaders(withMemberOn node: NodeID, of core: ReplicationCore) {
        for group in core.groups {
            guard let replica = core.replicas[group], case .leader = replica.announcedRole, replica.raft.isQuiescent,
                replica.raft.configuration.hasMember(on: node)
            else { continue }
            replica.idleSinceRound = round
            replica.raft.wake()
            core.markDirty(replica)
        }
    }
}
