/// Detects a core that keeps asking for its next turn at once. It would keep a real processor busy, and it stalls the simulated time.
struct SpinCheck {
    /// Far more turns than any work that is done in slices needs.
    static let turnsMax: Int = 10_000

    /// The consecutive turns of each core that left work due.
    private var turns: [Int: Int] = [:]

    mutating func noteTurn(of core: Int, on node: Int, leavesWorkDue: Bool) throws(SimulationFailure) {
        guard leavesWorkDue else { return turns[core] = nil }
        let count = turns[core, default: 0] + 1
        turns[core] = count
        if count > Self.turnsMax { throw SimulationFailure(.liveness, "node \(node): core \(core) took \(count) turns without a pause") }
    }
}
