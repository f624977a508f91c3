import Environment

/// Chooses a member's heartbeat interval, and how long its heartbeats are held open.
///
/// A member learns of a change only from a response. A hold must end within the interval, and after an early response the client is silent
/// for the rest of it. Both call for a short interval. It must also be steady, because Java logs each change and restarts its timer. It
/// therefore grows only by doubling, when the core's heartbeats would exceed `GroupLimits.heartbeatRateMax`.
///
/// librdkafka closes its connection if a response takes longer than the interval. A shorter interval or a hold would thus shorten the pause
/// that it survives, so a client gets them only with ``ClientTraits/toleratesShortIntervals``.
struct HeartbeatPace {
    private var isQuick = false
    /// The interval for the next response.
    private(set) var interval = Duration.zero
    /// The interval in the last response; nil if this coordinator has sent none.
    private(set) var advertised: Duration?

    /// - Parameters:
    ///   - isReconnected: the member's last heartbeat came on another connection.
    ///   - crowd: the members that share half of the core's heartbeat rate (``HeartbeatLoad``).
    mutating func noteHeartbeat(
        of traits: ClientTraits, isReconnected: Bool, crowd: Int, _ timing: ConsumerTiming, _ limits: GroupLimits
    ) {
        isQuick = traits.contains(.toleratesShortIntervals)
        // The last response may have been lost.
        if isReconnected { advertised = nil }
        // A session must outlast several intervals, even if a group has lowered only its session timeout.
        let configured = timing.heartbeatInterval < timing.sessionTimeout ? timing.heartbeatInterval : timing.sessionTimeout / 3
        guard isQuick else { return interval = configured }
        let needed = min(configured, .milliseconds(2000 * crowd / max(1, limits.heartbeatRateMax)))
        var paced = max(limits.heartbeatPause, .milliseconds(1)) * 3
        while paced < needed { paced *= 2 }
        interval = min(configured, paced)
    }

    /// Whether the member should get partitions that become free within a moment of each other in one response. Java needs a poll for each
    /// assignment, and cannot hear of the next one before it.
    var gathersGains: Bool { isQuick }

    /// The interval for a response, in milliseconds.
    mutating func advertise() -> Int32 {
        advertised = interval
        return Int32(clamping: max(1, interval.milliseconds))
    }

    /// How long the heartbeat that was just noted may be held; nil if not at all.
    /// - Parameters:
    ///   - isJoin: Java has no interval yet when it joins, so it would be busy for the whole hold.
    ///   - isAssigning: the joining member is about to get a target. Any client can wait a moment for its first assignment.
    func hold(isJoin: Bool, isAssigning: Bool, _ limits: GroupLimits) -> Duration? {
        let known = min(advertised ?? limits.heartbeatPause * 3, interval)
        let hold: Duration =
            switch isQuick {
            case false: isJoin && isAssigning ? known / 3 * 2 : .zero
            case true: isJoin && !isAssigning ? .zero : known / 10 * 9
            }
        // A shorter hold is not worth a timer.
        return min(hold, limits.heartbeatHoldMax) >= .milliseconds(20) ? min(hold, limits.heartbeatHoldMax) : nil
    }
}
