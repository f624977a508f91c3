import Environment
import Gateway

/// Saves the history of the node's clock, so that the node notices a start with a clock that is behind. Runs on the home core.
final class ClockRecorder: CoreService {
    /// Text, in milliseconds: the line `latest TIME`, and a line `suspected FIRST LAST LAG` or `corrected FIRST LAST LAG` for each period.
    static let path = "clock"
    private static let subject = JobSubject.named("the history of the clock")
    private static let bytesMax = 16 << 10
    /// Shorter than `ClockCorrections.tolerance`, by which a period is widened for the readings that a crash loses.
    private static let checkInterval: Duration = .seconds(10)
    /// The time between two saves while the clock runs evenly.
    private static let saveInterval: Duration = .seconds(600)

    private let context: CoreContext
    private let clock: ClusterClock
    private let watch: JobWatch
    private var nextCheck = Instant.origin
    private var nextSave = Instant.origin
    private var last = ClockHistory.Saved()
    private var isSaving = false

    /// Nil if the clock has no history.
    init?(_ context: CoreContext) {
        guard let clock = context.environment.clock as? ClusterClock, let history = clock.history else { return nil }
        self.context = context
        self.clock = clock
        watch = context.environment.watchStateFile()
        last.corrected = history.corrections.periods
        nextCheck = clock.now + Self.checkInterval / 2
    }

    /// Reads the file, before the node reads its clock. A node starts without the file, and ignores damaged lines: its peers know the same.
    static func resumeClock(of environment: any NodeEnvironment, hasPeers: Bool) {
        guard let clock = environment.clock as? ClusterClock else { return }
        var bytes: [UInt8] = []
        do throws(DiskError) {
            if try environment.disk.exists(path) { bytes = try environment.disk.contents(path, max: bytesMax) ?? [] }
        } catch {
            environment.log(.warning, "cannot read the history of the clock: \(error)")
        }
        if hasPeers { clock.calibrate(.unconfirmed) }
        clock.resume(ClockHistory.Saved(text: String(decoding: bytes, as: UTF8.self)))
    }

    func turn(at now: Instant) -> Instant? {
        guard now >= nextCheck else { return nextCheck }
        nextCheck = now + Self.checkInterval
        guard !isSaving, let current = clock.history?.saved(at: now) else { return nextCheck }
        if now >= nextSave || current.suspected != last.suspected || current.corrected != last.corrected { save(current, at: now) }
        return nextCheck
    }

    private func save(_ current: ClockHistory.Saved, at now: Instant) {
        if let lag = current.suspected.last?.lag, last.suspected.isEmpty {
            let effect = "if it is set forward again, what is written meanwhile keeps its full retention time"
            context.environment.log(.warning, "the clock has gone back by \(lag / 1000) s; \(effect)")
        }
        last = current
        isSaving = true
        context.gateway.runtime.runOnLane(context.environment.backgroundLane) { environment in
            Result { () throws(DiskError) in try environment.disk.replace(Self.path, with: Array(current.text.utf8)) }
        } done: { [self] (result: Result<Void, DiskError>) in
            isSaving = false
            switch result {
            case .success:
                nextSave = now + Self.saveInterval
                watch.noteSuccess(of: Self.subject)
            case .failure(let error):
                nextSave = now
                watch.noteOutcome(of: Self.subject, diskError: error)
            }
        }
    }
}

extension ClockHistory.Saved {
    init(text: String) {
        self.init()
        for line in text.split(separator: "\n") {
            let words = line.split(separator: " ")
            let numbers = words.dropFirst().compactMap { Int64($0) }
            switch (words.first, numbers.count) {
            case ("latest", 1): latestTime = numbers[0]
            case ("suspected", 3): suspected.append(.init(first: numbers[0], last: numbers[1], lag: numbers[2]))
            case ("corrected", 3): corrected.append(.init(first: numbers[0], last: numbers[1], lag: numbers[2]))
            default: continue
            }
        }
    }

    var text: String {
        let periods = suspected.map { ("suspected", $0) } + corrected.map { ("corrected", $0) }
        return "latest \(latestTime)\n" + periods.map { "\($0) \($1.first) \($1.last) \($1.lag)\n" }.joined()
    }
}
