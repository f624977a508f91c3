import Environment
import Raft

/// Applies a change of ``Presence`` to the Raft groups of one core. A sleeping group runs no quorum check, so this takes its place.
///
/// A leader that hears no majority steps down at once. One that does can be deposed only by a node that a member of this majority hears.
/// If the leader does not hear that node itself, their link is broken, and the leader stays awake to learn of a higher term.
struct MajorityCheck {
    private enum Majority {
        case heard
        /// The nodes that this one does not hear may have a leader.
        case elsewhere
        /// The group cannot have a leader anywhere.
        case lost

        init(_ configuration: Configuration, _ presence: Presence) {
            if presence.orphans(configuration) {
                self = .lost
            } else {
                self = configuration.hasMajority { presence.isHere($0.node) } ? .heard : .elsewhere
            }
        }
    }

    private let core: ReplicationCore

    init(_ core: ReplicationCore) { self.core = core }

    func run(since before: Presence) {
        let presence = core.presence
        let hasNewBrokenLink = presence.brokenLinks != before.brokenLinks && presence.hasBrokenLink
        // Neighbouring groups mostly have the same members.
        var last: (configuration: Configuration, now: Majority, before: Majority)?
        for group in core.groups {
            guard let replica = core.replicas[group] else { continue }
            let configuration = replica.peek { $0.configuration }
            if last?.configuration != configuration {
                last = (configuration, Majority(configuration, presence), Majority(configuration, before))
            }
            if let last { adapt(replica, to: last.now, from: last.before) }
            if hasNewBrokenLink, core.isLed(group) { LeaderChoice(core).leaveBrokenLink(replica) }
        }
    }

    private func adapt(_ replica: Replica, to majority: Majority, from before: Majority) {
        if majority == .lost { core.leaders.noteOutage(of: replica.group) }
        if majority != .heard, replica.raft.look().role == .leader {
            replica.raft.abdicate()
            core.markDirty(replica)
        } else if majority == .lost {
            replica.raft.forgetLeader()
            core.markDirty(replica)
        } else if before == .lost, replica.raft.leader == nil {
            // Enough voters are back: elect a leader without waiting for an election timeout.
            core.elect(replica)
        } else if before == .elsewhere, majority == .heard, replica.raft.leader == nil, replica.raft.hardState.vote == core.voter {
            // The followers may not have noticed that this leader has stepped down, and may be asleep.
            replica.raft.campaign(prompt: true)
            core.markDirty(replica)
        }
    }
}
