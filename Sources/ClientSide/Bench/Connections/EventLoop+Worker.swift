import NIOCore

extension EventLoop {
    /// Starts a worker on this loop. The future has the result that the worker gives to its promise, or the error that `start` throws.
    func startWorker<Outcome: Sendable>(_ start: @escaping @Sendable (EventLoopPromise<Outcome>) throws -> Void) -> EventLoopFuture<Outcome>
    {
        let done = makePromise(of: Outcome.self)
        submit { try start(done) }.cascadeFailure(to: done)
        return done.futureResult
    }
}
