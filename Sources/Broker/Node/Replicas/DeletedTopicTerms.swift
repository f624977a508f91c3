import DequeModule
import Environment
import Raft
import Replication
import Synchronization

/// The highest terms of recently deleted topics, by name. Thread-safe.
///
/// librdkafka ignores a leader with a lower epoch than it has seen, even under a new topic id (confluentinc/librdkafka#4898). So a
/// recreated topic continues the epochs of its namesake. Its replicas need not agree, because an election adopts the highest term.
final class DeletedTopicTerms: Sendable {
    /// A line for each topic, the oldest first: its name and its term. A node writes it when it stops.
    static let path = "deleted-topics"
    /// Beyond this the oldest names are forgotten.
    private static let namesMax = 10_000
    private static let lineBytesMax = 300
    /// A recovery raises the term to the minutes since 1970. A new topic must stay this far below those, or a rewind of offsets would take
    /// it for a recovered one.
    private static let recoveryMargin: UInt64 = 60

    private let state = Mutex<(terms: [String: Term], order: Deque<String>)>(([:], []))

    /// The file is a hint, so a node starts without it, and ignores damaged lines.
    init(_ environment: any NodeEnvironment) {
        do throws(DiskError) {
            guard try environment.disk.exists(Self.path) else { return }
            let bytes = try environment.disk.contents(Self.path, max: Self.namesMax * Self.lineBytesMax) ?? []
            for line in String(decoding: bytes, as: UTF8.self).split(separator: "\n") {
                let words = line.split(separator: " ")
                guard words.count == 2, let term = UInt32(words[1]) else { continue }
                note(Term(UInt64(term)), of: String(words[0]), at: environment.clock.wallTime)
            }
        } catch {
            environment.log(.warning, "cannot read the leader epochs of deleted topics: \(error)")
        }
    }

    /// Blocks.
    func save(_ environment: any NodeEnvironment) {
        let (terms, order) = state.withLock { $0 }
        guard !order.isEmpty else { return }
        let text = order.map { "\($0) \(terms[$0, default: .zero].rawValue)\n" }.joined()
        do throws(DiskError) {
            try environment.disk.replace(Self.path, with: Array(text.utf8))
        } catch {
            environment.log(.warning, "cannot save the leader epochs of deleted topics: \(error)")
        }
    }

    func note(_ term: Term, of topic: String, at time: WallTime) {
        // Every topic reaches term 1.
        guard term > Term(1), term.rawValue + Self.recoveryMargin < Term(afterLossAt: time).rawValue else { return }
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
