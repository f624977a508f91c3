import Environment
import Synchronization

/// The cores of one node incarnation. A wake schedules a turn after a short delay, and further wakes before that turn are coalesced.
final class SimulatedCores: CoreHost {
    private struct State {
        var woken: [Bool]
        var random: SeededRandom
    }

    let coreCount: Int
    let sharesOneThread: Bool
    private let key: NodeKey
    private let queue: EventQueue
    private let delayMax: Int64
    private let state: Mutex<State>

    init(count: Int, sharesOneThread: Bool, key: NodeKey, queue: EventQueue, delayMax: Duration, random: SeededRandom) {
        coreCount = count
        self.sharesOneThread = sharesOneThread
        self.key = key
        self.queue = queue
        self.delayMax = delayMax.nanosecondsSaturating
        state = Mutex(State(woken: Array(repeating: false, count: count), random: random))
    }

    func wake(core: Int) {
        let delay = state.withLock { state -> Int64? in
            guard !state.woken[core] else { return nil }
            state.woken[core] = true
            return Int64.random(in: 0...delayMax, using: &state.random)
        }
        if let delay { queue.post(after: delay, .turn(key, core: core)) }
    }

    /// From now on, a wake schedules another turn.
    func turnBegins(core: Int) { state.withLock { $0.woken[core] = false } }
}
