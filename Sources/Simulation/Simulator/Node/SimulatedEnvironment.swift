import Environment
import SimulatedDisk
import Synchronization

/// The environment of one incarnation of a simulated node.
final class SimulatedEnvironment: NodeEnvironment {
    let jobs = RecurringJobs()
    private struct State {
        var random: SeededRandom
        var crashReason: String?
        var isExplained = false
        var expectedReason: String?
    }

    let key: NodeKey
    let clock: any Clock
    let simulatedDisk: SimulatedDisk
    let simulatedCores: SimulatedCores
    let journalLane: any Lane
    let backgroundLane: any Lane
    let simulatedReadLane: SimulatedLane
    var readLane: any Lane { simulatedReadLane }
    let cleaningLane: any Lane
    let archive: (any ObjectStore)?
    let archivingLane: any Lane
    let retrievalLane: any Lane
    /// Runs the work of the system that records are published to.
    let publishingLane: any Lane
    private let trace: Trace
    private let queue: EventQueue
    private let state: Mutex<State>

    init(
        _ key: NodeKey, profile: Profile, queue: EventQueue, clock: SimulatedClock, disk: SimulatedDisk, archive: SimulatedStore?,
        trace: Trace, random: SeededRandom, slowdown: DiskSlowdown? = nil, sharesOneThread: Bool = false
    ) {
        var random = random
        self.key = key
        self.queue = queue
        self.trace = trace
        self.clock = ClusterClock(machine: clock)
        simulatedDisk = disk
        simulatedCores = SimulatedCores(
            count: profile.cores, sharesOneThread: sharesOneThread, key: key, queue: queue, delayMax: profile.wakeMax, random: random.fork()
        )
        journalLane = SimulatedLane(
            .journal, key: key, queue: queue, durationMax: profile.syncMax, random: random.fork(), slowdown: slowdown)
        backgroundLane = SimulatedLane(
            .background, key: key, queue: queue, durationMax: profile.backgroundMax, random: random.fork(), slowdown: slowdown)
        simulatedReadLane = SimulatedLane(.read, key: key, queue: queue, durationMax: profile.syncMax, random: random.fork())
        cleaningLane = SimulatedLane(
            .cleaning, key: key, queue: queue, durationMax: profile.backgroundMax, random: random.fork(), slowdown: slowdown)
        self.archive = archive
        // Use a separate random stream, so that runs without an archive do not depend on these lanes.
        var chance = SeededRandom(seed: 0x4152_4348 ^ UInt64(key.node) << 32 ^ UInt64(key.life) << 16)
        archivingLane = SimulatedLane(.archiving, key: key, queue: queue, durationMax: profile.backgroundMax, random: chance.fork())
        retrievalLane = SimulatedLane(.retrieval, key: key, queue: queue, durationMax: profile.backgroundMax, random: chance.fork())
        publishingLane = SimulatedLane(.publishing, key: key, queue: queue, durationMax: profile.backgroundMax, random: chance.fork())
        state = Mutex(State(random: random))
    }

    var disk: any Disk { simulatedDisk }
    var cores: any CoreHost { simulatedCores }

    /// Why this incarnation stopped itself; nil if it has not.
    var crashReason: String? { state.withLock { $0.crashReason } }

    /// Whether an injected disk fault explains the crash.
    var isCrashExplained: Bool { state.withLock { $0.isExplained } }

    func expectCrash(_ reason: String) { state.withLock { $0.expectedReason = reason } }

    func random(for part: String) -> SeededRandom {
        state.withLock { state in
            var hash = FNV()
            hash.add(part)
            return SeededRandom(seed: state.random.next() ^ hash.value)
        }
    }

    /// Stops the process at once. Nothing that it does afterwards reaches the disk or the network.
    func crash(_ reason: String) {
        let faults = simulatedDisk.faults
        // Segment and checkpoint writes can wait for space. Only a failed journal write justifies a crash.
        let isFull = simulatedDisk.hasRefused(below: "journal")
        let isExplained = simulatedDisk.isDead || faults.syncFailureChance > 0 || faults.writeFailureChance > 0 || isFull
        let isFirst = state.withLock { state in
            guard state.crashReason == nil else { return false }
            state.crashReason = reason
            state.isExplained = isExplained || reason == state.expectedReason
            return true
        }
        guard isFirst else { return }
        trace.note("\(queue.now) node \(key.node): crashes itself: \(reason)")
        simulatedDisk.stop(afterChanges: 0)
    }

    func log(_ level: LogLevel, _ message: @autoclosure () -> String) {
        guard level >= .info else { return }
        trace.note("\(queue.now) node \(key.node): \(level): \(message())")
    }
}
