import Environment
import Storage

/// Finds the leader of one partition and sends it a client's requests, one at a time.
struct LeaderLink {
    let client: Int
    let group: RaftGroupID
    private(set) var leader = LeaderGuess()
    private var asked: (number: UInt64, at: Int64)?
    private var nextNumber: UInt64

    private static let patience: Int64 = 1_500_000_000

    /// - Parameter firstNumber: the number of the first request. The links of one client need separate ranges.
    init(client: Int, group: RaftGroupID, firstNumber: UInt64 = 1) {
        self.client = client
        self.group = group
        nextNumber = firstNumber
    }

    /// Whether a response is outstanding. Gives up on one that is overdue.
    mutating func isWaiting(_ world: SimulatedWorld) -> Bool {
        guard let asked else { return false }
        let deadline = asked.at + Self.patience
        guard deadline <= world.queue.now else {
            world.wake(client, after: deadline - world.queue.now)
            return true
        }
        self.asked = nil
        leader.node = nil
        return false
    }

    /// The node to send the next request to. Returns nil while a response is outstanding, or after starting a leader lookup.
    /// - Parameter avoided: a node that must not get the leader lookup.
    mutating func target(_ world: SimulatedWorld, avoiding avoided: Int? = nil, using random: inout SeededRandom) -> Int? {
        guard !isWaiting(world) else { return nil }
        if let node = leader.node { return node }
        let node = Int.random(in: 0..<world.profile.nodes, using: &random)
        ask(.leader, of: node == avoided ? (node + 1) % world.profile.nodes : node, world)
        return nil
    }

    mutating func ask(_ operation: ClientRequest.Operation, of node: Int, _ world: SimulatedWorld) {
        asked = (nextNumber, world.queue.now)
        world.send(ClientRequest(client: client, number: nextNumber, group: group, operation: operation), to: node)
        nextNumber += 1
        world.wake(client, after: Self.patience)
    }

    /// - Returns: when the request was sent; nil if this link is not waiting for the response.
    mutating func take(_ reply: SimulatedResponse) -> Int64? {
        guard let asked, asked.number == reply.number else { return nil }
        self.asked = nil
        if case .leader(let known?) = reply.outcome { leader.learn(node: known.node, epoch: known.term.leaderEpoch) }
        return asked.at
    }

    /// Forces a new leader lookup before the next request.
    mutating func forgetLeader() { leader.node = nil }
}
