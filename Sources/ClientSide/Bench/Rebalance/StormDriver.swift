import KafkaClient
import NIOCore

/// Makes a group rebalance continuously: as soon as it is stable, one member rejoins with a different subscription. The others learn of it
/// as real clients do, from the heartbeat that each sent after syncing. The server holds that heartbeat open, so they rejoin as soon as it
/// responds. With the consumer protocol, the member leaves and joins instead. Confined to its event loop.
final class StormDriver {
    private let group: MemberGroup
    private var isOver = false
    private(set) var rebalances = LatencyHistogram()
    private var ended: EventLoopPromise<LatencyHistogram>?

    init(_ group: MemberGroup) { self.group = group }

    func start() {
        group.memberSynced = { $0.heartbeat() }
        for member in group.members { member.heartbeat() }
        group.becameStable = { course in
            self.rebalances.record(nanoseconds: course.total.nanoseconds)
            if self.isOver { self.ended.take()?.succeed(self.rebalances) } else { self.again() }
        }
        again()
    }

    /// Stops after the current rebalance.
    func stop(_ promise: EventLoopPromise<LatencyHistogram>) {
        ended = promise
        isOver = true
        let old = group.failed
        group.failed = {
            self.ended.take()?.fail($0)
            old($0)
        }
    }

    private func again() {
        group.course = RebalanceTimeline()
        group.members.first?.join(changed: true)
    }
}
