import Environment
import KafkaMessages
import KafkaProtocol
import Synchronization

/// The fetch sessions of a node. A session may be used through any connection, so all cores share them.
final class FetchSessions: Sendable {
    /// See `Limits.fetchSessionsMax`.
    private let sessionsMax: Int
    /// A session that is idle for this long may be evicted for a new one.
    private static let idleMax: Duration = .seconds(120)

    /// The limit for the partitions of all sessions together. At the limit a full fetch is served without a session. A session that would
    /// grow beyond it is closed, and its client starts over.
    private static let partitionsMax = 500_000

    /// The longest valid topic name. A fetch with a longer name gets no session, because the session would retain the name.
    private static let topicBytesMax = 249

    private struct State {
        var sessions: [Int32: FetchSession] = [:]
        var partitionCount = 0
        var random: SeededRandom

        mutating func set(_ id: Int32, _ session: FetchSession?) {
            partitionCount -= sessions[id]?.partitions.count ?? 0
            partitionCount += session?.partitions.count ?? 0
            sessions[id] = session
        }
    }

    private let state: Mutex<State>

    private let mutant: Mutant?

    init(random: SeededRandom, sessionsMax: Int, mutant: Mutant? = nil) {
        self.sessionsMax = sessionsMax
        state = Mutex(State(random: random))
        self.mutant = mutant
    }

    /// Creates a session, or returns nil if a limit prevents it.
    func open(_ targets: [FetchTarget], usesTopicIDs: Bool, at now: Instant) -> FetchSession? {
        guard targets.allSatisfy({ $0.key.topic.utf8.count <= Self.topicBytesMax }) else { return nil }
        return state.withLock { state in
            if state.sessions.count >= sessionsMax || state.partitionCount + targets.count > Self.partitionsMax {
                let idlest = state.sessions.values.min { ($0.lastUsed, $0.id) < ($1.lastUsed, $1.id) }
                guard let idlest, now - idlest.lastUsed >= Self.idleMax else { return nil }
                state.set(idlest.id, nil)
            }
            guard state.partitionCount + targets.count <= Self.partitionsMax else { return nil }
            var id: Int32
            repeat { id = Int32.random(in: 1 ... .max, using: &state.random) } while state.sessions[id] != nil
            let session = FetchSession(id: id, targets: targets, usesTopicIDs: usesTopicIDs, at: now, mutant: mutant)
            state.set(id, session)
            return session
        }
    }

    func close(_ id: Int32) { state.withLock { $0.set(id, nil) } }

    /// Begins an incremental fetch: checks the epoch and applies the changes.
    func resume(_ message: FetchRequest, usesTopicIDs: Bool, at now: Instant) -> Result<FetchSession, ErrorCode> {
        state.withLock { state in
            guard var session = state.sessions[message.sessionId] else { return .failure(.fetchSessionIdNotFound) }
            guard session.nextEpoch == message.sessionEpoch else { return .failure(.invalidFetchSessionEpoch) }
            guard session.usesTopicIDs == usesTopicIDs else { return .failure(.fetchSessionTopicIdError) }
            session.update(message.targets, forgotten: message.forgotten)
            session.advanceEpoch()
            session.lastUsed = now
            // A session without partitions is closed.
            state.set(session.id, session.partitions.isEmpty ? nil : session)
            guard state.partitionCount <= Self.partitionsMax, message.topics.allSatisfy({ $0.topic.utf8.count <= Self.topicBytesMax })
            else {
                state.set(session.id, nil)
                return .failure(.fetchSessionIdNotFound)
            }
            return .success(session)
        }
    }

    /// Records a response in its session.
    /// - Returns: whether each partition has changed since the previous response, or nil if the session is gone.
    func noteResponse(in id: Int32, to targets: [FetchTarget], _ data: [FetchResponse.PartitionData], exists: (Int) -> Bool) -> [Bool]? {
        state.withLock { state in
            // Remove the session while it is mutated, to avoid a copy. Its partition count does not change.
            guard var session = state.sessions.removeValue(forKey: id) else { return nil }
            defer { state.sessions[id] = session }
            return session.noteResponse(to: targets, data, exists: exists)
        }
    }
}
