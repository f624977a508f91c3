import KafkaClient
import NIOCore
import NIOPosix

/// The groups of a benchmark that run on one event loop. Confined to that loop.
final class Fleet {
    let loop: any EventLoop
    let meter = HeartbeatMeter()
    let lag: LoopLag
    private(set) var groups: [MemberGroup] = []
    private var members = 0
    private var unstable = 0
    private var waiting: EventLoopPromise<Void>?
    /// The first error.
    private(set) var failure: KafkaClientError?

    init(loop: any EventLoop) {
        self.loop = loop
        lag = LoopLag(loop: loop)
        lag.start()
    }

    /// Creates a group with one member per connection. The members do not join yet.
    func add(_ name: String, _ settings: MemberSettings, _ pipes: [NIOLoopBound<RequestPipe>]) throws(KafkaClientError) {
        let group = MemberGroup(name: name, settings: settings, meter: meter)
        for pipe in pipes {
            members += 1
            // Multiples of the golden ratio are evenly spread modulo 1, for any number of members.
            let phase = Double(members) * 0.618_033_988_749_895
            try group.add(pipe.value, phase: phase - phase.rounded(.down), loop: loop)
        }
        group.expected = pipes.count
        group.failed = { [weak self] in self?.fail($0) }
        groups.append(group)
    }

    /// Makes all members join at once.
    ///
    /// - Returns: a future that succeeds once each group has been stable with all its members.
    func start() -> EventLoopFuture<Void> {
        let promise = loop.makePromise(of: Void.self)
        if let failure {
            promise.fail(failure)
            return promise.futureResult
        }
        waiting = promise
        unstable = groups.count
        for group in groups {
            awaitStable(group)
            for member in group.members { member.join() }
        }
        if groups.isEmpty { promise.succeed() }
        return promise.futureResult
    }

    /// Makes one member of the first group rejoin.
    ///
    /// - Returns: a future that succeeds once that group is stable again.
    func rebalanceFirstGroup() -> EventLoopFuture<Void> {
        if let failure { return loop.makeFailedFuture(failure) }
        guard let group = groups.first, let member = group.members.last else { return loop.makeSucceededVoidFuture() }
        let promise = loop.makePromise(of: Void.self)
        waiting = promise
        unstable = 1
        awaitStable(group)
        member.join(changed: true)
        return promise.futureResult
    }

    /// Makes all members leave, and closes their connections.
    func stop() -> EventLoopFuture<Void> {
        lag.stop()
        let promise = loop.makePromise(of: Void.self)
        let members = groups.flatMap(\.members)
        for group in groups { group.failed = { _ in } }
        var left = members.count
        for member in members {
            member.leave {
                member.close()
                left -= 1
                if left == 0 { promise.succeed() }
            }
        }
        if members.isEmpty { promise.succeed() }
        return promise.futureResult
    }

    private func awaitStable(_ group: MemberGroup) {
        group.becameStable = { [weak self, weak group] _ in
            group?.becameStable = { _ in }
            self?.oneIsStable()
        }
    }

    private func oneIsStable() {
        unstable -= 1
        if unstable == 0 { waiting.take()?.succeed() }
    }

    /// The first failure ends the benchmark, because the results would be misleading with members missing.
    private func fail(_ error: KafkaClientError) {
        guard failure == nil else { return }
        failure = error
        waiting.take()?.fail(error)
    }
}
