import Environment
import Synchronization

/// An environment for one `CoreConnections`: time stands still until told, wakes are counted, nothing else works.
final class ScriptedEnvironment: NodeEnvironment {
    let jobs = RecurringJobs()
    let scriptedCores = ScriptedCores()
    private let logged = Mutex<[String]>([])

    /// What the clock shows until it is told otherwise.
    let time = Mutex<Instant>(.origin)
    var clock: any Environment.Clock { ScriptedClock(environment: self) }
    var disk: any Disk { NoDisk() }
    var cores: any CoreHost { scriptedCores }
    var journalLane: any Lane { ImmediateLane() }
    var backgroundLane: any Lane { ImmediateLane() }
    var readLane: any Lane { ImmediateLane() }
    var validationLanes: [any Lane] { [TimedLane(environment: self)] }
    var largeBatchLane: any Lane { CountingLane(environment: self) }
    let largeBatchJobs = Atomic<Int>(0)
    /// How far the clock advances each time that a validation job reads it.
    let validationTime = Mutex<Duration>(.zero)
    private let clockStep = Mutex<Duration>(.zero)
    /// What was logged, oldest first.
    var lines: [String] { logged.withLock { $0 } }

    func random(for part: String) -> SeededRandom { SeededRandom(seed: 1) }
    func crash(_ reason: String) { violated(reason) }
    func log(_ level: LogLevel, _ message: @autoclosure () -> String) {
        let line = message()
        logged.withLock { $0.append(line) }
    }

    /// Two cores that only count their wakes.
    final class ScriptedCores: CoreHost {
        private let counts = Mutex<[Int]>([0, 0])
        var coreCount: Int { 2 }
        /// Wakes so far, of all cores.
        var wakes: Int { counts.withLock { $0[0] + $0[1] } }
        func wakes(of core: Int) -> Int { counts.withLock { $0[core] } }
        func wake(core: Int) { counts.withLock { $0[core] += 1 } }
    }

    private struct ScriptedClock: Environment.Clock {
        let environment: ScriptedEnvironment
        var now: Instant {
            let step = environment.clockStep.withLock { $0 }
            return environment.time.withLock { time in
                time = time + step
                return time
            }
        }
        var wallTime: WallTime { WallTime(milliseconds: 0) }
    }

    private struct TimedLane: Lane {
        let environment: ScriptedEnvironment

        func run(_ job: @escaping @Sendable () -> Void) {
            let step = environment.validationTime.withLock { $0 }
            environment.clockStep.withLock { $0 = step }
            job()
            environment.clockStep.withLock { $0 = .zero }
        }
    }

    private struct CountingLane: Lane {
        let environment: ScriptedEnvironment

        func run(_ job: @escaping @Sendable () -> Void) {
            environment.largeBatchJobs.wrappingAdd(1, ordering: .relaxed)
            job()
        }
    }

    private struct ImmediateLane: Lane {
        func run(_ job: @escaping @Sendable () -> Void) { job() }
    }

    private struct NoDisk: Disk {
        private func none(_ path: String) -> DiskError { DiskError(.notFound, operation: "use", path: path) }
        func createDirectory(_ path: String) throws(DiskError) { throw none(path) }
        func list(_ directory: String) throws(DiskError) -> [String] { throw none(directory) }
        func exists(_ path: String) throws(DiskError) -> Bool { throw none(path) }
        func open(_ path: String, _ mode: OpenMode) throws(DiskError) -> any DiskFile { throw none(path) }
        func remove(_ path: String) throws(DiskError) { throw none(path) }
        func rename(_ from: String, to: String) throws(DiskError) { throw none(from) }
        func syncDirectory(_ path: String) throws(DiskError) { throw none(path) }
        func freeBytes() throws(DiskError) -> Int64 { throw none("") }
        func totalBytes() throws(DiskError) -> Int64 { throw none("") }
        func keepsSpace(ofFilesIn directory: String) throws(DiskError) -> Bool { throw none(directory) }
    }
}
