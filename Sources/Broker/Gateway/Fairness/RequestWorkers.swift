import Environment

/// Runs the slow work of requests on the node's ``FairWorkers``, and charges its time to the client's quota. Confined to its core.
package final class RequestWorkers {
    private let runtime: CoreRuntime
    private let quotas: QuotaEnforcer
    private let ordinary: FairWorkers
    private let large: FairWorkers

    init(runtime: CoreRuntime, quotas: QuotaEnforcer, ordinary: FairWorkers, large: FairWorkers) {
        self.runtime = runtime
        self.quotas = quotas
        self.ordinary = ordinary
        self.large = large
    }

    /// Runs work in the turn of the request's client, and counts its time towards the client's `request_percentage`.
    /// - Parameters:
    ///   - isLarge: whether to use the one thread for large batches.
    ///   - done: gets the result on this core, and the time that the work took.
    package func run<Value: Sendable>(
        for request: Request, isLarge: Bool = false, _ work: @escaping @Sendable () -> Value, done: @escaping (Value, Duration) -> Void
    ) {
        runtime.runOnLane((isLarge ? large : ordinary).lane(for: request.connection.memory.share.key)) { environment in
            let start = environment.clock.now
            let value = work()
            return (value, environment.clock.now - start)
        } done: { [self] (result: (value: Value, took: Duration)) in
            quotas.chargeTime(of: request, since: runtime.now + (.zero - result.took))
            done(result.value, result.took)
        }
    }
}
