import Environment
import Journal
import Synchronization

/// Stops a node whose data directory was emptied or removed, or whose file system has become read-only or has failed.
///
/// The node would not notice by itself. Writes to an open file succeed after its name is gone, and an idle node writes nothing.
package final class DataDirectoryWatch: Sendable {
    package static let interval: Duration = .seconds(1)
    /// One failure may be a network file system's passing trouble.
    private static let failuresMax = 3
    /// How long a node that has lost its journal writes checkpoints before it stops.
    private static let checkpointTime: Duration = .seconds(5)

    private struct State {
        var failures = 0
        /// Nil unless a file of the journal is missing.
        var stop: (reason: String, deadline: Instant)?
    }

    private let node: Node
    private let state = Mutex(State())

    package init(_ node: Node) { self.node = node }

    /// Call it once per ``interval``, from any thread. Blocks.
    package func check() {
        let environment = node.environment
        if let stop = state.withLock({ $0.stop }) {
            if environment.clock.now >= stop.deadline { environment.crash(stop.reason) }
            return
        }
        do throws(DiskError) {
            guard try environment.disk.exists(DirectoryIdentity.path) else {
                return environment.crash(Self.describeRemoval(of: DirectoryIdentity.path))
            }
            if let path = try node.journal.findMissingFile() { return checkpointAndStop(Self.describeRemoval(of: path)) }
            // This fails on a read-only file system, and writes nothing.
            _ = try environment.disk.open(DirectoryIdentity.path, .readWrite)
            state.withLock { $0.failures = 0 }
            node.restores.renewFingerprintIfDue(flush: node.durableFlush)
        } catch {
            // These errors say nothing about the file system. The node never writes to that file again.
            guard !error.isShortage, !error.isDenied else { return }
            let failures = state.withLock { state in
                state.failures += 1
                return state.failures
            }
            if failures >= Self.failuresMax { environment.crash(StartError.unusable("the data directory cannot be written: \(error)")) }
        }
    }

    /// The journal's open files may have the only copy of acknowledged records, and a checkpoint saves those.
    private func checkpointAndStop(_ reason: String) {
        let environment = node.environment
        let deadline = environment.clock.now + Self.checkpointTime
        state.withLock { $0.stop = (reason, deadline) }
        node.checkpointAll(until: deadline) { environment.crash(reason) }
    }

    // [data_removed] Files of the data directory were removed while the node was running. Remedy: Find what removes them, and start the
    // node again. See docs/operate/recovery.md.
    private static func describeRemoval(of path: String) -> String {
        "`\(path)` was removed from the data directory while this node was running: stop whatever removes files there, and start this "
            + "node again. If the directory was emptied and no other node has the data, restore a backup first [data_removed]"
    }
}
