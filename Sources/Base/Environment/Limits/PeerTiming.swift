/// Every threshold by which a node judges its peers, including those of the sockets. They depend on each other, and `PeerTimingTests`
/// checks the relations that the comments state. Replication's `PeerRecord` applies them.
public struct PeerTiming: Sendable {
    // MARK: - Sockets

    /// Time to connect to a node. Then another attempt is made.
    public static let connectMax: Duration = .seconds(1)
    /// The longest pause between two attempts.
    public static let redialMax: Duration = .milliseconds(500)
    /// How long sent bytes may stay unacknowledged (`TCP_USER_TIMEOUT`). Then the connection is closed, because it could otherwise sleep
    /// for minutes after the network is fixed. It is far above `silenceMax`, so a peer whose socket times out always counts as silent.
    public static let receiptMax: Duration = .seconds(3)
    /// When keepalive probes begin. Well above `receiptMax`, so that the time of a timeout tells lost data from a lost probe.
    public static let keepaliveIdle: Duration = .seconds(6)

    // MARK: - Losing a peer

    public static let heartbeatInterval: Duration = .milliseconds(100)
    /// A longer gap between heartbeats means that their sender has stalled. It is below `silenceMax` and Raft's election timeout.
    public static let heartbeatGapMax: Duration = .milliseconds(250)
    /// A peer that has sent nothing for this long is silent. It is lost when this node's patience or the connection ends.
    public static let silenceMax: Duration = .milliseconds(500)
    /// The wait for a silent peer grows by `silenceMax` for this many partitions. Each loss and return of a node makes all nodes visit all
    /// their partitions, which must not silence them for long enough to be lost themselves.
    public static let partitionsPerSilence = 20_000
    /// The longest further wait after a stall or a false alarm. With `silenceMax`, it outlasts a pause of 4 s.
    public static let patienceMax: Duration = .seconds(4)
    /// Timers are this late on a healthy machine too.
    public static let stallMin: Duration = .milliseconds(50)
    /// The patience after a stall, as a multiple of its length. A peer on an equally busy machine needs several threads to run.
    public static let stallFactor = 8
    public static let stallMemory: Duration = .seconds(5)
    /// A longer silence was no false alarm, and clients must not wait through the next one. It is below `receiptMax`.
    public static let falseAlarmMax: Duration = .milliseconds(2500)
    public static let falseAlarmMemory: Duration = .seconds(60)
    /// A peer that has been silent for longer has no clients that still wait for it.
    public static let silenceMemory: Duration = .seconds(30)

    // MARK: - Broken links, in heartbeats

    /// How long a peer's view counts, and how long this node sends its own after the last sign of a fault.
    public static let viewBeats = 5
    /// A node that nobody has heard for this long was away. It is below `brokenBeats`, so its return is not taken for broken links.
    public static let awayBeats = 8
    /// How long views must disagree. Nodes notice a failure at slightly different times, and an old view must expire first.
    public static let brokenBeats = 10
    /// How long the connections of a node that was away have to recover. It covers a failed attempt and the pause after it.
    public static let returnBeats = 40

    // MARK: - Elections and outages

    /// Requests stop waiting for an election that takes longer than this.
    public static let awaitedElectionMax: Duration = .seconds(2)
    /// A group that has had no leader for this long has an outage. It covers the longest wait for a silent peer, and the election.
    public static let electionMax: Duration = .seconds(5)
    /// A shorter loss may be mere overload. It is not logged as a lost majority, and a silent peer does not count as having failed.
    public static let outageMin: Duration = .seconds(1)
    /// Longer than a restart takes. Then moves of replicas to the node are cancelled.
    public static let restartMax: Duration = .seconds(60)
    /// When an absent peer is no longer advertised and when it is replaced: `absenceMax`, `silenceMax` and `healDelay`.
    public var metadata: MetadataLimits

    // MARK: - Leading again

    /// How long a leadership is not returned to the node that it came from. A stopping node gives away all its leaderships, and then stays
    /// up briefly to redirect its clients.
    public static let returnMin: Duration = .seconds(5)
    /// How often `crashBackoff` doubles. A peer's failures are forgotten when it has been fit to lead for the longest back-off.
    public static let backoffDoublingsMax = 4
    /// How long a peer must be up after its second failure. Each further failure doubles it.
    public var crashBackoff: Duration
    /// How long a peer must be up in any case. Clients may still have its former address in a DNS cache.
    public var returnDelay: Duration

    /// The arguments are a node's settings.
    public init(_ metadata: MetadataLimits = MetadataLimits(), crashBackoff: Duration = .seconds(30), returnDelay: Duration = .zero) {
        self.metadata = metadata
        self.crashBackoff = crashBackoff
        self.returnDelay = returnDelay
    }
}
