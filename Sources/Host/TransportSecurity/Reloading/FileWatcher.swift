package import Environment
package import NIOCore
import Synchronization

/// Files that a running node reads again when they change.
package protocol Reloadable: Sendable {
    /// Names the files and their purpose. No other files of the node have the same.
    var subject: String { get }

    /// Reloads the files if they have changed or `always` is set. Blocks on the disk.
    /// - Returns: what is wrong with them now; nil if nothing. The caller reports it.
    @discardableResult
    func refresh(always: Bool, at now: WallTime, log: (LogLevel, String) -> Void) -> NodeProblem?
}

/// Polls all files that a node reloads, so that a change takes effect within a second, and reports the ones that cannot be used.
package final class FileWatcher: Sendable {
    private static let interval = TimeAmount.milliseconds(400)
    private static let allFiles = JobSubject.named("the certificate, key and token files")

    private let files: [any Reloadable]
    private let environment: any NodeEnvironment
    private let lane: any Lane
    /// A poll that takes this long hangs.
    private let polls: JobWatch
    private let reporter: ReloadReporter
    /// Nil until the node exists.
    private let problems = Mutex<NodeProblems?>(nil)
    /// Keeps polls from piling up on a slow disk.
    private let isLooking = Atomic<Bool>(false)

    /// - Parameter lane: the worker that reads the files. It must have one thread, and must not be shared with slow work.
    package init(_ files: [any Reloadable], environment: any NodeEnvironment, lane: any Lane) {
        self.files = files
        self.environment = environment
        self.lane = lane
        polls = environment.watch(.fileReload, patience: .seconds(60))
        reporter = ReloadReporter(environment.watch(.fileReload, patience: ReloadReporter.patience))
    }

    /// Polls until the loop shuts down, starting now.
    package func start(on loop: any EventLoop) {
        loop.scheduleRepeatedTask(initialDelay: .zero, delay: Self.interval) { _ in self.look() }
    }

    /// Keeps the problems of the files up to date in `problems`, from the next poll on.
    package func report(to problems: NodeProblems) { self.problems.withLock { $0 = problems } }

    /// Reads all files again, changed or not.
    package func forceReload() { lane.run { self.refresh(always: true) } }

    private func look() {
        guard !isLooking.exchange(true, ordering: .acquiringAndReleasing) else { return }
        polls.noteWork(on: Self.allFiles)
        lane.run {
            self.refresh(always: false)
            self.polls.noteSuccess(of: Self.allFiles)
            self.isLooking.store(false, ordering: .releasing)
        }
    }

    private func refresh(always: Bool) {
        for (index, file) in files.enumerated() {
            let flaw = reporter.refresh(file, always: always, at: environment.clock.wallTime) { level, text in environment.log(level, text)
            }
            problems.withLock { $0 }?.set("reloaded file \(index)", flaw)
        }
    }
}

/// Reports the files that cannot be reloaded to a ``JobWatch``, and logs each problem once. Thread-safe.
final class ReloadReporter: Sendable {
    /// Longer than the time between two polls, because a certificate and its key are replaced one after the other.
    static let patience: Duration = .milliseconds(600)

    private let failures: JobWatch
    private let logged = Mutex<[JobSubject: NodeProblem]>([:])

    init(_ failures: JobWatch) { self.failures = failures }

    /// See ``Reloadable/refresh(always:at:log:)``.
    /// - Returns: the flaw of files that were reloaded well; nil if they have none.
    func refresh(_ file: any Reloadable, always: Bool, at now: WallTime, log: (LogLevel, String) -> Void) -> NodeProblem? {
        let subject = JobSubject.named(file.subject)
        let problem = file.refresh(always: always, at: now, log: log)
        let failure = problem.flatMap { [.reloadFailed, .fileUnusable].contains($0.kind) ? $0 : nil }
        if let failure { failures.noteFailure(of: subject, failure.text, as: failure) } else { failures.noteSuccess(of: subject) }
        if failure == nil || always || failures.isOverdue(subject) {
            let previous = logged.withLock { exchange(&$0[subject], with: problem) }
            if let problem, always || problem != previous { log(.error, "\(problem.text) [\(problem.kind.rawValue)]") }
        }
        return failure == nil ? problem : nil
    }
}
