import Environment
import NIOCore
import Raft
import Testing

/// What a leader concludes from the responses to its probes.
@Suite struct ProbeTests {
    private static let voters = (1...3 as ClosedRange<Int32>).map { VoterID(node: NodeID($0), directory: 1) }

    /// Responds as the second voter would, until the group has nothing more to do.
    /// - Returns: the number of entries in each append to the third voter.
    private static func settle(_ group: inout RaftGroup) -> [Int] {
        var counts: [Int] = []
        var ready = Ready()
        while group.hasReady {
            group.takeReady(into: &ready)
            if let token = ready.token { group.persisted(token) }
            if let last = ready.committed.last { group.applied(through: last.index) }
            for message in ready.messages + ready.messagesAfterPersist {
                let response: RaftMessage.Kind
                switch message.kind {
                case .preVote: response = .preVoteResponse(granted: true)
                case .vote: response = .voteResponse(granted: true)
                case .append(let append) where message.to == voters[2]:
                    counts.append(append.entries.count)
                    continue
                case .append(let append):
                    response = .appendResponse(.accepted(match: append.entries.last?.index ?? append.previous.index))
                default: continue
                }
                group.step(RaftMessage(from: message.to, to: voters[0], term: message.term, kind: response))
            }
        }
        return counts
    }

    /// The response to a heartbeat needs no sync, so it often overtakes that to the first probe.
    @Test(arguments: [false, true]) func aMemberIsPipelinedOnceItHasStoredTheEntriesOfARepeatedProbe(hasStored: Bool) throws {
        let slow = Self.voters[2]
        var group = try RaftGroup(
            id: Self.voters[0],
            recovered: Recovered(hardState: .initial, mark: .initial(Configuration(voters: Self.voters, learners: [])), entries: []),
            limits: RaftLimits(),
            random: SeededRandom(seed: 1))
        group.campaign()
        let first = Self.settle(&group)
        try #require(first == [1])
        let term = group.term
        let match = hasStored ? group.last.index : LogIndex.zero
        group.step(RaftMessage(from: slow, to: Self.voters[0], term: term, kind: .heartbeatResponse(readRound: 0)))
        _ = try group.propose(ByteBuffer(string: "record"))
        let repeated = Self.settle(&group)
        try #require(repeated == [0])
        group.step(RaftMessage(from: slow, to: Self.voters[0], term: term, kind: .appendResponse(.accepted(match: match))))
        let state = group.replica(slow)?.state
        let expected: ReplicaStatus.State = hasStored ? .replicate : .probe
        #expect(state == expected)
    }
}
