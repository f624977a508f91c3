import NIOCore

/// Runs at most a given number of operations at a time, in order of arrival. Confined to one event loop.
final class ConcurrencyLimit {
    private let loop: any EventLoop
    private var freeCount: Int
    /// At most a few for each stream.
    private var waiting = CircularBuffer<EventLoopPromise<Void>>()

    init(_ count: Int, on loop: any EventLoop) {
        freeCount = count
        self.loop = loop
    }

    func run<Value: Sendable>(_ start: @escaping () -> EventLoopFuture<Value>) -> EventLoopFuture<Value> {
        let turn = loop.makePromise(of: Void.self)
        if freeCount > 0 {
            freeCount -= 1
            turn.succeed()
        } else {
            waiting.append(turn)
        }
        let start = NIOLoopBound(start, eventLoop: loop)
        let result = turn.futureResult.flatMap { start.value() }
        result.assumeIsolated().whenComplete { _ in self.release() }
        return result
    }

    private func release() {
        guard let next = waiting.popFirst() else {
            freeCount += 1
            return
        }
        // Not directly: a long queue of operations that fail at once would overflow the stack.
        loop.execute { next.succeed() }
    }
}
