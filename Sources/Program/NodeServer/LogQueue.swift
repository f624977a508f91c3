import DequeModule
import Environment
import Synchronization

/// Writes a line of the node's log at once if the output has room, so that a crash does not lose it, and queues it otherwise. Any thread.
final class LogQueue: Sendable {
    private struct State {
        var lines: Deque<String> = []
        var bytes = 0
        /// The lines that were dropped or could not be written, and that the log has not reported yet.
        var lost = 0
        var isDraining = false
    }

    private let bytesMax: Int
    private let lane: any Lane
    private let writeAtOnce: @Sendable (String) -> Bool
    private let write: @Sendable (String) throws -> Void
    private let state = Mutex(State())

    /// - Parameters:
    ///   - bytesMax: above it the oldest lines are dropped.
    ///   - writeAtOnce: returns false instead of waiting or failing.
    ///   - write: only `lane` calls it.
    init(
        bytesMax: Int, lane: any Lane, writeAtOnce: @escaping @Sendable (String) -> Bool, write: @escaping @Sendable (String) throws -> Void
    ) {
        self.bytesMax = bytesMax
        self.lane = lane
        self.writeAtOnce = writeAtOnce
        self.write = write
    }

    /// - Parameter describeLoss: returns the line that takes the place of this many lost ones.
    func append(_ line: String, describeLoss: @escaping @Sendable (Int) -> String) {
        let startsDraining = state.withLock { state -> Bool in
            if !state.isDraining, state.lost == 0, writeAtOnce(line) { return false }
            state.bytes += line.utf8.count
            while state.bytes > bytesMax, let oldest = state.lines.popFirst() {
                state.bytes -= oldest.utf8.count
                state.lost += 1
            }
            state.lines.append(line)
            return !exchange(&state.isDraining, with: true)
        }
        if startsDraining { lane.run { self.drain(describeLoss: describeLoss) } }
    }

    private func drain(describeLoss: (Int) -> String) {
        while let (line, lost) = takeLine() {
            do { try write(lost > 0 ? describeLoss(lost) + line : line) } catch { state.withLock { $0.lost += lost + 1 } }
        }
    }

    private func takeLine() -> (line: String, lostBefore: Int)? {
        state.withLock { state in
            guard let line = state.lines.popFirst() else {
                state.isDraining = false
                return nil
            }
            state.bytes -= line.utf8.count
            return (line, exchange(&state.lost, with: 0))
        }
    }
}
