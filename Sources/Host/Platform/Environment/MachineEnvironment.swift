package import Environment
import Glibc
package import Logging
import Synchronization

/// The production `NodeEnvironment`: the machine's clocks and disk, event loops as cores, and worker threads as lanes.
package final class MachineEnvironment: NodeEnvironment {
    package let jobs = RecurringJobs()
    package let clock: any Environment.Clock
    package let disk: any Disk
    package let cores: any CoreHost
    package let journalLane: any Lane
    package let backgroundLane: any Lane
    package let cleaningLane: any Lane
    package let readLane: any Lane
    package let loginLane: any Lane
    package let validationLanes: [any Lane]
    package let largeBatchLane: any Lane
    package let assignmentLane: any Lane
    package let planningLane: any Lane
    package let archive: (any ObjectStore)?
    package let archivingLane: any Lane
    package let retrievalLane: any Lane
    package let replayWitness: (any ReplayWitness)?
    private static let archivingThreadsMax = 256
    private static let checkpointThreadsMax = 64
    private let pacer: DiskPacer
    private let logger: Logger
    private let seed: UInt64?
    private let generators = Atomic<UInt64>(0)
    private let stop: @Sendable (String) -> Void

    /// - Parameters:
    ///   - uploadsPerCore: how many jobs each core runs on the archive at a time.
    ///   - seed: the seed of all random choices; nil to use the system's randomness.
    ///   - stop: ends the process after a crash was logged. A test can replace it.
    package init(
        disk: any Disk, cores: any CoreHost, logger: Logger, clock: any Environment.Clock = MachineClock(),
        archive: (any ObjectStore)? = nil, uploadsPerCore: Int = ArchiveLimits().uploadsMax,
        checkpointThreads: Int = DiskLimits().checkpointThreads, replayWitness: (any ReplayWitness)? = nil, seed: UInt64? = nil,
        stop: @escaping @Sendable (String) -> Void = MachineEnvironment.exit
    ) {
        self.disk = disk
        self.cores = cores
        self.logger = logger
        self.clock = clock
        self.replayWitness = replayWitness
        self.seed = seed
        self.stop = stop
        let journalThread = ThreadLane(name: "journal")
        // Other disks report no syncs, so their pacer never pauses.
        let pacer = (disk as? PosixDisk)?.pacer ?? DiskPacer()
        self.pacer = pacer
        journalThread.run { pacer.adoptJournalThread() }
        // One sync then covers the turns of all cores.
        journalLane = (cores as? EventLoopCores)?.pool.gathering(journalThread) ?? journalThread
        backgroundLane = PacedLane(
            AssistedLane(name: "background", threads: min(Self.checkpointThreadsMax, checkpointThreads)), pacer: pacer)
        cleaningLane = PacedLane(ThreadLane(name: "cleaning"), pacer: pacer)
        readLane = PacedLane(ParallelLane(name: "read", threads: 4), pacer: pacer)
        loginLane = ThreadLane(name: "logins")
        validationLanes = (0..<cores.coreCount).map { ThreadLane(name: "validate-\($0)") }
        largeBatchLane = ThreadLane(name: "large-batches")
        assignmentLane = ThreadLane(name: "assignments")
        planningLane = ThreadLane(name: "planning")
        self.archive = archive
        // These threads mostly wait for the object store.
        // Besides its uploads, each core exports offsets, and the node has a few jobs of its own.
        let archiving = min(Self.archivingThreadsMax, cores.coreCount * (min(uploadsPerCore, Self.archivingThreadsMax) + 1) + 4)
        archivingLane = archive == nil ? backgroundLane : PacedLane(BalancedLane(name: "archive", threads: archiving), pacer: pacer)
        retrievalLane = archive == nil ? readLane : ParallelLane(name: "retrieve", threads: 4)
    }

    /// Lets background work use the whole disk from now on. Call it before the checkpoints of a shutdown.
    package func stopPacing() { pacer.stop() }

    package func random(for part: String) -> SeededRandom {
        // One output of a generator reveals its state. With a shared seed, the cluster id would reveal all other generators' numbers.
        guard let seed else { return SeededRandom(seed: UInt64.random(in: .min ... .max)) }
        let call = generators.wrappingAdd(1, ordering: .relaxed).newValue
        // FNV-1a of the name, so that each part has a stream of its own from the same seed.
        let name = part.utf8.reduce(0xCBF2_9CE4_8422_2325 as UInt64) { ($0 ^ UInt64($1)) &* 0x100_0000_01B3 }
        var mixer = SeededRandom(seed: seed ^ name &+ call &* 0x9E37_79B9_7F4A_7C15)
        return mixer.fork()
    }

    package func crash(_ reason: String) {
        logger.critical("the node is stopping: \(reason)")
        stop(reason)
    }

    package func log(_ level: LogLevel, _ message: @autoclosure () -> String) {
        logger.log(level: Logger.Level(level), "\(message())")
    }

    /// Exits with status 70 (`EX_SOFTWARE`) and no cleanup: the state in memory may be wrong, and must not reach the disk.
    package static let exit: @Sendable (String) -> Void = { reason in
        // The last lines often explain the exit. The other threads still run, so the wait is short.
        LogLane.flush(within: .milliseconds(20))
        // SIGALRM ends the process if a file or terminal stalls.
        alarm(10)
        let line = Array("martlet: \(reason)\n".utf8.prefix(Int(PIPE_BUF)))
        var output = pollfd(fd: STDERR_FILENO, events: Int16(POLLOUT), revents: 0)
        if send(STDERR_FILENO, line, line.count, Int32(MSG_DONTWAIT)) < 0, poll(&output, 1, 0) > 0 {
            _ = write(STDERR_FILENO, line, line.count)
        }
        _exit(70)
    }
}

extension Logger.Level {
    init(_ level: LogLevel) {
        self =
            switch level {
            case .debug: .debug
            case .info: .info
            case .warning: .warning
            case .error: .error
            }
    }
}

/// A pool of worker threads that assigns jobs round-robin. Disks and object stores can serve several requests concurrently.
package final class ParallelLane: Lane {
    private let lanes: [ThreadLane]
    private let next = Atomic<Int>(0)

    package init(name: String, threads: Int) { lanes = (0..<threads).map { ThreadLane(name: "\(name)-\($0)") } }

    package func run(_ job: @escaping @Sendable () -> Void) {
        lanes[(next.wrappingAdd(1, ordering: .relaxed).oldValue & .max) % lanes.count].run(job)
    }
}

/// A pool of worker threads that gives each job to the thread with the fewest. It suits jobs that may wait for a minute.
package final class BalancedLane: Lane {
    private let lanes: [ThreadLane]
    /// The unfinished jobs of each thread.
    private let loads: Mutex<[Int]>

    package init(name: String, threads: Int) {
        lanes = (0..<threads).map { ThreadLane(name: "\(name)-\($0)") }
        loads = Mutex(Array(repeating: 0, count: threads))
    }

    package func run(_ job: @escaping @Sendable () -> Void) {
        let thread = loads.withLock { loads -> Int in
            let thread = loads.min().flatMap { loads.firstIndex(of: $0) } ?? 0
            loads[thread] += 1
            return thread
        }
        lanes[thread].run {
            job()
            self.loads.withLock { $0[thread] -= 1 }
        }
    }
}
