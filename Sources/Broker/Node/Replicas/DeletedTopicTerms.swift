import DequeModule
import Raft
import Synchronization

/// The highest terms of recently deleted topics, by name. Thread-safe.
///
/// librdkafka ignores a leader with a lower epoch than it has seen, even under a new topic id (confluentinc/librdkafka#4898). So a
/// recreated topic continues the epochs of its namesake. Its replicas need not agree, because an election adopts the highest term.
final class DeletedTopicTerms: Sendable {
    /// Beyond this the oldest names are forgotten, as all are in a restart.
    private static let namesMax = 10_000
    /// Such terms hold the time of a recovery, and would make a rewind of offsets take the new topic for a recovered one.
    private static let recoveredTermMin = Term(10_000_000)

    private let state = Mutex<(terms: [String: Term], order: Deque<String>)>(([:], []))

    func note(_ term: Term, of topic: String) {
        guard term < Self.recoveredTermMin else { return }
        state.withLock { state in
            let known = state.terms[topic]
            state.terms[topic] = max(term, known ?? .zero)
            if known == nil { state.order.append(topic) }
            if state.order.count > Self.namesMax { state.terms[state.order.removeFirst()] = nil }
        }
    }

    /// The term after which a new partition of this topic elects its first leader. That leader has the namesake's highest epoch.
    func firstTerm(of topic: String) -> Term { Term(max(1, state.withLock { $0.terms[topic]?.rawValue ?? 0 }) - 1) }
}
