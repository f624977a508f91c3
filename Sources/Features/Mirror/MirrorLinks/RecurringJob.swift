import Environment
import Gateway

/// Runs the rounds of a job, one at a time, with a pause between them. Confined to its core.
final class RecurringJob {
    /// Calls its argument once, with the pause before the next round.
    typealias Round = (@escaping (Duration) -> Void) -> Void

    private enum State {
        case pausing(Timers.ID)
        case running
        case stopped
    }

    private let context: LinkContext
    private let round: Round
    private var state = State.stopped
    /// Each waits for a round that has not begun yet.
    private var waiting: [() -> Void] = []

    init(_ context: LinkContext, round: @escaping Round) {
        self.context = context
        self.round = round
        pause(for: .zero)
    }

    /// Ends the pause. `done` is called after a round that begins after this call, or when the job stops.
    func runSoon(done: @escaping () -> Void = {}) {
        if case .stopped = state { return done() }
        waiting.append(done)
        if case .pausing = state { pause(for: .zero) }
    }

    func stop() {
        if case .pausing(let timer) = state { context.gateway.runtime.cancelTimer(timer) }
        state = .stopped
        for done in exchange(&waiting, with: []) { done() }
    }

    private func pause(for delay: Duration) {
        if case .pausing(let timer) = state { context.gateway.runtime.cancelTimer(timer) }
        state = .pausing(context.gateway.runtime.setTimer(at: context.now + delay) { [weak self] in self?.run() })
    }

    private func run() {
        guard case .pausing = state else { return }
        state = .running
        let served = exchange(&waiting, with: [])
        round { [self] delay in
            if case .running = state { pause(for: waiting.isEmpty ? delay : .zero) }
            for done in served { done() }
        }
    }
}
