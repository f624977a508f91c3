import Environment
import Mirror
import Synchronization

/// Two simulated clusters, the network between them and the timers of their applications, on one clock.
final class ClusterPair {
    let profile: MirrorProfile
    var random: SeededRandom
    let history = ApplicationHistory()
    let runtime = ApplicationRuntime()
    private(set) lazy var source = LinkedCluster("source", profile.source, in: self)
    private(set) lazy var target = LinkedCluster("target", profile.target, in: self)
    private(set) lazy var network = LinkNetwork(self)
    private(set) lazy var faults = StepFaults(self)
    private(set) var coverage: [MirrorCoverage: Int] = [:]
    private(set) var eventCount = 0
    let trace: Trace
    private var failure: SimulationFailure?

    init(_ profile: MirrorProfile, trace: Trace) {
        self.profile = profile
        self.trace = trace
        random = SeededRandom(seed: profile.seed)
        note("\(profile.scenario) from \(profile.source.nodes) to \(profile.target.nodes) nodes, faults: \(profile.sites.map { "\($0)" })")
    }

    var now: Instant { runtime.now }
    var clusters: [LinkedCluster] { [source, target] }
    /// The timestamp of a new record.
    var timestamp: Int64 { SimulatedClock.epoch + now.nanoseconds / 1_000_000 }

    func other(than cluster: LinkedCluster) -> LinkedCluster { cluster === source ? target : source }

    func note(_ line: String) { trace.note("mirror \(now.nanoseconds) \(line)") }

    func saw(_ mark: MirrorCoverage) { coverage[mark, default: 0] += 1 }

    func reached(_ situation: MirrorCoverage.Situation) { saw(.reached(situation)) }

    /// Ends the run with a safety failure.
    func fail(_ reason: String) { failure = failure ?? SimulationFailure(.safety, reason) }

    func check(_ body: () throws(SimulationFailure) -> Void) {
        do throws(SimulationFailure) { try body() } catch { failure = failure ?? error }
    }

    func after(_ delay: Duration, _ action: @escaping () -> Void) { _ = runtime.setTimer(at: now + delay, action) }

    /// Runs `action` after a random delay.
    func within(_ longest: Duration, _ action: @escaping () -> Void) { after(random.duration(upTo: longest), action) }

    func run(for duration: Duration) throws(SimulationFailure) {
        let end = (now + duration).nanoseconds
        while true {
            network.carryOutCalls()
            let atSource = source.world.queue.nextTime
            let atTarget = target.world.queue.nextTime
            let time = max(now.nanoseconds, min(min(atSource, atTarget), min(runtime.nextTime, end)))
            runtime.now = Instant(nanoseconds: time)
            source.advance(to: time)
            target.advance(to: time)
            if time == end { return }
            eventCount += 1
            if atSource == time {
                try source.handleNextEvent()
            } else if atTarget == time {
                try target.handleNextEvent()
            } else {
                runtime.fireTimers()
            }
            if let failure { throw failure }
        }
    }

    /// Runs until there is no obstacle. One that stays is a liveness failure.
    func wait(
        atMost patience: Duration = .seconds(45), every pause: Duration = .milliseconds(20),
        while obstacle: () throws(SimulationFailure) -> String?
    ) throws(SimulationFailure) {
        let end = now + patience
        while let reason = try obstacle() {
            guard now < end else {
                for cluster in clusters { note("health of the \(cluster): \(cluster.problems.map(\.text))") }
                throw SimulationFailure(.liveness, reason)
            }
            try run(for: pause)
        }
    }

    func wait(for what: @autoclosure () -> String, _ condition: () -> Bool) throws(SimulationFailure) {
        try wait(while: { condition() ? nil : "waited in vain for \(what())" })
    }

    /// Puts a new, empty cluster at the source's addresses. It has the same archive.
    func replaceSource() {
        let lost = source
        lost.world.end()
        source = LinkedCluster("source", profile.source, in: self)
        if let bucket = lost.world.archive?.bucket { source.world.archive?.share(bucket) }
        network.cut()
        network.restore()
    }

    /// Releases the nodes and all pending work.
    func end() {
        for cluster in clusters { cluster.world.end() }
        runtime.end()
    }
}

/// The one thread of all applications. They use the mirror's own Kafka client.
final class ApplicationRuntime: SourceRuntime {
    private final class Arrivals: Sendable {
        let values = Mutex<[(ticket: Int, value: any Sendable)]>([])
    }

    var now = Instant.origin
    private var timers = Timers()
    private let arrivals = Arrivals()
    private var waiting: [Int: (any Sendable) -> Void] = [:]
    private var lastTicket = 0

    var nextTime: Int64 { timers.next?.nanoseconds ?? .max }

    func setTimer(at deadline: Instant, _ action: @escaping () -> Void) -> Timers.ID { timers.set(at: deadline, action) }

    func cancelTimer(_ id: Timers.ID) { timers.cancel(id) }

    func ask<Value: Sendable>(
        _ send: (@escaping @Sendable (Value) -> Void) -> @Sendable () -> Void, done: @escaping (Value) -> Void
    ) -> () -> Void {
        lastTicket += 1
        let ticket = lastTicket
        waiting[ticket] = { ($0 as? Value).map(done) }
        let cancel = send { [arrivals] value in arrivals.values.withLock { $0.append((ticket, value)) } }
        return { [unowned self] in
            cancel()
            waiting[ticket] = nil
        }
    }

    /// The network delivers from timers, so this also hands over all responses.
    func fireTimers() {
        for action in timers.due(at: now) { action() }
        for (ticket, value) in arrivals.values.withLock({ exchange(&$0, with: []) }) { waiting.removeValue(forKey: ticket)?(value) }
    }

    func end() {
        timers = Timers()
        waiting = [:]
    }
}
