import Environment
import Gateway
import Replication

/// Reports that the node has run out of descriptors or inodes. After any part of the node has failed to get a file, it tries to create one
/// until that works again. Confined to the home core.
final class FileShortageWatch {
    private static let probePath = "file-probe"
    private static let probeInterval: Duration = .milliseconds(500)
    /// How long the problem outlasts the last failure.
    private static let quietMin: Duration = .seconds(5)

    private let context: CoreContext
    private var last: (failure: DiskError, at: Instant)?
    /// Nil while a probe runs.
    private var nextProbe: Instant? = .origin
    private var problem: NodeProblem?
    /// Whether the last probe got no file.
    private(set) var isExhausted = false

    init(_ context: CoreContext) { self.context = context }

    /// Whether observations must go on even if nothing else wakes the core.
    var isAlert: Bool { last != nil }

    /// - Parameter hasSpace: whether the disk has free bytes. A full disk is a problem of its own.
    func observe(hasSpace: Bool, at now: Instant) {
        if let failure = context.environment.disk.takeShortage() { last = (failure, now) }
        guard let (failure, at) = last else { return }
        guard isExhausted || now - at < Self.quietMin else {
            last = nil
            for inbox in context.inboxes { inbox.post { $0.leftovers.searchAgain() } }
            return report(nil)
        }
        report(failure.kind == .tooManyFiles ? Self.noDescriptors : hasSpace ? Self.noInodes : nil)
        if let due = nextProbe, due <= now { probe() }
    }

    private func probe() {
        nextProbe = nil
        context.gateway.runtime.runOnLane(context.environment.backgroundLane) { environment -> Bool in
            do throws(DiskError) {
                _ = try environment.disk.open(Self.probePath, .create)
                try environment.disk.remove(Self.probePath)
                return false
            } catch {
                if !error.isShortage { environment.log(.warning, "cannot check whether files can be created: \(error)") }
                return error.isShortage
            }
        } done: { [weak self] isExhausted in
            guard let self else { return }
            self.isExhausted = isExhausted
            nextProbe = context.environment.clock.now + Self.probeInterval
        }
    }

    private func report(_ current: NodeProblem?) {
        guard current != problem else { return }
        problem = current
        context.problems.set("files", current)
        if let current { context.environment.log(.error, "\(current.text): \(current.remedy)") }
    }

    private static let noDescriptors = NodeProblem(
        .outOfFiles, "the process has run out of file descriptors, so reads and writes that need another file wait",
        remedy: "raise its open file limit with `prlimit --pid PID --nofile=N`, and LimitNOFILE or `ulimit -n` for the next start")
    private static let noInodes = NodeProblem(
        .outOfFiles, "the disk has free space but accepts no new file, so writes that need one wait",
        remedy: "check its inodes with `df -i`, and its quota; the node resumes by itself")
}
