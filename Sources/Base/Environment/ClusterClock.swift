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

    package let machine: any Clock
    private let calibration = Mutex(Calibration.trustingMachine)

    package init(machine: any Clock) { self.machine = machine }

    package func calibrate(_ new: Calibration) { calibration.withLock { $0 = new } }

    package var now: Instant { machine.now }

    package var wallTime: WallTime { read(with: calibration.withLock { $0 }) }

    package var confirmedWallTime: WallTime? {
        let current = calibration.withLock { $0 }
        let time = read(with: current)
        return now < current.confirmedUntil ? time : nil
    }

    private func read(with calibration: Calibration) -> WallTime {
        let own = machine.wallTime
        guard let offset = calibration.offset else { return own }
        let agreed = now.nanoseconds / 1_000_000 + offset
        return abs(own.milliseconds - agreed) <= calibration.tolerance ? own : WallTime(milliseconds: agreed)
    }
}
