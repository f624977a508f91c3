public import Environment

// The state of one member of a Raft group, its input and its output. Start here, and then read `RaftGroup+Election.swift` and
// `RaftGroup+Replication.swift`.
//
// A node runs thousands of Raft groups on a few threads and one journal, and the simulator must be able to repeat any run. So `RaftGroup`
// is a plain value: it does no I/O, has no clock, and takes all randomness from a given generator. Its *host*, which is `ReplicationCore`
// in the module Replication, drives it in a loop:
//
// 1. The host reports events: a message (`step`), the passing of time (`tick`), or a client's write (`propose`).
// 2. Once per turn of its event loop, the host calls `takeReady`. The resulting `Ready` lists what to send, what to write to the journal
//    and what to apply. Work is batched until then, so a turn sends a few messages per member, however many proposals it had.
// 3. When the journal has synced the write, the host sends the messages that waited for it, and calls `persisted`.
//
// Invariants:
// - A message that makes a promise (a vote, a vote request or an accepted append) is sent only after the state that it promises is durable.
// - Only committed entries are applied: `applied <= handedToApply <= commit <= log.last.index`.
// - Only journaled entries count as durable: `durableIndex <= handedToJournal <= log.last.index`.
// - Unless `appliesBeforeSync` is set, an entry is applied only when it is also durable on this member.

/// One member of one Raft group, as a plain value. The top of this file describes how a host drives it.
public struct RaftGroup: Sendable {
    public let id: VoterID
    let limits: MemberLimits
    var random: SeededRandom

    // Persistent state.
    /// The newest term this member has seen.
    public internal(set) var term: Term
    /// The candidate that this member has voted for in `term`.
    var vote: VoterID?
    var log: EntryLog
    var membership: MembershipHistory
    /// `term` or `vote` changed since they were handed to the journal.
    var hardStateDirty = false
    /// The sequence number of the journal write that carried the newest hard state.
    var hardStateSequence: UInt64 = 0
    /// The last index handed to the host for writing to the journal.
    var handedToJournal: LogIndex
    /// The last index that the journal has synced. etcd calls it the stable index.
    var durableIndex: LogIndex
    var writes = WriteQueue()
    /// A snapshot that was installed, and has not been handed to the journal yet.
    var installed = BoxedOptional<Ready.Installed>.missing

    // Commit and apply positions.
    /// The highest index that this member knows to be committed.
    public internal(set) var commit: LogIndex
    /// The last index handed to the host for applying.
    var handedToApply: LogIndex
    /// The last index that the host reported with ``applied(through:)``.
    public internal(set) var applied: LogIndex

    // Elections.
    /// This member's role in the current term.
    public internal(set) var role = Role.follower
    /// The leader of the current term, or nil if it is unknown.
    public internal(set) var leader: VoterID?
    /// Ticks since the last contact with the leader, or since the campaign began. On a leader, since the last quorum check.
    var electionElapsed: Int32 = 0
    var electionTimeout: Int32 = 0
    /// How many more campaigns use the short timeout of one or two ticks.
    var promptCampaignsLeft: UInt8 = 0
    /// Whether the group sleeps, without heartbeats or election timeouts.
    public internal(set) var isQuiescent = false
    /// The responses to the current pre-vote or vote.
    var ballots: [Ballot] = []
    var rejectedPreVote = BoxedOptional<RejectedPreVote>.missing
    var leaderState = LeaderState()

    // Output for the next `takeReady`.
    /// What the host was last told.
    var reportedLeadership: Leadership
    /// Once this is set, the member has halted and ignores all input.
    var violation: Violation?
    var messages: [RaftMessage] = []
    /// Messages to send once all earlier journal writes are durable.
    var messagesAfterPersist: [RaftMessage] = []
    var reads: [ReadResult] = []
    /// The snapshot that the host was asked to fetch and has not installed yet.
    var offer = BoxedOptional<Ready.Offer>.missing
    var offerIsNew = false
    /// The host is installing a snapshot. This member must not become leader until that is done.
    var isInstalling = false
    /// Set by the host: this member campaigns only when the others have failed to elect a leader for several election timeouts.
    public var defersToOthers = false
    /// Whether this member must not campaign, because it may have lost entries. It still votes. The host clears it.
    public var neverCampaigns = false
    /// Set by the host: committed entries are handed out for applying before they are durable locally. The host must not checkpoint such a
    /// state (``isAppliedDurable``).
    public var appliesBeforeSync = false
    /// Set only on a newcomer: the position that its log must reach before it campaigns and votes normally.
    var catchUpTarget = BoxedOptional<LogPosition>.missing

    /// Creates a member from recovered or fresh state. A sole voter campaigns at once, without waiting for a tick.
    public init(id: VoterID, recovered: Recovered, limits: RaftLimits, random: SeededRandom) throws(RecoveryError) {
        self.id = id
        self.limits = MemberLimits(limits)
        self.random = random
        term = recovered.hardState.term
        vote = recovered.hardState.vote
        if recovered.isNewcomer {
            catchUpTarget = BoxedOptional(Self.unknownCatchUpTarget)
            // A term that the host assigned to the newcomer is not in the journal yet.
            hardStateDirty = term > .zero
        }
        log = EntryLog(start: recovered.mark.position)
        membership = MembershipHistory(base: recovered.mark.configuration)
        for entry in recovered.entries {
            guard entry.index == log.last.index.next, entry.term >= log.last.term else { throw .notConsecutive(at: entry.index) }
            log.append(entry)
            if entry.kind == .configuration {
                guard let configuration = Configuration(decoding: entry.payload) else { throw .badConfiguration(at: entry.index) }
                membership.append(configuration, at: entry.index)
            }
        }
        let last = log.last
        guard term >= last.term else { throw .termBehindLog(term, last: last) }
        guard recovered.applied <= last.index else { throw .appliedBeyondLog(applied: recovered.applied, last: last.index) }
        applied = max(recovered.applied, recovered.mark.index)
        handedToApply = applied
        commit = max(applied, min(recovered.commit, last.index))
        durableIndex = last.index
        handedToJournal = last.index
        reportedLeadership = Leadership(term: term, role: .follower, leader: nil)
        restartElectionTimer()
        if membership.current.isSingleVoter(id) { campaign() }
    }
}

// MARK: - Input

extension RaftGroup {
    /// Handles a message. No input can cause a trap: a misaddressed or malformed message is dropped.
    /// - Parameter resends: false if the sender's disk has stalled. Its heartbeat response then shows only that it is alive, and does not
    ///   make the leader send entries again.
    /// - Parameter isEager: the sender applies entries before its slow disk lets it acknowledge them. The leader then sends another append
    ///   for each heartbeat response, even if flow control would wait.
    public mutating func step(_ message: RaftMessage, resends: Bool = true, isEager: Bool = false) {
        guard violation == nil, message.to == id, message.from != id, message.term < .limit else { return }
        if isVoteDuringLease(message) { return }
        // A pre-vote and its grant carry a term that has not begun, which must not be adopted.
        switch message.kind {
        case .preVote(let last):
            return receivePreVote(message, last: last)
        case .preVoteResponse(true):
            // A grant carries the term of the planned campaign. Ignore grants from earlier pre-votes.
            if role == .preCandidate && message.term == term.next { receiveBallot(from: message.from, granted: true) }
            return
        default: break
        }
        if message.term < term { return rejectStaleTerm(message) }
        if message.term > term { becomeFollower(message.term, leader: nil) }
        stepInTerm(message, resends: resends, isEager: isEager)
    }

    /// Dispatches a message of the current term.
    private mutating func stepInTerm(_ message: RaftMessage, resends: Bool, isEager: Bool) {
        switch message.kind {
        case .preVote: break
        case .preVoteResponse(let granted):
            if role == .preCandidate && !granted { receiveBallot(from: message.from, granted: false) }
        case .vote(let last, _):
            wakeFollower()
            receiveVote(message, last: last)
        case .voteResponse(let granted):
            if role == .candidate { receiveBallot(from: message.from, granted: granted) }
        case .append(let append):
            guard append.isWellFormed(term: message.term), acceptLeader(message.from) else { return }
            // Stay asleep if the append has nothing new: it may be older than the heartbeat that put this member to sleep.
            if !append.entries.isEmpty || append.previous.index > commit { isQuiescent = false }
            receiveAppend(append, from: message.from)
        case .heartbeat(let heartbeat):
            guard acceptLeader(message.from) else { return }
            receiveHeartbeat(heartbeat, from: message.from)
        case .snapshotOffer(let mark):
            guard mark.index < .limit, mark.term <= message.term, acceptLeader(message.from) else { return }
            isQuiescent = false
            receiveOffer(mark, from: message.from)
        case .appendResponse(let response):
            if role == .leader { receiveAppendResponse(response, from: message.from) }
        case .heartbeatResponse(let readRound):
            if role == .leader { receiveHeartbeatResponse(readRound, from: message.from, resends: resends, isEager: isEager) }
        case .snapshotResponse(let progress):
            if role == .leader { receiveSnapshotResponse(progress, from: message.from) }
        case .timeoutNow:
            receiveTimeoutNow()
        }
    }

    /// Accepts the sender of an append, heartbeat or snapshot offer in the current term as the leader.
    /// - Returns: false if the term already has a different leader. That is a safety violation, and the group halts.
    private mutating func acceptLeader(_ sender: VoterID) -> Bool {
        if let leader, leader != sender {
            violation = .twoLeaders(term, leader, sender)
            return false
        }
        if role != .follower || leader == nil {
            becomeFollower(term, leader: sender)
        } else {
            electionElapsed = 0
        }
        return true
    }

    /// Sends our term to a leader or candidate of an older term. Otherwise a member that returns with a higher term would be stuck: it
    /// cannot follow the leader's lower term, and cannot win while the others hear from that leader.
    private mutating func rejectStaleTerm(_ message: RaftMessage) {
        switch message.kind {
        case .append, .heartbeat, .snapshotOffer:
            send(to: message.from, .appendResponse(.rejected(previous: .zero, hint: .zero)))
        case .vote:
            send(to: message.from, .voteResponse(granted: false))
        default: break
        }
    }

    private mutating func wakeFollower() {
        if role == .follower { isQuiescent = false }
    }

    /// Queues a message that need not wait for the journal.
    mutating func send(to receiver: VoterID, term: Term? = nil, _ kind: RaftMessage.Kind) {
        messages.append(RaftMessage(from: id, to: receiver, term: term ?? self.term, kind: kind))
    }

    /// Queues a message that is sent only after the current hard state and log are durable.
    mutating func sendAfterPersist(to receiver: VoterID, _ kind: RaftMessage.Kind) {
        messagesAfterPersist.append(RaftMessage(from: id, to: receiver, term: term, kind: kind))
    }
}

// MARK: - Output

extension RaftGroup {
    /// Whether ``takeReady(into:)`` would return any work.
    public var hasReady: Bool {
        if violation != nil || leadership != reportedLeadership || offerIsNew { return true }
        if !messages.isEmpty || !messagesAfterPersist.isEmpty || !reads.isEmpty { return true }
        if hasUnjournaled || applicable > handedToApply { return true }
        guard role == .leader else { return false }
        return leaderState.wantsFlush || (leaderState.reads.last?.round == 0 && isEstablished)
    }

    /// Clears `ready` and fills it with the pending work. Each item is returned once.
    public mutating func takeReady(into ready: inout Ready, gate: (any AppendGate)? = nil) {
        ready.clear()
        if let violation {
            ready.violation = violation
            return
        }
        if role == .leader {
            startReadRound()
            flushAppends(into: &ready.messages, gate: gate)
        }
        if leadership != reportedLeadership {
            reportedLeadership = leadership
            ready.leadership = reportedLeadership
        }
        messages.move(to: &ready.messages, keepsBuffer: !isQuiescent)
        invariant(applied <= handedToApply && handedToApply <= commit, "only committed entries may be applied")
        invariant(commit <= log.last.index, "the commit index must not be past the end of the log")
        invariant(
            durableIndex <= handedToJournal && handedToJournal <= log.last.index, "only journaled entries of the log may count as durable")
        takeWrite(into: &ready)
        let through = applicable
        log.copy(from: handedToApply.next, through: through, into: &ready.committed)
        handedToApply = max(handedToApply, through)
        if offerIsNew {
            offerIsNew = false
            ready.offer = offer.value
        }
        if !reads.isEmpty {
            ready.reads.append(contentsOf: reads)
            reads.removeAll(keepingCapacity: true)
        }
    }

    /// Reports that the write with this token, and all earlier writes, are durable. A repeated or unknown token is ignored.
    public mutating func persisted(_ token: PersistToken) {
        guard violation == nil, let last = writes.finish(token) else { return }
        durableIndex = max(durableIndex, last)
        if role == .leader {
            advanceLeaderCommit()
        } else if role == .candidate, !hardStateDirty, writes.durableSequence >= hardStateSequence {
            castOwnBallot()
        }
    }

    /// The last entry to apply. Unless `appliesBeforeSync` is set, the state never runs ahead of the journal from which it is rebuilt.
    private var applicable: LogIndex { appliesBeforeSync ? commit : min(commit, durableIndex) }

    private var hasUnjournaled: Bool { hardStateDirty || installed.isPresent || handedToJournal < log.last.index }

    /// Adds the next journal write to `ready`, with the messages that must wait for it.
    private mutating func takeWrite(into ready: inout Ready) {
        guard hasUnjournaled || (!messagesAfterPersist.isEmpty && !writes.isEmpty) else {
            // Everything that these messages depend on is already durable.
            return messagesAfterPersist.move(to: &ready.messages, keepsBuffer: !isQuiescent)
        }
        let last = log.last.index
        ready.token = writes.begin(last: last)
        ready.installed = installed.value
        installed = .missing
        if hardStateDirty {
            hardStateDirty = false
            hardStateSequence = writes.sequence
            ready.hardState = hardState
        }
        log.copy(from: handedToJournal.next, through: last, into: &ready.entries)
        handedToJournal = last
        messagesAfterPersist.move(to: &ready.messagesAfterPersist, keepsBuffer: !isQuiescent)
    }
}

extension [RaftMessage] {
    /// Moves all messages. With `keepsBuffer`, a small array keeps its capacity for reuse.
    fileprivate mutating func move(to other: inout [RaftMessage], keepsBuffer: Bool) {
        if isEmpty { return }
        other.append(contentsOf: self)
        removeAll(keepingCapacity: keepsBuffer && capacity <= 4)
    }
}

// MARK: - Parts of the state

/// The journal writes that are not yet known to be durable, oldest first.
///
/// A late acknowledgement must not count for entries that have replaced the written ones, even if the index has the same term again. So a
/// truncation lowers the last index of every pending write.
struct WriteQueue: Sendable {
    private struct Write: Sendable {
        var sequence: UInt64
        /// The log is durable through this index once the write completes.
        var last: LogIndex
    }

    private var writes: [Write] = []
    /// The sequence number of the newest write.
    private(set) var sequence: UInt64 = 0
    /// All writes through this sequence number are durable.
    private(set) var durableSequence: UInt64 = 0

    var isEmpty: Bool { writes.isEmpty }

    /// Registers a write after which the journal holds the log through `last`.
    mutating func begin(last: LogIndex) -> PersistToken {
        sequence += 1
        writes.append(Write(sequence: sequence, last: last))
        return PersistToken(sequence: sequence)
    }

    /// - Returns: the index through which the log is now durable, or nil if the token acknowledges nothing new.
    mutating func finish(_ token: PersistToken) -> LogIndex? {
        guard token.sequence > durableSequence, token.sequence <= sequence else { return nil }
        durableSequence = token.sequence
        var last: LogIndex?
        var done = 0
        while done < writes.count && writes[done].sequence <= token.sequence {
            last = writes[done].last
            done += 1
        }
        if done == writes.count { writes.removeAll(keepingCapacity: true) } else { writes.removeFirst(done) }
        return last
    }

    /// Frees memory that an idle group does not need.
    mutating func shrink() {
        if writes.isEmpty { writes = [] }
    }

    /// Limits all pending writes to `last`, after the log was truncated.
    mutating func clamp(to last: LogIndex) {
        for i in writes.indices where writes[i].last > last { writes[i].last = last }
    }
}

/// The part of ``RaftLimits`` that the algorithm uses. Every group has a copy, so it leaves out those of the host.
struct MemberLimits: Sendable {
    let appendBytesMax: Int
    let electionTicks: Int
    let heartbeatTicks: Int
    let inFlightAppendsMax: Int
    let uncommittedBytesMax: Int

    init(_ limits: RaftLimits) {
        appendBytesMax = limits.appendBytesMax
        electionTicks = limits.electionTicks
        heartbeatTicks = limits.heartbeatTicks
        inFlightAppendsMax = limits.inFlightAppendsMax
        uncommittedBytesMax = limits.uncommittedBytesMax
    }
}

/// An optional that is almost always missing, and is stored on the heap. This keeps `RaftGroup` small, as a node has thousands of them.
enum BoxedOptional<Value: Sendable>: Sendable {
    case missing
    indirect case present(Value)

    init(_ value: Value?) { self = value.map { .present($0) } ?? .missing }

    var value: Value? {
        switch self {
        case .missing: nil
        case .present(let value): value
        }
    }

    var isPresent: Bool {
        switch self {
        case .missing: false
        case .present: true
        }
    }
}
