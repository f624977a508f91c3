public import Environment

extension Replica {
    /// Runs blocking disk work on a worker thread, by default the one for reads. `done` receives the result on this core, even if the
    /// replica has been removed by then. The partition may have changed in any way meanwhile.
    public func offCore<Value: Sendable>(
        on lane: (any Lane)? = nil, _ work: @escaping @Sendable () -> Value, done: @escaping (Value) -> Void
    ) {
        let ticket = core.reads.issue(done)
        let inbox = core.inbox
        (lane ?? core.environment.readLane).run {
            let value = work()
            inbox.post { $0.reads.redeem(ticket)?(value) }
        }
    }
}
