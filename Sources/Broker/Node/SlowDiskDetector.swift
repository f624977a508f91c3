import Environment
import Journal
import PeerCalls
import Replication

/// Decides whether this node's disk is slow compared with those of its peers. It does no I/O.
///
/// The node suspects its disk when syncs stay above a limit. Its peers then probe their disks, so that the comparison uses only writes from
/// the same moment: an idle peer's last sync says nothing about a stall that all nodes share.
///
/// A checkpoint can saturate a disk for seconds, and the journal's syncs then wait behind it. Every node has such moments, each at other
/// times, so a transfer would help nobody. Time in which the disk stores such bytes at a fair rate therefore does not count as slow.
struct SlowDiskDetector {
    /// What the host must do after an observation.
    struct Actions: Equatable {
        /// A report to send to all peers.
        var report: DiskReport?
        var probes = false
    }

    /// Why the disk counts as slow.
    struct Finding: Equatable {
        var latency: Duration
        var peerLatency: Duration
    }

    static let interval: Duration = .milliseconds(100)
    /// One observation counts for no more than this, so a paused process or a late timer adds little.
    private static let creditMax: Duration = .milliseconds(150)
    /// The fair rate of ``DiskTraffic/writtenOut``: 20 MB/s.
    private static let nanosecondsPerByte: Int64 = 50
    /// Disks complete their writes in bursts, so progress excuses up to this much later time. It delays the detection of a hang as much.
    private static let excuseMax: Duration = .milliseconds(300)
    /// The time for the checkpoints of a full journal at the fair rate. A disk that alone stays slow for longer is the bottleneck.
    private static let excusedMax: Duration = .seconds(7)
    private static let suspectAfter: Duration = .milliseconds(200)
    /// How long syncs must stay slow: briefly if clients are close to stalling, longer if they are only delayed.
    private static let patience: (severe: Duration, mild: Duration) = (.milliseconds(800), .seconds(3))
    /// For how much of that time the peers must be much faster. They notice a shared stall up to 300 ms later than a node that is writing.
    private static let outlierMin: (severe: Duration, mild: Duration) = (.milliseconds(350), .seconds(1))
    private static let severeFactor = 5
    /// A disk counts as slow at `slow` times its peers' sync time, and as healthy again below `healthy` times.
    private static let ratio = (slow: 10, healthy: 3)
    private static let window: Duration = .milliseconds(500)
    private static let reportFresh: Duration = .milliseconds(300)
    private static let reportKept: Duration = .seconds(3)
    private static let recoveryFactorMax = 16
    /// A sync that hangs for so long is a problem whatever the peers do.
    private static let hangMax: Duration = .seconds(10)

    private struct Peer {
        var report: DiskReport
        var heardAt: Instant
        var measured: (latency: Duration, at: Instant)?
    }

    private let limits: DiskLimits
    private var peers: [NodeID: Peer] = [:]
    private var observedAt: Instant?
    private var writtenOut: Int64 = 0
    /// What is left of the time that the disk's progress excuses.
    private var excuse = Duration.zero
    /// The time that was excused since this disk was last fast, or those of the peers slow.
    private var excusedFor = Duration.zero
    /// For how long every observed write has been slow.
    private var slowFor = Duration.zero
    /// For how long the write in progress has been observed, with or without an excuse.
    private var pendingFor = Duration.zero
    private var outlierFor: (severe: Duration, mild: Duration) = (.zero, .zero)
    private var slowAt = Instant.origin
    private var recent: [(latency: Duration, at: Instant)] = []
    private var flushedAt: Instant?
    private var probedAt: Instant?
    private var nextProbe = Instant.origin
    private var reportsUntil = Instant.origin
    private var healthyFor = Duration.zero
    private var recoveryFactor = 1
    private var recoveredAt: Instant?
    private var isStalled = false
    /// nil while the disk is healthy.
    private(set) var finding: Finding?
    /// Whether one sync has been hanging for ten seconds.
    private(set) var isHanging = false

    init(_ limits: DiskLimits) { self.limits = limits }

    /// How long the disk must be healthy before the node leads again.
    var recovery: Duration { limits.recovery * recoveryFactor }

    /// Whether observations must go on even if nothing else wakes the core.
    var isAlert: Bool { slowFor > .zero || finding != nil }

    func disks(own: NodeID) -> SlowDisks {
        var disks = SlowDisks()
        disks.slow = Set(peers.filter(\.value.report.isSlow).keys)
        disks.stalled = Set(peers.filter(\.value.report.isStalled).keys)
        if finding != nil { disks.slow.insert(own) }
        if isStalled { disks.stalled.insert(own) }
        return disks
    }

    mutating func hear(_ report: DiskReport, from node: NodeID, at now: Instant) {
        peers[node] = Peer(report: report, heardAt: now, measured: report.latency.map { ($0, now) } ?? peers[node]?.measured)
    }

    /// Called about every ``interval``.
    /// - Parameter living: the peers that are online.
    mutating func observe(_ activity: DiskActivity, _ traffic: DiskTraffic, living: [NodeID], at now: Instant) -> Actions {
        let elapsed = min(observedAt.map { now - $0 } ?? .zero, Self.creditMax)
        observedAt = now
        // A peer that is offline cannot repeat its report. It keeps its state until it is back.
        for node in peers.keys where !living.contains(node) { peers[node]?.heardAt = now }
        peers = peers.filter { now - $0.value.heardAt < Self.reportKept }

        if let others = peerLatency(among: living, within: Self.reportFresh, at: now), others >= limits.slowSync { excusedFor = .zero }
        let unexcused = elapsed - takeExcuse(upTo: elapsed, traffic)
        let latency = measure(activity, elapsed: unexcused, at: now)
        let pending = min(activity.pending ?? .zero, slowFor)
        if finding == nil {
            if let latency { detect(latency, elapsed: unexcused, living: living, at: now) }
        } else {
            recover(latency, elapsed: elapsed, isHanging: pending >= Self.patience.severe, living: living, at: now)
        }
        isStalled = finding != nil && pending >= Self.patience.severe
        pendingFor = min(pendingFor + elapsed, activity.pending ?? .zero)
        isHanging = pendingFor >= Self.hangMax
        return actions(isIdle: activity.pending == nil && activity.completed == nil, living: living, at: now)
    }

    private mutating func takeExcuse(upTo elapsed: Duration, _ traffic: DiskTraffic) -> Duration {
        excuse = min(excuse + .nanoseconds((traffic.writtenOut - writtenOut) * Self.nanosecondsPerByte), Self.excuseMax)
        writtenOut = traffic.writtenOut
        let taken = finding == nil ? min(excuse, elapsed, Self.excusedMax - excusedFor) : .zero
        excuse -= min(excuse, elapsed)
        excusedFor += taken
        return taken
    }

    /// - Returns: the present sync time; nil if the disk has done nothing that shows it.
    private mutating func measure(_ activity: DiskActivity, elapsed: Duration, at now: Instant) -> Duration? {
        if activity.hasFlush { flushedAt = now }
        if activity.hasProbe { probedAt = now }
        recent.removeAll { now - $0.at > Self.window }
        if let worst = [activity.completed, activity.pending].compactMap({ $0 }).max() { recent.append((worst, now)) }
        guard let latency = activity.completed ?? activity.pending.flatMap({ $0 >= limits.slowSync ? $0 : nil }) else {
            if now - slowAt > Self.reportKept {
                slowFor = .zero
                excusedFor = .zero
                outlierFor = (.zero, .zero)
            }
            return nil
        }
        if latency >= limits.slowSync {
            slowFor = slowFor + elapsed
            slowAt = now
        } else {
            slowFor = .zero
            excusedFor = .zero
        }
        // The last completed slow write is a better measure than the age of one that has just begun.
        return activity.completed == nil ? recent.map(\.latency).max() : latency
    }

    /// The sync time that more than half of the living peers achieve; nil if too few have measured theirs within `age`.
    private func peerLatency(among living: [NodeID], within age: Duration, at now: Instant) -> Duration? {
        let latencies = living.compactMap { peers[$0]?.measured }.filter { now - $0.at <= age }.map(\.latency).sorted()
        return latencies.count > living.count / 2 ? latencies[living.count / 2] : nil
    }

    private mutating func detect(_ latency: Duration, elapsed: Duration, living: [NodeID], at now: Instant) {
        guard slowFor > .zero, let others = peerLatency(among: living, within: Self.reportFresh, at: now),
            min(latency, slowFor) >= others * Self.ratio.slow
        else {
            outlierFor = (.zero, slowFor > .zero ? max(.zero, outlierFor.mild - elapsed) : .zero)
            return
        }
        let isSevere = latency >= limits.slowSync * Self.severeFactor
        outlierFor = (isSevere ? outlierFor.severe + elapsed : .zero, outlierFor.mild + elapsed)
        guard
            slowFor >= Self.patience.severe && outlierFor.severe >= Self.outlierMin.severe
                || slowFor >= Self.patience.mild && outlierFor.mild >= Self.outlierMin.mild
        else { return }
        outlierFor = (.zero, .zero)
        let isRelapse = recoveredAt.map { now - $0 < limits.recovery * Self.recoveryFactorMax } ?? false
        recoveryFactor = isRelapse ? min(2 * recoveryFactor, Self.recoveryFactorMax) : 1
        finding = Finding(latency: latency, peerLatency: others)
        healthyFor = .zero
    }

    private mutating func recover(_ latency: Duration?, elapsed: Duration, isHanging: Bool, living: [NodeID], at now: Instant) {
        if slowFor >= Self.suspectAfter {
            guard let latency else { return }
            let others = peerLatency(among: living, within: Self.reportKept, at: now) ?? .zero
            if isHanging || latency >= others * Self.ratio.healthy { healthyFor = .zero }
        }
        healthyFor += elapsed
        if healthyFor >= max(recovery, Self.window) {
            finding = nil
            recoveredAt = now
        }
    }

    private mutating func actions(isIdle: Bool, living: [NodeID], at now: Instant) -> Actions {
        guard !living.isEmpty else { return Actions() }
        let isSuspect = slowFor >= Self.suspectAfter
        let suspects = living.compactMap { peers[$0]?.report }.filter(\.isSuspect)
        // Probes alone must not keep a suspicion alive: idle nodes whose disks are all slow would write for ever.
        let followsUp = slowFor > .zero && flushedAt.map { now - $0 < Self.patience.mild * 2 } ?? false
        let isUrgent = suspects.contains { !$0.isSlow } || (followsUp && isIdle && finding == nil)
        var actions = Actions()
        if now >= nextProbe, isUrgent || !suspects.isEmpty || (finding != nil && isIdle) {
            // A slow disk that has work to do is being measured already.
            actions.probes = !isSuspect || isIdle
            if actions.probes { nextProbe = now + (isUrgent ? Self.suspectAfter : .seconds(1)) }
        }
        // Keep reporting for a moment, so that the peers also learn that the suspicion has ended.
        if isSuspect || finding != nil || !suspects.isEmpty { reportsUntil = now + Self.window }
        guard now < reportsUntil else { return actions }
        // A disk that is under suspicion itself needs no probe to show that it is no faster.
        let isMeasured = isSuspect || probedAt.map { now - $0 <= Self.window } ?? false
        actions.report = DiskReport(
            isSuspect: isSuspect && (followsUp || finding != nil), isSlow: finding != nil, isStalled: isStalled,
            latency: isMeasured ? recent.map(\.latency).max() : nil)
        return actions
    }
}
