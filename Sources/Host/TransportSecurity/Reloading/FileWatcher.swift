package import Environment
package import NIOCore
import Synchronization

/// Files that a running node reads again when they change.
package protocol Reloadable: Sendable {
    /// Names the files and their purpose. No other files of the node have the same.
    var subject: String { get }

    /// Reloads the files if they have changed or `always` is set. Blocks on the disk.
    /// - Returns: what the health verdict must say about them; nil if nothing.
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
    /// A file is reported at once, because ``Reloadable`` has already tried it several times.
    private let failures: JobWatch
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
        failures = environment.watch(.fileReload, patience: .zero)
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
            let problem = file.refresh(always: always, at: environment.clock.wallTime) { level, text in environment.log(level, text) }
            // Any other problem is a flaw of files that were reloaded well.
            let failure = problem.flatMap { [.reloadFailed, .fileUnusable].contains($0.kind) ? $0 : nil }
            problems.withLock { $0 }?.set("reloaded file \(index)", failure == nil ? problem : nil)
            let subject = JobSubject.named(file.subject)
            if let failure { failures.noteFailure(of: subject, failure.text, as: failure) } else { failures.noteSuccess(of: subject) }
        }
    }
}
