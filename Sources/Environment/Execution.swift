/// What runs on one core of a node, one turn at a time. Confined to its core: nothing else touches it.
public protocol CoreBody: AnyObject {
    /// Drains the inbox, decides, writes, answers.
    /// - Returns: when it wants a turn even if nobody wakes it; nil if never.
    func turn(at now: Instant) -> Instant?
}

/// Wakes cores. Any thread.
public protocol CoreHost: Sendable {
    /// How many cores there are; they are numbered from 0.
    var coreCount: Int { get }
    /// Gives core `core` a turn soon. Many calls before that turn are one turn.
    func wake(core: Int)
}

/// A queue of blocking work with a thread of its own: jobs run one at a time, in order. In the simulator a job takes simulated time, and a
/// crash can come before it.
public protocol Lane: Sendable {
    func run(_ job: @escaping @Sendable () -> Void)
}

/// Everything a node has of the world. Implemented by `Platform` (the machine) and by `Simulator` (a seed).
public protocol NodeEnvironment: Sendable {
    var clock: any Clock { get }
    var disk: any Disk { get }
    var cores: any CoreHost { get }
    /// Journal writes and syncs: nothing else may wait there.
    var journalLane: any Lane { get }
    /// Checkpoints, retention, deletion.
    var backgroundLane: any Lane { get }
    /// Compaction: nothing else may wait there.
    var cleaningLane: any Lane { get }
    /// Reads for clients and for other nodes, which shall not wait behind syncs. Here jobs may run side by side and end in another order.
    var readLane: any Lane { get }
    /// What clients show of themselves is checked here: a thousand that log in at once hold up nobody else.
    var loginLane: any Lane { get }
    /// Produced batches that are too much work for a core are decompressed and validated here. At least one.
    var validationLanes: [any Lane] { get }
    /// The largest batches are decompressed here, one at a time, which bounds the memory that they take.
    var largeBatchLane: any Lane { get }
    /// Where records are archived; nil: nowhere.
    var archive: (any ObjectStore)? { get }
    /// What is sent to the archive. Here, too, jobs may run side by side.
    var archivingLane: any Lane { get }
    /// What is read from the archive: the same.
    var retrievalLane: any Lane { get }
    /// A generator for the part named; another for each call.
    func random(for part: String) -> SeededRandom
    /// The node cannot go on safely (a failed sync, a broken journal): tells why and stops it. In the simulator the node crashes.
    func crash(_ reason: String)
    func log(_ level: LogLevel, _ message: @autoclosure () -> String)
}

extension NodeEnvironment {
    /// Where nothing is compacted for long.
    public var cleaningLane: any Lane { backgroundLane }
    public var loginLane: any Lane { readLane }
    public var validationLanes: [any Lane] { [readLane] }
    public var largeBatchLane: any Lane { readLane }
    public var archive: (any ObjectStore)? { nil }
    public var archivingLane: any Lane { backgroundLane }
    public var retrievalLane: any Lane { readLane }
}

public enum LogLevel: Int, Sendable, Comparable, CaseIterable {
    case debug, info, warning, error
    public static func < (a: LogLevel, b: LogLevel) -> Bool { a.rawValue < b.rawValue }
}
