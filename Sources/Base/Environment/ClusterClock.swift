import Synchronization

/// The clock that a node's logic reads. It shows the machine's time of day while that is close to the time that the nodes have agreed on,
/// and the agreed time otherwise. Thread-safe.
///
/// The agreed time advances with the monotonic clock, and every reading is compared with it. No reader therefore sees a jump of the
/// machine's clock before the other nodes have confirmed it.
package final class ClusterClock: Clock {
    /// What the comparison with the other nodes has found.
    package struct Calibration: Equatable, Sendable {
        /// The agreed time minus the monotonic time, in milliseconds; nil to follow the machine's clock.
        package var offset: Int64?
        /// How far the machine's clock may be from the agreed time, in milliseconds.
        package var tolerance: Int64
        package var confirmedUntil: Instant

        package init(offset: Int64?, tolerance: Int64, confirmedUntil: Instant) {
            self.offset = offset
            self.tolerance = tolerance
            self.confirmedUntil = confirmedUntil
        }

        /// For a node that has no other clocks to compare its own with.
        package static let trustingMachine = Calibration(offset: nil, tolerance: 0, confirmedUntil: .distantFuture)
        package static let unconfirmed = Calibration(offset: nil, tolerance: 0, confirmedUntil: .origin)
    }

    private struct State {
        var calibration = Calibration.trustingMachine
        var history: ClockHistory?
    }

    package let machine: any Clock
    private let state = Mutex(State())

    package init(machine: any Clock) { self.machine = machine }

    package func calibrate(_ new: Calibration) { state.withLock { $0.calibration = new } }

    /// From now on, every reading goes into the history. A jump is therefore in ``corrections`` before anybody acts on the new time.
    package func resume(_ saved: ClockHistory.Saved) { state.withLock { $0.history = ClockHistory(saved, at: machine.now) } }

    /// Adds the corrections that another node knows.
    package func learn(_ periods: [ClockCorrections.Period]) { state.withLock { $0.history?.learn(periods) } }

    /// Nil before ``resume(_:)``.
    package var history: ClockHistory? {
        state.withLock { state in
            _ = read(&state)
            return state.history
        }
    }

    package var now: Instant { machine.now }

    package var wallTime: WallTime { state.withLock { read(&$0) }.time }

    package var confirmedWallTime: WallTime? {
        let reading = state.withLock { read(&$0) }
        return reading.isConfirmed ? reading.time : nil
    }

    package var corrections: ClockCorrections { history?.corrections ?? ClockCorrections() }

    package var hasGoneBack: Bool { history?.suspectedLag != nil }

    private func read(_ state: inout State) -> (time: WallTime, isConfirmed: Bool) {
        let now = machine.now
        var time = machine.wallTime
        if let offset = state.calibration.offset {
            let agreed = now.nanoseconds / 1_000_000 + offset
            if abs(time.milliseconds - agreed) > state.calibration.tolerance { time = WallTime(milliseconds: agreed) }
        }
        let isConfirmed = now < state.calibration.confirmedUntil
        state.history?.note(time, isConfirmed: isConfirmed, at: now)
        return (time, isConfirmed)
    }
}
