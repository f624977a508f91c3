import Environment
import KafkaRecords
import NIOCore
import Storage

/// A `read_committed` consumer that seeks to earlier offsets, whose aborted transactions have moved to the segments' indexes or to tiered
/// storage.
final class LateReader: SimulatedClient {
    private let index: Int
    private let group: RaftGroupID
    private var random: SeededRandom
    private var link: LeaderLink
    private var position: Int64 = 0
    /// The records that a response declared aborted.
    private var skipped: Set<String> = []
    private(set) var isIdle = false

    /// Lowers the number of aborted transactions after which a partition moves them to a segment's index.
    static func adjust(_ profile: inout Profile, seed: UInt64) {
        profile.limits.recordLog.abortedPerSegment = [1, 2, 5][Int(seed / 7 % 3)]
    }

    static func isNeeded(_ profile: Profile) -> Bool { profile.limits.recordLog.abortedPerSegment < RecordLogLimits().abortedPerSegment }

    init(index: Int, group: RaftGroupID, random: SeededRandom) {
        self.index = index
        self.group = group
        self.random = random
        link = LeaderLink(client: index, group: group)
    }

    func finish() { isIdle = true }

    func step(_ world: SimulatedWorld) {
        guard !isIdle, let target = link.target(world, using: &random) else { return }
        var read = ReadRequest(
            offset: position, bytesMax: Int.random(in: 0...2000, using: &random), atLeastOneBatch: true,
            currentLeaderEpoch: link.leader.epoch)
        read.committedOnly = true
        link.ask(.read(read), of: target, world)
    }

    func received(_ reply: SimulatedResponse, _ world: SimulatedWorld) {
        guard link.take(reply) != nil else { return }
        switch reply.outcome {
        case .leader: break
        case .read(.success(let outcome)): world.check { () throws(SimulationFailure) in try take(outcome, world) }
        case .read(.failure(let error)):
            switch error {
            case .notLeader, .unknownLeaderEpoch, .fencedLeaderEpoch, .outcomeUnknown, .noMajority, .endUnknown: link.forgetLeader()
            case .overloaded, .notReady: break
            case .archiveUnavailable where world.profile.traffic.isArchived: break
            case .corrupt where world.bitRot != nil: link.forgetLeader()
            default: world.fail(SimulationFailure(.safety, "group \(group): reader \(index) gets the error \(error) at offset \(position)"))
            }
        default: violated("a reader must get only responses to its reads")
        }
        world.wake(index, after: Int64.random(in: 1...100_000_000, using: &random))
    }

    private func take(_ outcome: ReadOutcome, _ world: SimulatedWorld) throws(SimulationFailure) {
        func values(in outcome: ReadOutcome) throws(SimulationFailure) -> [String] {
            var position = position
            return try CommittedReader.committed(in: outcome, of: group, from: &position).map { $0.value.map { String(buffer: $0) } ?? "" }
        }
        let delivered = try values(in: outcome)
        if let record = delivered.first(where: { !world.transactionHistory.mayBeCommitted($0) }) {
            throw SimulationFailure(.safety, "group \(group): reader \(index) gets the aborted record \(record) at offset \(position)")
        }
        var unfiltered = outcome
        unfiltered.aborted = []
        skipped.formUnion(Set(try values(in: unfiltered)).subtracting(delivered))
        position = Int64.random(in: 0..<max(1, outcome.lastStableOffset), using: &random)
    }

    func verify(_ world: SimulatedWorld) throws(SimulationFailure) {
        let history = world.transactionHistory
        // A transformer writes the same record again after an abort.
        let unique = history.committedRecords(in: group).filter { record in !history.loops.contains { record.hasPrefix($0.name) } }
        guard let record = unique.first(where: skipped.contains) else { return }
        throw SimulationFailure(.safety, "group \(group): reader \(index) had to skip the committed record \(record)")
    }
}
