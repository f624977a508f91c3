import Environment
import Synchronization

/// The only event queue of a simulation. It defines simulated time. Only one thread uses it, and the lock exists to satisfy `Sendable`.
final class EventQueue: Sendable {
    fileprivate struct State {
        var now: Int64 = 0
        var isCalm = false
        var events = TimeQueue<Event>()
        var isClosed = false
    }

    private let state = Mutex(State())

    /// The simulated time in nanoseconds.
    var now: Int64 { state.withLock { $0.now } }

    /// When the next event is due; `Int64.max` if there is none.
    var nextTime: Int64 { state.withLock { $0.events.nextTime?.nanoseconds ?? .max } }

    /// Whether fault injection has stopped. Disks are then no longer slow.
    var isCalm: Bool {
        get { state.withLock { $0.isCalm } }
        set { state.withLock { $0.isCalm = newValue } }
    }

    /// Posts an event `delay` nanoseconds from now. Events with the same time happen in the order in which they were posted.
    func post(after delay: Int64, _ event: Event) {
        state.withLock { state in
            guard !state.isClosed else { return }
            state.events.add(event, at: Instant(nanoseconds: state.now + max(0, delay)))
        }
    }

    /// Posts an event at a simulated time. A time in the past means now.
    func post(at time: Int64, _ event: Event) {
        state.withLock { state in
            guard !state.isClosed else { return }
            state.events.add(event, at: Instant(nanoseconds: max(time, state.now)))
        }
    }

    /// Drops all pending events. This breaks a retain cycle: events retain their posters, which retain this queue.
    func close() {
        // Release the events outside the lock, because the deinitializers of their contents may post.
        let gone = state.withLock { state in
            state.isClosed = true
            defer { state.events = TimeQueue() }
            return state.events
        }
        withExtendedLifetime(gone) {}
    }

    /// Removes the next event and advances the time to it. If there is none before `end`, advances to `end` and returns nil.
    func next(before end: Int64) -> Event? {
        state.withLock { state in
            guard let (time, event) = state.events.popFirst(through: Instant(nanoseconds: end - 1)) else {
                state.now = max(state.now, end)
                return nil
            }
            state.now = time.nanoseconds
            return event
        }
    }
}
