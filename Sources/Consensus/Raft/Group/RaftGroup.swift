public import Environment

/// One member of one Raft group, as a plain value. It does no I/O, has no clock, and takes all randomness from the given generator.
///
/// The host reports events (``step(_:)``, `tick`, ``propose(_:)-(ByteBuffer)``, ``persisted(_:)`` ...). Once per turn, it calls
/// ``takeReady(into:)`` and does the work returned. Appends, commit indexes and read rounds are batched until then, so a turn sends at most
/// a few messages per member, regardless of the number of proposals.
///
/// Safety depends on ordering. A message that binds this member (a vote, a vote request, an accepted append) is sent only after the journal
/// write is durable (``Ready/messagesAfterPersist``). Only durable entries count toward a commit. Unless ``appliesBeforeSync`` is set, only
/// durable entries are applied.
public struct RaftGroup: Sendable {
    public let id: VoterID
    let limits: MemberLimits
    var random: SeededRandom

    // Persistent state.
    /// The newest term this member has seen.
    public internal(set) var term: Term
    var vote: VoterID?
    var log: EntryLog
    var membership: MembershipHistory
    /// `term` or `vote` changed since they were handed to the journal.
    var hardStateDirty = false
    /// The sequence number of the journal write that carried the newest hard state.
    var hardStateSequence: UInt64 = 0
    var handedToJournal: LogIndex
    var stable: LogIndex
    var writes = WriteQueue()
    var installed = Rare<Ready.Installed>.missing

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
    var electionElapsed: Int32 = 0
    var electionTimeout: Int32 = 0
    /// How many more campaigns use the short timeout of one or two ticks.
    var promptCampaigns: UInt8 = 0
    /// Whether the group sleeps, without heartbeats or election timeouts.
    public internal(set) var isQuiescent = false
    var ballots: [Ballot] = []
    var belated = Rare<HeldVote>.missing
    var leading = Leading()

    // Output for the next `takeReady`.
    var reported: Leadership
    var violation: Violation?
    var messages: [RaftMessage] = []
    /// Messages to send once all earlier journal writes are durable.
    var boundMessages: [RaftMessage] = []
    var reads: [ReadResult] = []
    /// The snapshot that the host was asked to fetch and has not installed yet.
    var offer = Rare<Ready.Offer>.missing
    var offerIsNew = false
    /// The host is installing a snapshot. This member must not become leader until that is done.
    var isInstalling = false
    /// Set by the host: this member campaigns only when the others have failed to elect a leader for several election timeouts.
    public var defersToOthers = false
    /// Whether this member must not campaign, because it may have lost entries. The host clears it.
    public var abstains = false
    /// Set by the host: committed entries are handed out for applying before they are durable locally. The host must not checkpoint such a
    /// state (``isAppliedDurable``).
    public var appliesBeforeSync = false
    /// For a newcomer, the position that its log must reach before it campaigns and votes normally.
    var arrival = Rare<LogPosition>.missing

    /// Creates a member from recovered or fresh state. A sole voter campaigns at once, without waiting for a tick.
    public init(id: VoterID, recovered: Recovered, limits: RaftLimits, random: SeededRandom) throws(RecoveryError) {
        self.id = id
        self.limits = MemberLimits(limits)
        self.random = random
        term = recovered.hardState.term
        vote = recovered.hardState.vote
        if recovered.isNewcomer {
            arrival = Rare(Self.unheard)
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
        stable = last.index
        handedToJournal = last.index
        reported = Leadership(term: term, role: .follower, leader: nil)
        restartElectionTimer()
        if membership.current.isSingleVoter(id) { campaign() }
    }
}
