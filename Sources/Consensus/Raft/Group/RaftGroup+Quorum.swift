import Environment

/// The value to compare among voters. An enum instead of a closure, because this runs on every acknowledgement.
enum QuorumMeasure {
    /// How much of the log is durable.
    case durable
    /// The newest read round that the voter has confirmed. The leader counts as confirming every round.
    case readRound
    /// 1 if the voter was heard from since the last quorum check, otherwise 0.
    case activity
}

extension RaftGroup {
    /// The largest value that a majority of the voters has reached. A joint configuration needs a majority of the outgoing voters too.
    func quorumValue(_ measure: QuorumMeasure) -> UInt64 {
        let configuration = membership.current
        let incoming = majorityValue(configuration.voters, measure)
        return configuration.isJoint ? min(incoming, majorityValue(configuration.outgoing, measure)) : incoming
    }

    /// There are few voters (about 7 at most), so comparing all pairs is faster than sorting, and does not allocate.
    private func majorityValue(_ voters: [VoterID], _ measure: QuorumMeasure) -> UInt64 {
        if voters.count == 1 { return value(of: voters[0], measure) }
        let quorum = voters.count / 2 + 1
        var best: UInt64 = 0
        for candidate in voters {
            let reached = value(of: candidate, measure)
            if reached <= best { continue }
            var count = 0
            for voter in voters where value(of: voter, measure) >= reached { count += 1 }
            if count >= quorum { best = reached }
        }
        return best
    }

    private func value(of voter: VoterID, _ measure: QuorumMeasure) -> UInt64 {
        if voter == id {
            switch measure {
            case .durable: return stable.rawValue
            case .readRound: return .max
            case .activity: return 1
            }
        }
        guard let i = leading.progressIndex(voter) else { return 0 }
        switch measure {
        case .durable: return leading.progress[i].match.rawValue
        case .readRound: return leading.progress[i].readRound
        case .activity: return leading.progress[i].isActive ? 1 : 0
        }
    }
}
