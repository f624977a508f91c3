import Environment

/// Decides how long a node that has crashed must stay up before it gets its leaderships back. Pure.
///
/// An outage of the node's network, or of one of its links, counts as a crash.
///
/// A single crash costs no time. After a second one the node waits for `initial`, and each further crash doubles the wait.
struct CrashBackoff {
    /// The longest wait, as a multiple of the initial one. A node's crashes are forgotten when it has led for that long.
    private static let factorMax = 16

    private enum Phase {
        case down
        case waiting(until: Instant)
        case recovered(at: Instant)
    }

    private let initial: Duration
    private var nodes: [NodeID: (wait: Duration, phase: Phase)] = [:]

    init(initial: Duration) { self.initial = initial }

    private var waitMax: Duration { initial * Self.factorMax }

    /// Records that a node has crashed while it led.
    /// - Returns: how long it must now stay up.
    mutating func noteCrash(of node: NodeID) -> Duration {
        let wait = nodes[node].map { min(max(initial, $0.wait * 2), waitMax) } ?? .zero
        nodes[node] = (wait, .down)
        return wait
    }

    /// A node that goes down during its wait begins it again. One that has recovered may restart gracefully without a wait.
    mutating func note(living: [NodeID], at now: Instant) {
        for (node, (wait, phase)) in nodes {
            switch phase {
            case .recovered(let since): if now - since >= waitMax { nodes[node] = nil }
            case _ where !living.contains(node): nodes[node]?.phase = .down
            case .down: nodes[node]?.phase = wait > .zero ? .waiting(until: now + wait) : .recovered(at: now)
            case .waiting(let end): if now >= end { nodes[node]?.phase = .recovered(at: now) }
            }
        }
    }

    /// Whether the node's current outage has been counted, or has interrupted its wait.
    func isDown(_ node: NodeID) -> Bool {
        if case .down = nodes[node]?.phase { true } else { false }
    }

    func holdsBack(_ node: NodeID) -> Bool {
        switch nodes[node]?.phase {
        case .down, .waiting: true
        case .recovered, nil: false
        }
    }
}
