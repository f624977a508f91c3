import NIOCore
import Synchronization

/// The last lines of the node's log, for `/debug/logs`. Thread-safe.
package final class RecentLog: Sendable {
    private struct Lines {
        var texts = CircularBuffer<String>()
        var bytes = 0
    }

    private let bytesMax: Int
    private let lines = Mutex(Lines())

    /// - Parameter bytesMax: above it, the oldest lines are dropped.
    package init(bytesMax: Int = 256 << 10) { self.bytesMax = bytesMax }

    /// - Parameter line: with its line break.
    package func append(_ line: String) {
        lines.withLock { lines in
            lines.texts.append(line)
            lines.bytes += line.utf8.count
            while lines.bytes > bytesMax, let oldest = lines.texts.popFirst() { lines.bytes -= oldest.utf8.count }
        }
    }

    var text: String { lines.withLock { $0.texts.joined() } }
}
