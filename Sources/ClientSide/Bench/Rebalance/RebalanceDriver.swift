import KafkaClient
import NIOCore

/// Makes one group rebalance repeatedly: its last member leaves, then rejoins. Confined to its event loop.
final class RebalanceDriver {
    /// The latencies of one kind of rebalance.
    struct Kind: Sendable {
        var coordinator = LatencyHistogram()
        var total = LatencyHistogram()

        mutating func note(_ course: RebalanceTimeline) {
            coordinator.record(nanoseconds: course.coordinator.nanoseconds)
            total.record(nanoseconds: course.total.nanoseconds)
        }
    }

    struct Outcome: Sendable {
        var join = Kind()
        var leave = Kind()
    }

    /// The heartbeat interval during a rebalance, if `looks` is set.
    private static let look: TimeAmount = .milliseconds(2)

    private let group: MemberGroup
    private let loop: any EventLoop
    private let pause: TimeAmount
    /// Whether members send heartbeats continuously during a rebalance, so that they notice it immediately.
    private let looks: Bool
    private var roundsLeft: Int
    private var outcome = Outcome()
    private var isRebalancing = false
    private let done: EventLoopPromise<Outcome>

    /// - Parameter group: a group that is stable with all its members.
    init(
        _ group: MemberGroup, rounds: Int, pause: TimeAmount, looks: Bool, loop: any EventLoop, done: EventLoopPromise<Outcome>
    ) {
        self.group = group
        self.loop = loop
        self.pause = pause
        self.looks = looks
        self.done = done
        roundsLeft = rounds
    }

    /// Starts the first rebalance after the same pause that separates the later ones.
    func start() { loop.assumeIsolated().scheduleTask(in: pause) { self.leave() } }

    private func leave() {
        begin(expected: group.members.count - 1) {
            self.outcome.leave.note($0)
        } then: {
            self.join()
        }
        group.members.last?.leave {}
    }

    private func join() {
        begin(expected: group.members.count) {
            self.outcome.join.note($0)
        } then: {
            self.roundsLeft -= 1
            if self.roundsLeft > 0 { self.leave() } else { self.done.succeed(self.outcome) }
        }
        group.members.last?.join()
    }

    private func begin(expected: Int, _ note: @escaping (RebalanceTimeline) -> Void, then next: @escaping () -> Void) {
        group.expected = expected
        group.course = RebalanceTimeline()
        isRebalancing = true
        group.becameStable = { course in
            self.group.becameStable = { _ in }
            self.isRebalancing = false
            note(course)
            self.loop.assumeIsolated().scheduleTask(in: self.pause) { next() }
        }
        if looks { checkMembers() }
    }

    private func checkMembers() {
        loop.assumeIsolated().scheduleTask(in: Self.look) {
            guard self.isRebalancing else { return }
            for member in self.group.members { member.heartbeat() }
            self.checkMembers()
        }
    }
}
