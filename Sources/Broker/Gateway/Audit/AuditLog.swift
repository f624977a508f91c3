package import Environment
import GroupCoordinator
import Synchronization

/// A node's audit log. Any thread may record an event, and none waits for the output: a worker thread formats and writes the lines.
///
/// Events that any client can cause at will have a rate limit and a queue of their own, so they never take the place of a change.
package final class AuditLog: Sendable {
    package enum Fate: String, CaseIterable, Sendable {
        case written
        /// Over the rate limit.
        case omitted
        /// The output has failed, or its queue was full.
        case lost
        /// A routine change that repeats earlier ones, or a routine or failed one over the rate limit. That is no fault.
        case skipped
    }

    /// Each of these has its own rate, and each of its clients a share of that.
    private struct Budget: Hashable {
        var kind: AuditEvent.Kind
        var hasSucceeded: Bool
        /// Routine changes have a budget for each action and sender, so that an application's requests do not displace an operator's.
        var action: String?
        var sender: ClientRole?
        var client: [String] = []
    }

    private struct State {
        /// When each budget is full again.
        var spentUntil: [Budget: Instant] = [:]
        var changeBytes = 0
        var otherBytes = 0
        var counts: [Fate: [AuditEvent.Kind: Int]] = [:]
        /// The events that are not written, and that no line has reported yet.
        var gaps: [AuditEvent.Kind: AuditEvent.Gap] = [:]
        var lastLoss: (cause: String, at: Instant)?
        var lastOmission: Instant?
    }

    /// How much of a budget's rate a burst may use. Five bursts together stay below the 10,000 lines after which systemd's journal drops a
    /// service's lines.
    private static let burst: Duration = .seconds(300)
    private static let clientsPerBudget = 4
    /// With more budgets than these, the full ones are forgotten.
    private static let budgetsMax = 4096
    private static let subject = JobSubject.named("the audit log")
    private static let remedy = "make audit.file writable, or check the program that reads the node's standard error"
    /// How long a missing event stays in the health verdict.
    private static let reported: Duration = .seconds(600)

    private let kinds: Set<AuditEvent.Kind>
    private let node: NodeID
    private let limits: AuditLimits
    private let clock: any Environment.Clock
    private let lane: any Lane
    private let write: @Sendable (String) throws -> Void
    private let state = Mutex(State())
    /// The log exists before its node, which adds this to its jobs.
    let watch: JobWatch
    /// The commits of non-members, by connection and group. See ``AuditScope/reset(of:_:)``.
    let commits = LogLimiter<AuditScope.Committer>(lines: 3, per: .seconds(3600), keysMax: 65_536)

    /// - Parameters:
    ///   - kinds: other events are ignored.
    ///   - write: writes one line, which has no line break yet. Only `lane` calls it.
    package init(
        _ kinds: Set<AuditEvent.Kind>, node: NodeID, limits: AuditLimits, clock: any Environment.Clock, lane: any Lane,
        write: @escaping @Sendable (String) throws -> Void
    ) {
        self.kinds = kinds
        self.node = node
        self.limits = limits
        self.clock = clock
        self.lane = lane
        self.write = write
        watch = JobWatch(.auditLog, patience: .seconds(10), clock: clock) { subject, cause in
            NodeProblem(
                .auditIncomplete, "\(subject) has been unable to write for 10 s" + (cause.map { ": \($0)" } ?? ""), remedy: Self.remedy)
        }
    }

    package func records(_ kind: AuditEvent.Kind) -> Bool { kinds.contains(kind) }

    package func record(_ event: AuditEvent) {
        guard records(event.kind), let outcome = event.outcome else { return }
        let isChange = event.kind == .change && outcome.mayHaveEffect
        let now = clock.now
        let isAdmitted = state.withLock { state -> Bool in
            if (isChange && event.routineSender == nil) || charge(event, outcome, at: now, in: &state) { return true }
            // Applications also repeat requests that fail, such as creating a topic that exists.
            if event.kind == .change && outcome != .denied {
                Self.noteSkip(in: &state)
            } else {
                Self.noteOmission(of: event.kind, at: now, in: &state)
            }
            return false
        }
        if isAdmitted { enqueue(event, isChange: isChange && (event.routineSender == nil || event.routineSender == .tool), at: now) }
    }

    /// Writes the numbers of missing events that no later event has reported. The host calls it periodically, and before it exits.
    package func reportGaps() {
        for kind in AuditEvent.Kind.allCases where state.withLock({ $0.gaps[kind] != nil }) {
            var event = AuditEvent(kind, "EventsNotLogged", by: .init("Node:\(node)", at: "", on: nil))
            event.add("cluster", "", .unknown)
            enqueue(event, isChange: true, at: clock.now)
        }
    }

    /// - Parameter isChange: whether it waits in the queue of changes.
    private func enqueue(_ event: AuditEvent, isChange: Bool, at now: Instant) {
        // Any client can use a tool's id, so routine changes get only half of that queue.
        let changeBytesMax = limits.queuedChangeBytesMax / (event.routineSender == nil ? 1 : 2)
        let gap = state.withLock { state -> AuditEvent.Gap? in
            guard isChange ? state.changeBytes < changeBytesMax : state.otherBytes < limits.queuedOtherBytesMax else {
                Self.noteLoss(of: event.kind, "its output is too slow", at: now, in: &state)
                return nil
            }
            if isChange { state.changeBytes += event.bytes } else { state.otherBytes += event.bytes }
            watch.noteWork(on: Self.subject)
            return state.gaps.removeValue(forKey: event.kind) ?? AuditEvent.Gap()
        }
        guard let gap else { return }
        lane.run { [self, time = clock.wallTime] in
            let result = Result { for line in event.lines(at: time, on: node, after: gap) { try write(line) } }
            let now = clock.now
            state.withLock { state in
                if isChange { state.changeBytes -= event.bytes } else { state.otherBytes -= event.bytes }
                guard case .failure(let error) = result else {
                    watch.noteSuccess(of: Self.subject)
                    if state.changeBytes + state.otherBytes > 0 { watch.noteWork(on: Self.subject) }
                    return state.counts[.written, default: [:]][event.kind, default: 0] += 1
                }
                watch.noteFailure(of: Self.subject, "\(error)")
                state.gaps[event.kind, default: .init()].missed += gap.missed
                state.gaps[event.kind, default: .init()].skipped += gap.skipped
                Self.noteLoss(of: event.kind, "\(error)", at: now, in: &state)
            }
        }
    }

    /// Counts an event that its caller has no time to describe.
    func omit(_ kind: AuditEvent.Kind) {
        guard records(kind) else { return }
        let now = clock.now
        state.withLock { Self.noteOmission(of: kind, at: now, in: &$0) }
    }

    func skipRepetition() { state.withLock { Self.noteSkip(in: &$0) } }

    /// Since the node started.
    package func count(of kind: AuditEvent.Kind, _ fate: Fate) -> Int { state.withLock { $0.counts[fate]?[kind] ?? 0 } }

    /// Whether no event waits to be written.
    package var isIdle: Bool { state.withLock { $0.changeBytes + $0.otherBytes == 0 } }

    /// - Returns: false if the event is over its rate, or over its client's share of that.
    private func charge(_ event: AuditEvent, _ outcome: AuditEvent.Outcome, at now: Instant, in state: inout State) -> Bool {
        var shared = Budget(kind: event.kind, hasSucceeded: outcome.mayHaveEffect)
        if outcome.mayHaveEffect, let sender = event.routineSender {
            shared.action = event.action
            shared.sender = sender
        }
        var own = shared
        // A client that has failed to authenticate can claim any name.
        let isProven = event.kind != .authentication || outcome == .succeeded
        own.client = [event.client.address, isProven ? event.client.principal : ""]
        let start = (shared: max(now, state.spentUntil[shared] ?? now), own: max(now, state.spentUntil[own] ?? now))
        guard max(start.shared, start.own) - now < Self.burst else { return false }
        if state.spentUntil.count >= Self.budgetsMax { state.spentUntil = state.spentUntil.filter { $0.value > now } }
        let cost = Duration.seconds(event.bytes) / max(1, limits.bytesPerSecond)
        state.spentUntil[shared] = start.shared + cost
        state.spentUntil[own] = start.own + cost * Self.clientsPerBudget
        return true
    }

    private static func noteSkip(in state: inout State) {
        state.counts[.skipped, default: [:]][.change, default: 0] += 1
        state.gaps[.change, default: .init()].skipped += 1
    }

    private static func noteOmission(of kind: AuditEvent.Kind, at now: Instant, in state: inout State) {
        state.counts[.omitted, default: [:]][kind, default: 0] += 1
        state.gaps[kind, default: .init()].missed += 1
        state.lastOmission = now
    }

    private static func noteLoss(of kind: AuditEvent.Kind, _ cause: String, at now: Instant, in state: inout State) {
        state.counts[.lost, default: [:]][kind, default: 0] += 1
        state.gaps[kind, default: .init()].missed += 1
        state.lastLoss = (cause, now)
    }
}

extension AuditLog: ProblemSource {
    func problems(given inputs: HealthInputs) -> [NodeProblem] {
        // That problem says the same, and more.
        guard watch.overdue.isEmpty else { return [] }
        let (loss, omission) = state.withLock { ($0.lastLoss, $0.lastOmission) }
        if let loss, inputs.now - loss.at < Self.reported {
            let text = "the audit log has lost events in the last 10 minutes: \(loss.cause)"
            return [NodeProblem(.auditIncomplete, text, remedy: Self.remedy)]
        }
        guard let omission, inputs.now - omission < Self.reported else { return [] }
        return [
            NodeProblem(
                .auditIncomplete,
                "the audit log has omitted events over its rate limit in the last 10 minutes, but no administrative change",
                remedy: "stop the client that floods the audit log, or raise limits.audit.bytes-per-second")
        ]
    }
}
