public import Environment
import Synchronization

/// The round trip to each other node. Thread-safe.
///
/// It is the shortest of the last samples. That is the length of the link, without the queues and pauses that come and go.
public final class RoundTrips: Sendable {
    /// Samples are a second apart. With more, elections would keep the waits of a shorter link for seconds after a route has changed.
    private static let samplesKept = 2
    /// Waits do not grow beyond those for this round trip, so that an overloaded peer cannot delay an election for long.
    private static let allowanceMax: Duration = .milliseconds(400)

    private let samples = Mutex<[NodeID: [Duration]]>([:])

    public func note(_ roundTrip: Duration, to node: NodeID) {
        samples.withLock { $0[node] = ($0[node] ?? []).suffix(Self.samplesKept - 1) + [roundTrip] }
    }

    /// Nil until it has been measured.
    public subscript(node: NodeID) -> Duration? { samples.withLock { $0[node]?.min() } }

    /// What to add to a wait for responses from all of these nodes.
    public func allowance(for nodes: some Sequence<NodeID>) -> Duration {
        min(Self.allowanceMax, nodes.lazy.compactMap { self[$0] }.max() ?? .zero)
    }
}
