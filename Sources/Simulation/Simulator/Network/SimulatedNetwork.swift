import Environment
import Replication
import Synchronization

/// The links between simulated nodes. Frames are delayed, lost, duplicated and reordered. Each direction of a link can be cut, or clogged
/// for a while. A clogged link delivers its frames afterwards, in any order.
final class SimulatedNetwork: Sendable {
    private struct State {
        var random: SeededRandom
        var loss: Double
        var duplication: Double
        var delayMax: Int64
        /// The number of active cuts of each link, indexed by `[from][to]`.
        var cuts: [[Int]]
        /// The simulated time until which each link is clogged, indexed by `[from][to]`.
        var clogs: [[Int64]]
        /// The bulk connections that deliver nothing until a simulated time.
        var stuck: [(from: Int, to: Int, until: Int64)] = []
        var narrow: [NarrowLink] = []
        /// Indexed by `[from][to]`. These links neither reorder nor duplicate frames.
        var shaped: [Int: [Int: ShapedLink]] = [:]

        func isCut(from: Int, to: Int, at now: Int64) -> Bool {
            cuts[from][to] > 0 || narrow.contains { $0.ends == [from, to] && $0.isClosed(at: now) }
        }
    }

    /// Whether a client's close reaches the node as the end of its stream, and not as a reset.
    let closesInOrder = Atomic(false)
    /// How many such closes have found requests in flight.
    let closesDuringRequests = Atomic(0)

    private let queue: EventQueue
    private let state: Mutex<State>

    init(_ profile: Profile, queue: EventQueue, random: SeededRandom) {
        self.queue = queue
        state = Mutex(
            State(
                random: random, loss: profile.loss, duplication: profile.duplication,
                delayMax: profile.delayMax.nanosecondsSaturating,
                cuts: Array(repeating: Array(repeating: 0, count: profile.nodes), count: profile.nodes),
                clogs: Array(repeating: Array(repeating: 0, count: profile.nodes), count: profile.nodes)))
        profile.distance?.shape(self, nodes: profile.nodes)
    }

    func send(_ frame: PeerFrame, from: Int, to: Int) {
        let now = queue.now
        guard fitsMTU(frame, from: from, to: to, at: now) else { return }
        let delays = state.withLock { state -> [Int64] in
            guard state.cuts.indices.contains(to), state.cuts[from][to] == 0, !state.random.chance(state.loss) else { return [] }
            if let delay = state.shaped[from]?[to]?.carry(frame, at: now) { return [delay] }
            let copies = state.random.chance(state.duplication) ? 2 : 1
            let stuck = frame.lane == .bulk ? state.stuck.last { $0.from == from && $0.to == to }?.until : nil
            let clog = max(0, max(state.clogs[from][to], stuck ?? 0) - now)
            return (0..<copies).map { _ in clog + Int64.random(in: 1...max(1, state.delayMax), using: &state.random) }
        }
        for delay in delays { queue.post(after: delay, .frame(from: from, to: to, frame)) }
    }

    private func fitsMTU(_ frame: PeerFrame, from: Int, to: Int, at now: Int64) -> Bool {
        state.withLock { state in
            guard let place = state.narrow.firstIndex(where: { now < $0.until && $0.ends == [from, to] }) else { return true }
            let wasStalled = state.narrow[place].closesAt != nil
            let passes = state.narrow[place].carry(frame, from: from, at: now)
            if !wasStalled, let time = state.narrow[place].closesAt, time < state.narrow[place].until {
                queue.post(at: time, .parted(from: from, at: to))
                queue.post(at: time, .parted(from: to, at: from))
            }
            return passes
        }
    }

    /// Makes a link a ``NarrowLink`` for the next `time` nanoseconds.
    func loseLargePackets(between one: Int, and other: Int, for time: Int64) {
        let link = NarrowLink(ends: [one, other], until: queue.now + time)
        state.withLock { $0.narrow.append(link) }
    }

    /// Makes both directions of a link a ``ShapedLink``. That is no fault, so it outlasts ``calm()``.
    func shape(between one: Int, and other: Int, roundTrip: Duration, bytesPerSecond: Int64) {
        let link = ShapedLink(delay: roundTrip.nanosecondsSaturating / 2, bytesPerSecond: bytesPerSecond)
        state.withLock {
            $0.shaped[one, default: [:]][other] = link
            $0.shaped[other, default: [:]][one] = link
        }
    }

    /// Nil unless the link is shaped.
    func sentBytes(from: Int, to: Int) -> Int? { state.withLock { $0.shaped[from]?[to]?.sentBytes } }

    /// A random one-way latency between a client and a node.
    func clientDelay() -> Int64 { state.withLock { Int64.random(in: 1...max(1, $0.delayMax), using: &$0.random) } }

    /// Cuts one direction of a link. Frames in flight are dropped too.
    func cut(from: Int, to: Int) { state.withLock { $0.cuts[from][to] += 1 } }

    /// Holds back the frames sent in one direction for the next `time` nanoseconds.
    func clog(from: Int, to: Int, for time: Int64) {
        let end = queue.now + time
        state.withLock { $0.clogs[from][to] = max($0.clogs[from][to], end) }
    }

    /// Holds back the records and snapshots sent in one direction, while heartbeats and votes pass.
    func stickBulkConnection(from: Int, to: Int, until: Int64) { state.withLock { $0.stuck.append((from, to, until)) } }

    func mend(from: Int, to: Int) { state.withLock { $0.cuts[from][to] = max(0, $0.cuts[from][to] - 1) } }

    func isCut(from: Int, to: Int) -> Bool {
        let now = queue.now
        return state.withLock { $0.isCut(from: from, to: to, at: now) }
    }

    /// Ends all network faults.
    func calm() {
        state.withLock { state in
            state.loss = 0
            state.stuck = []
            state.narrow = []
            state.duplication = 0
            state.delayMax = min(state.delayMax, 2_000_000)
            state.cuts = state.cuts.map { $0.map { _ in 0 } }
            state.clogs = state.clogs.map { $0.map { _ in 0 } }
        }
    }
}

/// The peer connections of one node incarnation.
struct SimulatedLinks: PeerLinks {
    let network: SimulatedNetwork
    let environment: SimulatedEnvironment

    func send(_ frame: PeerFrame, to node: NodeID) {
        let from = environment.key.node
        let to = Int(node.rawValue) - 1
        // A crashed process sends nothing, and a node has no connection to itself.
        guard environment.crashReason == nil, environment.simulatedDisk.killedAt == nil, from != to else { return }
        network.send(frame, from: from, to: to)
    }
}
