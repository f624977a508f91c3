package import Environment
import Journal
import Raft

/// Lets the simulator check the journal and the Raft members, which are internal to this module.
package enum ReplicationInvariants {
    package static func checkJournal(of core: ReplicationCore, _ audit: inout InvariantAudit) {
        JournalInvariants.check(core.journal, &audit)
    }

    package static func check(_ replica: Replica, _ audit: inout InvariantAudit) { RaftInvariants.check(replica.raft, &audit) }
}
