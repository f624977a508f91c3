import Environment
import Storage

/// A partition for which a response of a fetch session had no news. It becomes idle if its replica and the session both agree.
struct IdleCandidate: Sendable {
    var target: FetchTarget
    var group: RaftGroupID
    var watch: PartitionWatch

    var registration: IdlePartitions.Registration { IdlePartitions.Registration(group: group, id: watch.id) }

    /// Runs on the core that owns the partitions, so none of them can change between the start of its watch and becoming idle.
    /// - Parameter conditions: those under which the partitions were read.
    static func makeIdle(
        _ candidates: [IdleCandidate], in session: Int32, of sessions: FetchSessions, under conditions: FetchConditions,
        with engine: any StorageEngine
    ) {
        let watched = candidates.filter { candidate in
            engine.startWatch(candidate.watch, in: candidate.group) { [key = candidate.target.key, registration = candidate.registration] in
                sessions.change(session) { $0.activate(key, notifiedBy: registration) }
            }
        }
        guard !watched.isEmpty else { return }
        let rejected = sessions.change(session) { $0.makeIdle(watched, under: conditions) } ?? watched
        for candidate in rejected { engine.cancelWatch(candidate.watch.id, in: candidate.group) }
    }
}
