import Environment
import Synchronization

/// A lane of one node incarnation. Jobs run in order. Each takes a random time, and its effects happen when it finishes.
final class SimulatedLane: Lane {
    private struct State {
        var freeAt: Int64 = 0
        var random: SeededRandom
    }

    private let kind: LaneKind
    private let key: NodeKey
    private let queue: EventQueue
    private let durationMax: Int64
    private let slowdown: DiskSlowdown?
    private let state: Mutex<State>

    init(_ kind: LaneKind, key: NodeKey, queue: EventQueue, durationMax: Duration, random: SeededRandom, slowdown: DiskSlowdown? = nil) {
        self.slowdown = slowdown
        self.kind = kind
        self.key = key
        self.queue = queue
        self.durationMax = durationMax.nanosecondsSaturating
        state = Mutex(State(random: random))
    }

    /// When the jobs that are queued now will have finished.
    var freeAt: Int64 { state.withLock { $0.freeAt } }

    func run(_ job: @escaping @Sendable () -> Void) {
        let now = queue.now
        let durationMax = queue.isCalm ? min(durationMax, 3_000_000) : durationMax
        let end = state.withLock { state -> Int64 in
            let duration = Int64.random(in: 0...durationMax, using: &state.random)
            state.freeAt = max(state.freeAt, now) + duration + 1
            if let slowdown { state.freeAt = slowdown.delayed(state.freeAt) }
            return state.freeAt
        }
        queue.post(at: end, .job(key, kind, job))
    }
}
