import Synchronization

/// The events of a simulation, as text and as a hash. The same seed gives the same trace in every process.
final class Trace: Sendable {
    /// Most lines are turns and frames. They become text only if somebody reads them.
    enum Line: CustomStringConvertible {
        case text(String)
        case turn(at: Int64, node: Int, core: Int)
        case job(at: Int64, node: Int, lane: String)
        /// A frame with nothing but Raft messages.
        case frame(at: Int64, from: Int, to: Int, messages: Int)

        var description: String {
            switch self {
            case .text(let text): text
            case .turn(let time, let node, let core): "\(time) node \(node) core \(core): turn"
            case .job(let time, let node, let lane): "\(time) node \(node): \(lane) job"
            case .frame(let time, let from, let to, let messages): "\(time) frame \(from) to \(to): \(messages > 0 ? "\(messages)" : "")"
            }
        }

        fileprivate func add(to hash: inout FNV) {
            func add(_ time: Int64, _ first: Int, _ second: Int = 0, _ third: Int = 0) {
                hash.add(UInt64(bitPattern: time))
                hash.add(UInt64(truncatingIfNeeded: first ^ second << 16 ^ third << 32))
            }
            switch self {
            case .text(let text): hash.add(text)
            case .turn(let time, let node, let core): add(time, node, core)
            case .job(let time, let node, let lane):
                add(time, node)
                hash.add(lane)
            case .frame(let time, let from, let to, let messages): add(time, from, to, messages + 1)
            }
        }
    }

    private struct State {
        var hash = FNV()
        var count = 0
        /// The newest lines, for a failure's report.
        var recent: [Line] = []
        var next = 0
    }

    private let state = Mutex(State())
    private let printer: (@Sendable (String) -> Void)?

    private static let recentMax = 60

    /// - Parameter printer: receives every line. Without it, only the newest lines are available.
    init(printer: (@Sendable (String) -> Void)? = nil) { self.printer = printer }

    func note(_ text: String) { note(Line.text(text)) }

    func note(_ line: Line) {
        state.withLock { state in
            line.add(to: &state.hash)
            state.count += 1
            if state.recent.count < Self.recentMax {
                state.recent.append(line)
            } else {
                state.recent[state.next] = line
                state.next = (state.next + 1) % Self.recentMax
            }
        }
        printer?(line.description)
    }

    var hash: UInt64 { state.withLock { $0.hash.value } }
    var count: Int { state.withLock { $0.count } }
    /// The newest lines, oldest first.
    var recent: [String] { state.withLock { ($0.recent[$0.next...] + $0.recent[..<$0.next]).map(\.description) } }
}
