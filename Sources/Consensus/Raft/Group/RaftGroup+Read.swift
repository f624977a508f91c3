import Environment

/// Linearizable reads with ReadIndex (thesis §6.4). They need no log entry and do not rely on clocks.
extension RaftGroup {
    /// Requests an index that covers every entry committed before this call. The result appears in ``Ready/reads`` with `token`: at once in
    /// a group of one voter, otherwise after a round of heartbeats. All reads of one turn share a round.
    public mutating func readIndex(token: UInt64) throws(ReadError) {
        guard role == .leader, violation == nil else { throw .notLeader(hint: leader) }
        wakeIfAsleep()
        leaderState.reads.append(LeaderState.PendingRead(token: token, round: 0, index: .zero))
    }

    /// Starts a round for the new reads. They cannot join an older round, whose responses may predate them. A leader that has not committed
    /// an entry of its term does not know the commit index, so its reads wait.
    mutating func startReadRound() {
        guard let newest = leaderState.reads.last, newest.round == 0, isEstablished else { return }
        leaderState.readRound += 1
        for i in leaderState.reads.indices.reversed() {
            if leaderState.reads[i].round != 0 { break }
            leaderState.reads[i].round = leaderState.readRound
            leaderState.reads[i].index = commit
        }
        finishReads()
        if !leaderState.reads.isEmpty { broadcastHeartbeat() }
    }

    /// Completes the reads whose round a majority has confirmed.
    mutating func finishReads() {
        guard !leaderState.reads.isEmpty else { return }
        let confirmed = quorumValue(.readRound)
        var done = 0
        for read in leaderState.reads {
            if read.round == 0 || read.round > confirmed { break }
            reads.append(ReadResult(token: read.token, index: read.index))
            done += 1
        }
        leaderState.reads.removeFirst(done)
    }
}
