package import Environment

/// Takes one record to its last delivery, at a time when the member has no other record from any node.
///
/// Java joins the responses of several leaders in one poll. A good record would otherwise fail together with a bad one.
package struct Isolation {
    package enum Phase: Equatable {
        /// The record is reserved, and the member finishes what it has.
        case draining(offset: Int64)
        /// The member has nothing. The record waits for its next fetch.
        case drained(offset: Int64)
        /// The record is ready, and the member's fetch is first in line.
        case offered
        case delivered
    }

    package let holder: LockHolder
    package let number: Int64
    package private(set) var phase: Phase
    /// When the nodes must be asked again, which also renews the pause. nil while they are being asked.
    package var nextCall: Instant?
    private let start: Instant
    /// The record then goes to any member, unless it is delivered.
    private var deadline: Instant

    private static let callIntervals: ClosedRange<Duration> = .milliseconds(5)...Duration.milliseconds(500)
    /// A member that sends no fetch for this long may no longer be assigned the partition.
    private static let fetchPatience: Duration = .seconds(3)

    package init(of holder: LockHolder, for offset: Int64, number: Int64, lockDuration: Duration, at now: Instant) {
        self.holder = holder
        self.number = number
        phase = .draining(offset: offset)
        nextCall = now
        start = now
        deadline = now + lockDuration
    }

    package var reservedOffset: Int64? {
        switch phase {
        case .draining(let offset), .drained(let offset): offset
        case .offered, .delivered: nil
        }
    }

    package func isOver(in dispatcher: Dispatcher, at now: Instant) -> Bool {
        phase == .delivered ? !dispatcher.hasLocks(of: holder.member) : now >= deadline
    }

    /// - Parameter isBusy: whether any node has said that the delivery must wait.
    package mutating func noteResponses(isBusy: Bool, at now: Instant) {
        nextCall = now + Self.callIntervals.upperBound
        guard case .draining(let offset) = phase else { return }
        if isBusy {
            nextCall = now + min(max((now - start) / 4, Self.callIntervals.lowerBound), Self.callIntervals.upperBound)
        } else {
            phase = .drained(offset: offset)
            deadline = now + Self.fetchPatience
        }
    }

    /// Call it when the member has a fetch.
    /// - Returns: the record whose reservation ends now.
    package mutating func offer() -> Int64? {
        guard case .drained(let offset) = phase else { return nil }
        phase = .offered
        return offset
    }

    package mutating func noteDelivery() {
        invariant(phase == .offered, "an isolated member must get a record only after it has finished all others")
        phase = .delivered
    }
}
