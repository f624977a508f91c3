package import Environment
package import Replication

/// The timers of one core, and the return path for results from other cores, worker threads and other nodes. Confined to its core.
package final class CoreRuntime {
    /// The core's number.
    package let index: Int
    package let environment: any NodeEnvironment
    package let inbox: Inbox<GatewayCore>
    let mail: CoreMail

    private var timers = Timers()
    /// The deadline for the next turn. Nil during a turn, because its end checks all timers.
    private var turnBy: Instant? = .distantFuture
    private var tickets = Tickets()

    init(index: Int, environment: any NodeEnvironment, inboxes: [Inbox<GatewayCore>]) {
        self.index = index
        self.environment = environment
        self.inbox = inboxes[index]
        self.mail = CoreMail(of: index, cores: environment.cores, inboxes: inboxes)
    }

    package var now: Instant { environment.clock.now }

    // MARK: - The turn

    func beginTurn() {
        turnBy = nil
        mail.wakeReceivers(isInTurn: true)
    }

    func fireTimers(at now: Instant) {
        for action in timers.due(at: now) { action() }
    }

    /// - Parameter deadline: when something other than a timer needs the next turn.
    /// - Returns: when the next turn is due at the latest.
    func endTurn(nextBy deadline: Instant?) -> Instant? {
        mail.wakeReceivers(isInTurn: false)
        let next = Instant.earliest(deadline, timers.next)
        turnBy = next ?? .distantFuture
        return next
    }

    /// Makes sure that a turn ends soon. Does nothing during a turn.
    func requestTurn() {
        guard let turnBy, turnBy > .origin else { return }
        self.turnBy = .origin
        environment.cores.wake(core: index)
    }

    // MARK: - Timers

    /// Runs `action` in the first turn at or after `deadline`.
    package func setTimer(at deadline: Instant, _ action: @escaping () -> Void) -> Timers.ID {
        if let turnBy, deadline < turnBy {
            // The core's host learns of an earlier deadline only from a turn.
            self.turnBy = deadline
            environment.cores.wake(core: index)
        }
        return timers.set(at: deadline, action)
    }

    package func cancelTimer(_ id: Timers.ID) { timers.cancel(id) }

    // MARK: - Other threads

    /// Runs `body` with the part of type `Part` of another core. `done` gets the result on this core.
    fileprivate func hop<Part: CorePart, Value: Sendable>(
        to core: Int, _ body: @escaping @Sendable (Part, @escaping (Value) -> Void) -> Void, done: @escaping (Value) -> Void
    ) {
        let ticket = tickets.issue(done)
        let home = index
        mail.post(to: core) { owner in
            let mail = owner.runtime.mail
            body(Part.part(of: owner)) { result in mail.post(to: home) { $0.runtime.redeem(ticket, result) } }
        }
    }

    /// Runs `body` with the part of type `Part` of another core, without a reply.
    fileprivate func post<Part: CorePart>(to core: Int, _ body: @escaping @Sendable (Part) -> Void) {
        mail.post(to: core) { body(Part.part(of: $0)) }
    }

    /// Runs slow work on a worker thread. `done` gets the result on this core.
    /// - Parameter lane: nil: the lane for reads.
    package func runOnLane<Value: Sendable>(
        _ lane: (any Lane)? = nil, work: @escaping @Sendable (any NodeEnvironment) -> Value, done: @escaping (Value) -> Void
    ) {
        let ticket = tickets.issue(done)
        let home = inbox
        let environment = environment
        (lane ?? environment.readLane).run {
            let result = work(environment)
            home.post { $0.runtime.redeem(ticket, result) }
        }
    }

    /// Sends a request whose response arrives on any thread, or never. `done` gets the response on this core.
    /// - Parameter send: sends the request, and returns a function that cancels it.
    /// - Returns: a function that cancels the request.
    package func ask<Value: Sendable>(
        _ send: (@escaping @Sendable (Value) -> Void) -> @Sendable () -> Void, done: @escaping (Value) -> Void
    ) -> () -> Void {
        let ticket = tickets.issue(done)
        let home = inbox
        let cancel = send { response in home.post { $0.runtime.redeem(ticket, response) } }
        return { [unowned self] in
            cancel()
            _ = tickets.redeem(ticket)
        }
    }

    /// Like ``ask(_:done:)``, with a timeout.
    /// - Parameter done: gets nil if no response came in time.
    package func ask<Value: Sendable>(
        for timeout: Duration, _ send: (@escaping @Sendable (Value) -> Void) -> @Sendable () -> Void, done: @escaping (Value?) -> Void
    ) {
        var cancel: (() -> Void)?
        let timer = setTimer(at: now + timeout) {
            cancel?()
            done(nil)
        }
        cancel = ask(send) { [weak self] (response: Value) in
            self?.cancelTimer(timer)
            done(response)
        }
    }

    private func redeem(_ ticket: UInt64, _ result: any Sendable) { tickets.redeem(ticket)?(result) }
}

/// A part of a ``GatewayCore`` that passes work to its counterpart on another core.
package protocol CorePart: AnyObject, SendableMetatype {
    var runtime: CoreRuntime { get }

    static func part(of core: GatewayCore) -> Self
}

extension CorePart {
    /// Runs `body` with this part's counterpart on a core, at once if that is this core. `done` gets the result on this core.
    package func on<Value: Sendable>(
        _ core: Int, _ body: @escaping @Sendable (Self, @escaping (Value) -> Void) -> Void, done: @escaping (Value) -> Void
    ) {
        guard core != runtime.index else { return body(self, done) }
        runtime.hop(to: core, body, done: done)
    }

    /// Like ``on(_:_:done:)`` for work without a result, which saves the hop back.
    package func post(to core: Int, _ body: @escaping @Sendable (Self) -> Void) {
        guard core != runtime.index else { return body(self) }
        runtime.post(to: core, body)
    }
}
