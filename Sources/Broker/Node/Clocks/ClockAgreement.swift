import Environment
import PeerCalls

/// Derives the cluster's time from the clocks of the nodes, and judges this node's clock by it. Pure.
///
/// A clock is kept as an offset: its time of day minus this node's monotonic time. An offset stays the same until its clock is set.
struct ClockAgreement {
    enum Finding: Equatable {
        /// The machine's clock is this far ahead of the cluster's time, or behind if negative. The node uses the cluster's time.
        case wrong(ahead: Duration)
        /// The node's time is this far ahead of what a majority confirms, and no majority contradicts it. Nothing expires.
        case disputed(ahead: Duration)
    }

    /// Clocks that differ by more than this contradict each other.
    static let tolerance: Duration = .seconds(30)
    private static let probeInterval: Duration = .seconds(1)
    /// A slower report is ignored, so a pause or a slow link distorts an offset by at most half of this.
    private static let roundTripMax: Duration = .seconds(5)
    private static let sampleLifetime: Duration = .seconds(5)
    /// A finding must last this long. Clocks that are set together do not jump at the same instant.
    private static let findingDelay: Duration = .seconds(2)

    private struct Sample {
        var machine: Duration
        var agreed: Duration?
        var isWrong: Bool
        var receivedAt: Instant
    }

    private var samples: [NodeID: Sample] = [:]
    private var machine = Duration.zero
    /// Nil until a majority has agreed, or a peer has passed on an earlier agreement.
    private var agreed: Duration?
    private var isMachineOff = false
    private var suspectedSince: Instant?
    private(set) var calibration = ClusterClock.Calibration.unconfirmed
    private(set) var finding: Finding?
    /// Whether the last decision knew the clocks of a majority, and the cluster's time.
    private(set) var isSettled = false

    var isWrong: Bool { if case .wrong = finding { true } else { false } }
    /// The peers that report their own clocks as wrong.
    var wrongPeers: Set<NodeID> { Set(samples.filter(\.value.isWrong).keys) }

    func needsProbe(of peer: NodeID, at now: Instant) -> Bool { samples[peer].map { now - $0.receivedAt >= Self.probeInterval } ?? true }

    func respond(to probe: ClockProbe, machineTime: WallTime, at now: Instant) -> ClockReport {
        ClockReport(
            probeSentAt: probe.sentAt, machineTime: machineTime.milliseconds,
            agreedTime: agreed.map { ($0 + (now - Instant.origin)).milliseconds }, isWrong: isWrong)
    }

    mutating func receive(_ report: ClockReport, from peer: NodeID, at now: Instant) {
        let sentAt = Instant(nanoseconds: report.probeSentAt)
        guard sentAt <= now, now - sentAt <= Self.roundTripMax else { return }
        let readAt = sentAt + (now - sentAt) / 2
        samples[peer] = Sample(
            machine: Self.offset(of: report.machineTime, at: readAt), agreed: report.agreedTime.map { Self.offset(of: $0, at: readAt) },
            isWrong: report.isWrong, receivedAt: now)
    }

    /// Updates ``calibration`` and ``finding``.
    /// - Parameter peers: the other nodes that count towards a majority, whether or not they respond.
    mutating func decide(among peers: Set<NodeID>, machineTime: WallTime, at now: Instant) {
        let own = Self.offset(of: machineTime.milliseconds, at: now)
        // The other clocks may have jumped too, as when a suspended host resumes.
        if Self.distance(own, machine) > Self.tolerance { samples = [:] }
        machine = own
        samples = samples.filter { peers.contains($0.key) && now - $0.value.receivedAt <= Self.sampleLifetime }

        let bounds = majorityBounds(nodes: peers.count + 1)
        if let bounds { agree(within: bounds) }
        isSettled = bounds != nil && agreed != nil
        // In a tie, the later clock stamps. A stamp that is too early would hasten an expiry.
        let time = agreed ?? bounds?.upperBound ?? machine
        let lead = bounds.map { time - $0.lowerBound }
        // Without a majority, a confirmation lasts while the monotonic clock makes no leap.
        let isConfirmed = lead.map { $0 <= Self.tolerance } ?? (now < calibration.confirmedUntil)
        isMachineOff = Self.distance(machine, time) > machineTolerance
        calibration = ClusterClock.Calibration(
            offset: time.milliseconds, tolerance: machineTolerance.milliseconds,
            confirmedUntil: isConfirmed ? now + Self.tolerance : Instant.origin)
        if peers.isEmpty { calibration = .trustingMachine }

        if isMachineOff, agreed != nil {
            suspect(.wrong(ahead: machine - time), at: now)
        } else if let lead, !isConfirmed {
            suspect(.disputed(ahead: lead), at: now)
        } else {
            suspectedSince = nil
            finding = nil
        }
    }

    /// A clock that was off must come closer, or one that drifts along the limit would make the node's time jump back and forth.
    private var machineTolerance: Duration { isMachineOff ? Self.tolerance / 2 : Self.tolerance }

    /// A majority of the clocks is at or past the lower bound, and a majority is at or before the upper one. If all of an odd number of
    /// nodes have reported, both are the median.
    private func majorityBounds(nodes: Int) -> ClosedRange<Duration>? {
        let clocks = (samples.values.map(\.machine) + [machine]).sorted()
        let majority = nodes / 2 + 1
        return clocks.count < majority ? nil : clocks[clocks.count - majority]...clocks[majority - 1]
    }

    /// The agreed time moves only as far as a majority demands. In a tie, the clock that has jumped therefore loses.
    private mutating func agree(within bounds: ClosedRange<Duration>) {
        let earlier = agreed ?? samples.values.compactMap(\.agreed).min()
        let isTie = bounds.upperBound - bounds.lowerBound > Self.tolerance && bounds.contains(machine)
        guard earlier != nil || !isTie else { return }
        agreed = min(max(earlier ?? machine, bounds.lowerBound), bounds.upperBound)
    }

    private mutating func suspect(_ suspicion: Finding, at now: Instant) {
        let since = suspectedSince ?? now
        suspectedSince = since
        if now - since >= Self.findingDelay { finding = suspicion }
    }

    private static func offset(of milliseconds: Int64, at instant: Instant) -> Duration {
        // Saturates, because a peer may send any number.
        Duration.nanoseconds(Duration.milliseconds(milliseconds).nanosecondsSaturating) - (instant - Instant.origin)
    }

    private static func distance(_ one: Duration, _ other: Duration) -> Duration { max(one, other) - min(one, other) }
}
