import Environment
import Gateway
import Synchronization

/// The file with the history of the node's clock, by which the node notices a start with a clock that is behind. Any thread.
final class ClockFile: Sendable {
    /// Text, in milliseconds: the line `latest TIME`, a line `suspected FIRST LAST LAG` or `corrected FIRST LAST LAG` for each period, and
    /// a checksum.
    static let path = "clock"
    private static let subject = JobSubject.named("the history of the clock")
    private static let bytesMax = 16 << 10

    let clock: ClusterClock
    private let environment: any NodeEnvironment
    private let watch: JobWatch
    private let writer = Mutex(())

    /// Reads the file, before the node reads its clock. A node starts without the file too: its peers know the corrections.
    /// Nil if the clock keeps no history.
    init?(_ environment: any NodeEnvironment, hasPeers: Bool) {
        guard let clock = environment.clock as? ClusterClock else { return nil }
        self.clock = clock
        self.environment = environment
        watch = environment.watchStateFile()
        var bytes: [UInt8]? = []
        do throws(DiskError) {
            if try environment.disk.exists(Self.path) {
                bytes = try environment.disk.contents(Self.path, max: Self.bytesMax).flatMap(ChecksumLine.verified)
            }
        } catch {
            environment.log(.warning, "cannot read the history of the clock: \(error)")
        }
        if bytes == nil { environment.log(.warning, "the file `\(Self.path)` is damaged, so the history of the clock begins anew") }
        if hasPeers { clock.calibrate(.unconfirmed) }
        clock.resume(ClockHistory.Saved(text: String(decoding: bytes ?? [], as: UTF8.self)))
    }

    /// Blocks.
    /// - Returns: false if it has failed.
    @discardableResult func save() -> Bool {
        writer.withLock { _ in
            guard let text = clock.history?.saved(at: clock.now).text else { return true }
            watch.noteWork(on: Self.subject)
            do throws(DiskError) {
                try environment.disk.replace(Self.path, with: ChecksumLine.appended(to: Array(text.utf8)))
                watch.noteSuccess(of: Self.subject)
                return true
            } catch {
                watch.noteOutcome(of: Self.subject, diskError: error)
                return false
            }
        }
    }
}

/// Saves the ``ClockFile``, and logs the jumps of the clock. Runs on the home core.
final class ClockRecorder: CoreService {
    /// It checks in turns that happen anyway. A write by a client causes one.
    private static let checkInterval: Duration = .milliseconds(100)
    private static let retryInterval: Duration = .seconds(10)

    private let context: CoreContext
    private let file: ClockFile
    private var nextCheck = Instant.origin
    private var nextSave: Instant
    /// The start of each suspected period, and the corrections, at the last check.
    private var suspected: [Int64] = []
    private var corrected: [ClockCorrections.Period] = []
    private var isSaving = false

    init(_ context: CoreContext, file: ClockFile, at now: Instant) {
        self.context = context
        self.file = file
        // By then the node has compared its clock with those of the others.
        nextSave = now + .seconds(5)
    }

    func turn(at now: Instant) -> Instant? {
        guard !isSaving else { return nil }
        guard now >= min(nextCheck, nextSave), let current = file.clock.history?.saved(at: now) else { return nextSave }
        nextCheck = now + Self.checkInterval
        let starts = current.suspected.map(\.first)
        guard now >= nextSave || starts != suspected || current.corrected != corrected else { return nextSave }
        logChanges(in: current)
        suspected = starts
        corrected = current.corrected
        isSaving = true
        context.gateway.runtime.runOnLane(context.environment.backgroundLane) { [file] _ in
            file.save()
        } done: { [weak self] (isSaved: Bool) in
            self?.isSaving = false
            self?.nextSave = now + (isSaved ? ClockHistory.saveInterval : Self.retryInterval)
        }
        return nil
    }

    private func logChanges(in current: ClockHistory.Saved) {
        if let lag = current.suspected.last?.lag, suspected.isEmpty {
            let effect = "if it is set forward again, what is written meanwhile keeps its full retention time"
            context.environment.log(.warning, "the clock has gone back by \(lag / 1000) s; \(effect)")
        }
        for period in current.corrected where !corrected.contains(period) {
            context.environment.log(
                .info, "the clock was behind: timestamps from \(period.first) to \(period.last) expire \(period.lag / 1000) s later")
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
