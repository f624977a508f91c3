/// The work that runs on one core of a node, one turn at a time. Only that core may access it.
public protocol CoreBody: AnyObject {
    /// Runs one turn: drains the inbox, makes decisions, submits writes and sends responses.
    /// - Returns: when the next turn is due if nothing wakes the core earlier; nil if there is no deadline.
    func turn(at now: Instant) -> Instant?
}

/// Wakes cores. Thread-safe.
public protocol CoreHost: Sendable {
    /// The number of cores. They are numbered from 0.
    var coreCount: Int { get }
    /// Schedules a turn on `core`. Multiple calls before that turn are coalesced.
    func wake(core: Int)
    /// Whether one thread currently runs all cores. A core then wakes another without a system call. Only a hint.
    var sharesOneThread: Bool { get }
}

extension CoreHost {
    public var sharesOneThread: Bool { false }
}

/// A worker thread for blocking work. Jobs run one at a time, in order. In the simulator a job takes simulated time, and the node may crash
/// before the job runs.
public protocol Lane: Sendable {
    func run(_ job: @escaping @Sendable () -> Void)
    /// Runs jobs that are independent of each other, possibly concurrently. Together they take one place in the order of the lane's jobs.
    func run(together jobs: [@Sendable () -> Void])
}

extension Lane {
    public func run(together jobs: [@Sendable () -> Void]) { for job in jobs { run(job) } }
}

/// A node's only access to the outside world. `Platform` implements it with the real machine, `Simulator` deterministically from a seed.
public protocol NodeEnvironment: Sendable {
    var clock: any Clock { get }
    var disk: any Disk { get }
    var cores: any CoreHost { get }
    /// Reserved for journal writes and syncs.
    var journalLane: any Lane { get }
    /// Checkpoints, retention, deletion.
    var backgroundLane: any Lane { get }
    /// Reserved for compaction.
    var cleaningLane: any Lane { get }
    /// Reads for clients and peers, which must not queue behind syncs. Jobs may run concurrently and finish out of order.
    var readLane: any Lane { get }
    /// Verifies client credentials, so that a burst of authentications does not delay other work.
    var loginLane: any Lane { get }
    /// Produced batches that are too much work for a core are decompressed and validated here. At least one.
    var validationLanes: [any Lane] { get }
    /// The largest batches are decompressed here, one at a time, which bounds the memory that they take.
    var largeBatchLane: any Lane { get }
    /// Computes the assignments of large consumer groups.
    var assignmentLane: any Lane { get }
    /// Plans the moves of replicas.
    var planningLane: any Lane { get }
    /// The object store for tiered storage; nil if there is none.
    var archive: (any ObjectStore)? { get }
    /// Uploads to the archive. Jobs may run concurrently.
    var archivingLane: any Lane { get }
    /// Downloads from the archive. Jobs may run concurrently.
    var retrievalLane: any Lane { get }
    /// Nil if crashes are not recorded.
    var replayWitness: (any ReplayWitness)? { get }
    /// The outcomes of the node's recurring work.
    var jobs: RecurringJobs { get }
    /// Returns a new random generator for the named component on each call.
    func random(for part: String) -> SeededRandom
    /// Reports the reason and stops a node that cannot continue safely (a failed sync, a corrupt journal). The simulator crashes the node.
    func crash(_ reason: String)
    func log(_ level: LogLevel, _ message: @autoclosure () -> String)
}

extension NodeEnvironment {
    /// The default suits environments without long compactions.
    public var cleaningLane: any Lane { backgroundLane }
    public var loginLane: any Lane { readLane }
    public var validationLanes: [any Lane] { [readLane] }
    public var largeBatchLane: any Lane { readLane }
    public var assignmentLane: any Lane { readLane }
    public var planningLane: any Lane { readLane }
    public var archive: (any ObjectStore)? { nil }
    public var archivingLane: any Lane { backgroundLane }
    public var retrievalLane: any Lane { readLane }
    public var replayWitness: (any ReplayWitness)? { nil }
}

public enum LogLevel: Int, Sendable, Comparable, CaseIterable {
    case debug, info, warning, error
    public static func < (a: LogLevel, b: LogLevel) -> Bool { a.rawValue < b.rawValue }
}

/// A node's two clocks.
public protocol Clock: Sendable {
    /// Monotonic time: deadlines and durations.
    var now: Instant { get }
    /// Time of day, for timestamps.
    var wallTime: WallTime { get }
    /// Time of day, for deleting what has expired. Nil while it may be ahead of the clocks of most nodes: see `ClusterClock`.
    var confirmedWallTime: WallTime? { get }
    /// Whatever expires by age applies these to its timestamp. Read them after the time of day, so that they cover its last jump.
    var corrections: ClockCorrections { get }
    /// Whether the time of day is earlier than it has been before, so that it may be behind.
    var hasGoneBack: Bool { get }
}

extension Clock {
    public var confirmedWallTime: WallTime? { wallTime }
    public var corrections: ClockCorrections { ClockCorrections() }
    public var hasGoneBack: Bool { false }
    /// ``confirmedWallTime``, or else a time at which nothing has expired.
    public var expiryTime: WallTime { confirmedWallTime ?? WallTime(milliseconds: 0) }
}
