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
        var effects = IdlePartitions.Effects()

        /// - Returns: nil if the session is gone.
        mutating func change<Value>(_ id: Int32, _ body: (inout FetchSession) -> Value) -> Value? {
            // The session is changed in place, because a copy would cost as much as all its partitions.
            guard let index = sessions.index(forKey: id) else { return nil }
            partitionCount -= sessions.values[index].partitionCount
            let value = body(&sessions.values[index])
            partitionCount += sessions.values[index].partitionCount
            let new = sessions.values[index].idle.takeEffects()
            effects.cancellations += new.cancellations
            effects.wakeUps += new.wakeUps
            return value
        }

        mutating func close(_ id: Int32) {
            _ = change(id) { $0.idle.removeAll() }
            partitionCount -= sessions.removeValue(forKey: id)?.partitionCount ?? 0
        }
    }

    private let state: Mutex<State>
    private let cancelWatches: @Sendable ([IdlePartitions.Registration]) -> Void

    /// - Parameter cancelWatches: called on any core.
    init(
        random: SeededRandom, sessionsMax: Int,
        cancelWatches: @escaping @Sendable ([IdlePartitions.Registration]) -> Void
    ) {
        self.sessionsMax = sessionsMax
        state = Mutex(State(random: random))
        self.cancelWatches = cancelWatches
    }

    /// Creates a session, or returns nil if a limit prevents it.
    func open(_ targets: [FetchTarget], usesTopicIDs: Bool, at now: Instant) -> FetchSession.Selection? {
        guard targets.allSatisfy({ $0.key.topic.utf8.count <= Self.topicBytesMax }) else { return nil }
        return withState { state in
            if state.sessions.count >= sessionsMax || state.partitionCount + targets.count > Self.partitionsMax {
                let idlest = state.sessions.values.min { ($0.lastUsed, $0.id) < ($1.lastUsed, $1.id) }
                guard let idlest, now - idlest.lastUsed >= Self.idleMax else { return nil }
                state.close(idlest.id)
            }
            guard state.partitionCount + targets.count <= Self.partitionsMax else { return nil }
            var id: Int32
            repeat { id = Int32.random(in: 1 ... .max, using: &state.random) } while state.sessions[id] != nil
            state.sessions[id] = FetchSession(id: id, targets: targets, usesTopicIDs: usesTopicIDs, at: now)
            state.partitionCount += targets.count
            return state.change(id) { $0.select(under: nil) }
        }
    }

    func close(_ id: Int32) { withState { $0.close(id) } }

    /// Begins an incremental fetch: checks the epoch and applies the changes.
    func resume(
        _ message: FetchRequest, usesTopicIDs: Bool, under conditions: FetchConditions, at now: Instant
    ) -> Result<FetchSession.Selection, ErrorCode> {
        let targets = message.targets
        let forgotten = message.forgotten
        return withState { state in
            let result = state.change(message.sessionId) { session -> Result<FetchSession.Selection, ErrorCode> in
                guard session.nextEpoch == message.sessionEpoch else { return .failure(.invalidFetchSessionEpoch) }
                guard session.usesTopicIDs == usesTopicIDs else { return .failure(.fetchSessionTopicIdError) }
                session.update(targets, forgotten: forgotten)
                session.advanceEpoch()
                session.lastUsed = now
                return .success(session.select(under: conditions))
            }
            guard case .success(let selection) = result else { return result ?? .failure(.fetchSessionIdNotFound) }
            guard state.partitionCount <= Self.partitionsMax, message.topics.allSatisfy({ $0.topic.utf8.count <= Self.topicBytesMax })
            else {
                state.close(selection.id)
                return .failure(.fetchSessionIdNotFound)
            }
            if selection.isOfEmptySession { state.close(selection.id) }
            return .success(selection)
        }
    }

    /// Selects again for a request that has not responded yet.
    /// - Returns: nil if the session is gone, or has a later request, whose fetch offsets may differ.
    func reselect(after previous: FetchSession.Selection, under conditions: FetchConditions, includesIdle: Bool) -> FetchSession.Selection?
    {
        withState { state in
            guard state.sessions[previous.id]?.nextEpoch == previous.nextEpoch else { return nil }
            return state.change(previous.id) { session in
                if includesIdle { session.activateAll() }
                return session.select(under: conditions)
            }
        }
    }

    /// Calls `wakeUp` once, on any core, when a partition that a selection omits has become active, or the session is gone.
    func waitForIdlePartitions(of selection: FetchSession.Selection, wakeUp: @escaping @Sendable () -> Void) {
        let added: Void? = change(selection.id) {
            $0.idle.addWaiter(epoch: selection.nextEpoch, seenVersion: selection.idleVersion, wakeUp: wakeUp)
        }
        if added == nil { wakeUp() }
    }

    func cancelWait(of selection: FetchSession.Selection) { change(selection.id) { $0.idle.removeWaiter(epoch: selection.nextEpoch) } }

    /// Changes a session under the lock.
    /// - Returns: nil if the session is gone.
    @discardableResult
    func change<Value: Sendable>(_ id: Int32, _ body: (inout FetchSession) -> Value) -> Value? { withState { $0.change(id, body) } }

    private func withState<Value: Sendable>(_ body: (inout State) -> Value) -> Value {
        let (value, effects) = state.withLock { state in
            let value = body(&state)
            return (value, exchange(&state.effects, with: IdlePartitions.Effects()))
        }
        if !effects.cancellations.isEmpty { cancelWatches(effects.cancellations) }
        for wakeUp in effects.wakeUps { wakeUp() }
        return value
    }
}
