import Coordination
import DequeModule
import Environment
import Gateway

/// Runs a core's passes over share groups in order, with a bound on the steps that they take together in one turn. Confined to its core.
final class SharePasses {
    private unowned let runtime: CoreRuntime
    private var waiting = Deque<() -> Bool>()
    /// The steps until the next pause.
    private var steps = NameCursor.stepsPerTurn
    /// Also true during a pause.
    private var isRunning = false

    init(runtime: CoreRuntime) { self.runtime = runtime }

    /// Begins at once unless other passes are waiting.
    /// - Parameter step: visits one group, or returns false if none is left.
    func run(_ step: @escaping () -> Bool) {
        waiting.append(step)
        if !isRunning { proceed() }
    }

    private func proceed() {
        isRunning = true
        while steps > 0, let step = waiting.first {
            if step() { steps -= 1 } else { waiting.removeFirst() }
        }
        isRunning = steps == 0
        guard isRunning else { return }
        steps = NameCursor.stepsPerTurn
        _ = runtime.setTimer(at: runtime.now + .milliseconds(1)) { [weak self] in self?.proceed() }
    }
}
