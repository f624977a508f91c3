import Environment
import Raft

// Ticks the active groups and puts idle ones to sleep. A node has thousands of groups, and most of them are idle.

extension ReplicationCore {
    /// The length of a Raft tick.
    private static let tick: Duration = .milliseconds(50)
    /// A group that applied nothing for so many ticks goes to sleep.
    private static let idleTicksMax = 20

    func tickIfDue(at now: Instant) {
        guard !ticking.isEmpty else {
            nextTick = nil
            return
        }
        guard let due = nextTick else {
            nextTick = now + Self.tick
            return
        }
        guard due <= now else { return }
        nextTick = now + Self.tick
        let living = Set(nodes.living)
        for group in ticking.keys.sorted() {
            guard let replica = ticking[group] else { continue }
            replica.raft.tick(sparesHeartbeats: true)
            letSleep(replica, living)
            markDirty(replica)
        }
    }

    /// Lets an idle leader sleep if the nodes of all voters are alive. The nodes monitor each other, which replaces the group's heartbeats.
    private func letSleep(_ replica: Replica, _ living: Set<NodeID>) {
        guard case .leader = replica.announcedRole else { return }
        replica.idleTicks += 1
        let last = replica.raft.last.index
        guard replica.idleTicks >= Self.idleTicksMax,
            replica.raft.configuration.voters.allSatisfy({ $0 == voter || living.contains($0.node) }),
            // A member that is still catching up needs the leader awake, however slow it is.
            replica.raft.replicas.allSatisfy({ $0.match == last })
        else { return }
        replica.raft.quiesce()
    }

    /// Wakes the groups led here that have a member on `node`. That node may have restarted, and then waits to hear from the leaders.
    func wakeMembers(on node: NodeID) {
        for group in groups {
            guard let replica = replicas[group], case .leader = replica.announcedRole, replica.raft.isQuiescent,
                replica.raft.configuration.hasMember(on: node)
            else { continue }
            replica.idleTicks = 0
            replica.raft.wake()
            markDirty(replica)
        }
    }
}
