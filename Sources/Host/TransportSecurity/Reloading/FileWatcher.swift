package import Environment
package import NIOCore
import Synchronization

/// Files that a running node reads again when they change.
package protocol Reloadable: Sendable {
    /// Reloads the files if they have changed or `always` is set. Blocks on the disk.
    /// - Returns: what the health verdict must say about them; nil if nothing.
    @discardableResult
    func refresh(always: Bool, at now: WallTime, log: (LogLevel, String) -> Void) -> NodeProblem?
}

/// Polls all files that a node reloads, so that a change takes effect within a second, and reports the ones that cannot be used.
package final class FileWatcher: Sendable {
    private static let interval = TimeAmount.milliseconds(400)

    private let files: [any Reloadable]
    private let environment: any NodeEnvironment
    private let lane: any Lane
    /// Nil until the node exists.
    private let problems = Mutex<NodeProblems?>(nil)
    /// Keeps polls from piling up on a slow disk.
    private let isLooking = Atomic<Bool>(false)

    /// - Parameter lane: the worker that reads the files. It must have one thread, and must not be shared with slow work.
    package init(_ files: [any Reloadable], environment: any NodeEnvironment, lane: any Lane) {
        self.files = files
        self.environment = environment
        self.lane = lane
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
        lane.run {
            self.refresh(always: false)
            self.isLooking.store(false, ordering: .releasing)
        }
    }

    private func refresh(always: Bool) {
        for (index, file) in files.enumerated() {
            let problem = file.refresh(always: always, at: environment.clock.wallTime) { level, text in environment.log(level, text) }
            problems.withLock { $0 }?.set("reloaded file \(index)", problem)
        }
    }
}
