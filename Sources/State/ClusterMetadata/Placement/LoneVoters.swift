import Coordination
package import Environment
import HashTreeCollections
package import Raft
package import Replication

/// Which of a partition's two voters may continue alone. Replication's README has the safety argument, under "Two replicas". Since
/// `FeatureLevel.loneVoters`.
package struct LoneVoters: Sendable {
    /// A replica's request for a grant.
    package struct Request: Sendable {
        package var group: RaftGroupID
        package var grant: LoneVoterGrant
        /// The term of the replica's last entry.
        package var lastTerm: Term
        /// For a confirmation: ``LoneVoters/uncleanElections`` before the leader's round of heartbeats.
        package var uncleanElections: Int64

        package init(group: RaftGroupID, grant: LoneVoterGrant, lastTerm: Term, uncleanElections: Int64 = 0) {
            self.uncleanElections = uncleanElections
            self.group = group
            self.grant = grant
            self.lastTerm = lastTerm
        }

        /// A leader of two voters confirms that neither is ahead with a grant that has expired already.
        var isConfirmation: Bool { grant.term <= lastTerm }
    }

    /// The newest grant of each partition.
    var grants = TreeDictionary<RaftGroupID, LoneVoterGrant>()
    /// The first partition that was created at this feature level.
    var firstPartition = RaftGroupID.firstPartition
    /// Older partitions need a confirmation before their first grant. A recovery of the metadata may have lost one of their grants, or
    /// an earlier release may have changed their voters in one step.
    var firstKnown = RaftGroupID.firstPartition
    /// How often the grants were forgotten. A confirmation from before the last time proves nothing.
    package fileprivate(set) var uncleanElections: Int64 = 0

    package subscript(group: RaftGroupID) -> LoneVoterGrant? { grants[group] }

    package func needsConfirmation(_ group: RaftGroupID) -> Bool { group < firstKnown && grants[group] == nil }

    /// - Parameter next: the id that the next partition will get.
    mutating func replayUncleanElection(next: RaftGroupID) {
        grants = [:]
        firstKnown = next
        uncleanElections += 1
    }
}

extension MetadataImage {
    /// Whether the request would be granted now. A replica that has been left out gets no grant until its log reaches that term.
    package func admits(_ request: LoneVoters.Request) -> Bool {
        guard featureLevel >= .loneVoters else { return false }
        if request.isConfirmation {
            return loneVoters.needsConfirmation(request.group) && request.uncleanElections == loneVoters.uncleanElections
        }
        // A replica without entries may have been deleted and created again, unless the partition has never moved.
        guard request.lastTerm > .zero || firstReplicas[request.group] == nil else { return false }
        guard let newest = loneVoters[request.group] else { return !loneVoters.needsConfirmation(request.group) }
        return request.grant.term > newest.term && (request.grant.voter == newest.voter || request.lastTerm >= newest.term)
    }

    /// - Parameter requests: at most one for each partition.
    package func grant(_ requests: [LoneVoters.Request]) -> MetadataDecision<Void> {
        let admitted = requests.filter(admits)
        // The grant of a deleted partition would never be removed.
        let groups = Set(admitted.map(\.group))
        let existing = Set(groups.isEmpty ? [] : partitions(where: groups.contains).map(\.record.group))
        let grants = admitted.filter { existing.contains($0.group) }.map { (group: $0.group, grant: $0.grant) }
        return MetadataDecision(grants.isEmpty ? [] : [.grantLoneVoters(grants)], ())
    }
}

extension EntryWriter {
    mutating func grants(_ grants: [(group: RaftGroupID, grant: LoneVoterGrant)]) {
        list(grants) {
            $0.int($1.group.rawValue)
            $0.int($1.grant.voter.node.rawValue)
            $0.int($1.grant.voter.directory)
            $0.int($1.grant.term.rawValue)
        }
    }

    mutating func loneVoters(_ state: LoneVoters) {
        grants(state.grants.sorted { $0.key < $1.key }.map { (group: $0.key, grant: $0.value) })
        int(state.firstPartition.rawValue)
        int(state.firstKnown.rawValue)
        int(state.uncleanElections)
    }
}

extension EntryReader {
    mutating func grants() throws(EntryCodingError) -> [(group: RaftGroupID, grant: LoneVoterGrant)] {
        try list { (reader: inout EntryReader) throws(EntryCodingError) in
            let group = RaftGroupID(try reader.int())
            let voter = VoterID(node: NodeID(try reader.int()), directory: try reader.int())
            return (group: group, grant: LoneVoterGrant(voter: voter, term: Term(try reader.int(UInt64.self))))
        }
    }

    mutating func loneVoters() throws(EntryCodingError) -> LoneVoters {
        var state = LoneVoters()
        for (group, grant) in try grants() { state.grants[group] = grant }
        state.firstPartition = RaftGroupID(try int())
        state.firstKnown = RaftGroupID(try int())
        state.uncleanElections = try int()
        return state
    }
}
