public import Environment

/// All that a node remembers about one peer: what it last did, when, and how often it has failed or was wrongly given up. Pure.
///
/// Whether the peer is lost or silent, is advertised to clients, or may lead again follows from this record and ``PeerTiming``. No verdict
/// depends on which timer fires first: a peer that stops sending is silent, whether patience or a socket's timeout ends the wait.
public struct PeerRecord: Sendable {
    public enum State: Sendable {
        /// Registered, but not heard from since this node started.
        case unknown
        case living
        /// Lost after a power loss, a network failure or a freeze. Its clients get no responses either, and see no connection close.
        case silent
        /// Lost because its connection ended while it was still sending.
        case disconnected
        /// Lost, and its machine refuses connections, so the process has exited.
        case gone
    }

    /// Whether Metadata responses advertise the peer. Tools query every listed node, and fail if one does not respond.
    public enum Listing: Sendable {
        case listed
        /// Omitted sooner than Kafka would omit it, because clients keep waiting for a silent node while it is advertised.
        case silent
        /// Down for longer than a restart takes. Kafka omits a broker whose session has expired too.
        case absent
    }

    public private(set) var state = State.unknown
    public private(set) var heardAt = Instant.origin
    private(set) var lostAt = Instant.origin
    /// Since when it serves no clients, as far as this node knows. Nil while it is heard, or is only behind a broken link.
    public private(set) var awaySince: Instant?
    /// Since when it has been heard and has had no broken link.
    private var fitSince: Instant?
    private var isApart = false
    private var isUnfit = false
    /// How long it was silent before its machine began to refuse connections.
    private var endedSilence = Duration.zero
    private(set) var afterFalseAlarm = Patience()
    /// Whether it led a Raft group when it was lost, or has had a broken link, in its present outage.
    private var blame = (hasLed: false, hasFailed: false)
    private var failures = 0
    /// When it had been fit for the whole back-off of its last failure; nil if it has not. Updated when it ceases to be fit.
    private var recoveredAt: Instant?
    /// When it last gave up a leadership. It may be stopping, with its listeners already closed.
    var yieldedAt = Instant.origin

    init(at now: Instant) { awaySince = now }

    // MARK: - Verdicts

    public var isLost: Bool { state != .living && state != .unknown }

    /// - Parameter isReplaced: whether most of its Raft groups have new leaders. If not, it may be running and merely unreachable.
    public func listing(isReplaced: Bool, _ timing: PeerTiming, at now: Instant) -> Listing {
        guard let awaySince else { return .listed }
        if now - awaySince >= timing.metadata.absenceMax { return .absent }
        let silence = state == .silent ? now - heardAt : endedSilence
        return isReplaced && silence >= PeerTiming.silenceMax + timing.metadata.silenceMax ? .silent : .listed
    }

    /// How long it must stay fit before it gets its leaderships back. A single failure costs no time, nor does a graceful restart.
    public func backoff(_ timing: PeerTiming) -> Duration {
        failures < 2 || recoveredAt != nil ? .zero : timing.crashBackoff * (1 << min(failures - 2, PeerTiming.backoffDoublingsMax))
    }

    /// When leaderships may be transferred back to it. Elections ignore this.
    /// - Parameter isRequested: a client has requested the transfer. That overrides the back-off, but not the wait for DNS caches.
    public func mayLeadAfter(_ timing: PeerTiming, isRequested: Bool) -> Instant {
        guard let fitSince else { return .distantFuture }
        return max(max(fitSince, yieldedAt) + timing.returnDelay, fitSince + (isRequested ? .zero : backoff(timing)))
    }

    // MARK: - Events

    mutating func hear(_ timing: PeerTiming, at now: Instant) {
        defer { heardAt = now }
        guard state != .living else { return }
        if state == .silent, now - heardAt <= PeerTiming.falseAlarmMax {
            afterFalseAlarm.extend(to: now - heardAt, for: PeerTiming.falseAlarmMemory, at: now)
        }
        if blame.hasLed, state != .silent || now - lostAt >= PeerTiming.outageMin { blame.hasFailed = true }
        blame.hasLed = false
        endedSilence = .zero
        state = .living
        settle(timing, at: now)
    }

    /// The connection to a living peer has ended, or this node's patience has.
    /// - Parameter isTimeout: the socket has timed out. After a pause, this node reads old frames first, so `heardAt` may hide a silence.
    mutating func lose(_ timing: PeerTiming, isTimeout: Bool = false, at now: Instant) {
        state = isTimeout || now - heardAt >= PeerTiming.silenceMax ? .silent : .disconnected
        lostAt = now
        settle(timing, at: now)
    }

    /// An attempt to connect has failed. Without a refusal the peer may be running, and this node may be cut off.
    mutating func failDial(isRefused: Bool, at now: Instant) {
        if isRefused, state == .silent { endedSilence = now - heardAt }
        if isRefused, state != .living { state = .gone }
        if !isRefused, state == .gone { state = .disconnected }
    }

    mutating func noteLinks(isApart: Bool, isUnfit: Bool, _ timing: PeerTiming, at now: Instant) {
        if isUnfit, !self.isUnfit { blame.hasFailed = true }
        self.isApart = isApart
        self.isUnfit = isUnfit
        settle(timing, at: now)
    }

    /// It led a Raft group when it was lost. A node that stops gracefully has transferred its leaderships.
    mutating func noteLostLeadership() { blame.hasLed = isLost }

    /// This node is cut off, so it cannot blame the peer.
    mutating func excuse() { blame = (false, false) }

    /// The absence of a node that is not in the cluster does not count.
    mutating func noteUnregistered(at now: Instant) { awaySince = awaySince.map { _ in now } }

    /// Updates the times that follow from the state and the links. An outage counts as one failure at most, when it ends.
    private mutating func settle(_ timing: PeerTiming, at now: Instant) {
        awaySince = state == .living || isApart ? nil : awaySince ?? now
        if state == .living, !isUnfit {
            fitSince = fitSince ?? now
            guard blame.hasFailed else { return }
            blame.hasFailed = false
            failures += 1
            recoveredAt = nil
        } else if let since = fitSince {
            fitSince = nil
            if recoveredAt == nil, now - since >= backoff(timing) { recoveredAt = since + backoff(timing) }
            if let recoveredAt, now - recoveredAt >= timing.crashBackoff * (1 << PeerTiming.backoffDoublingsMax) { failures = 0 }
        }
    }
}

/// How much longer than usual a node waits for a silent peer. On a busy machine, silence is weak evidence of a failure, and a needless
/// election makes clients repeat their requests. A killed process is still noticed at once.
struct Patience {
    private var time = Duration.zero
    private var until = Instant.origin

    func time(at now: Instant) -> Duration { now < until ? time : .zero }

    mutating func extend(to wanted: Duration, for memory: Duration, at now: Instant) {
        time = min(PeerTiming.patienceMax, max(wanted, time(at: now)))
        until = now + memory
    }
}
