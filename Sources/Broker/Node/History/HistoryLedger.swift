package import Coordination
package import Environment
package import PeerCalls
import Raft
package import Replication

/// What a node stores so that it and its peers notice a loss of history: the file `history/checkpoint`.
package struct HistoryLedger: Equatable, Sendable {
    /// Whether the cluster has other nodes, and has exchanged reports with them. Releases before 0.4.0 did not.
    package var isWitnessed = false
    /// Where the journal ended at the latest starts of this node, oldest first.
    package private(set) var starts: [JournalWitness] = []
    /// Runs before this one are not checked. They are too old, or their loss is already known.
    private var oldestRun: UInt64 = 0
    /// The latest run in which this node was part of a working cluster.
    var lastActiveRun: UInt64 = 0
    /// The retired peers that hold a history which this node forgot unnoticed, until they are replaced.
    var forkedPeers: [VoterID] = []
    /// How far each peer's journal was durable.
    package private(set) var peers: [JournalWitness] = []
    /// The data directories whose history a recovery has replaced, sorted. This set is the cluster epoch: it only grows.
    package private(set) var retired: [VoterID] = []
    /// The loss from which the node's replicas have not all recovered yet.
    package var loss = HistoryLoss.intact
    /// The Raft groups that have lost their checkpoints or an entry, and have not caught up yet.
    package var emptiedGroups: [EmptiedGroup] = []

    private static let startsMax = 256

    package init() {}

    /// - Parameter start: its run is raised if it is not the highest.
    package mutating func begin(_ start: JournalWitness) {
        var start = start
        // With a clock that was set back, its last digits still tell this run from one that a rollback has erased.
        if let last = starts.last, last.run >= start.run { start.run = last.run &+ 1 &+ start.run % 1000 }
        starts.append(start)
        guard starts.count > Self.startsMax else { return }
        starts.removeFirst()
        oldestRun = starts[0].run
    }

    /// Records a loss, and begins a run. What peers remember of earlier runs then proves nothing new.
    package mutating func begin(_ start: JournalWitness, after loss: HistoryLoss) {
        begin(start)
        starts.removeFirst(starts.count - 1)
        oldestRun = starts[0].run
        self.loss = loss
    }

    /// Whether this data directory has everything that a peer saw as durable.
    /// - Parameter flush: where the journal ends now.
    package func covers(_ witness: JournalWitness, flush: UInt64) -> Bool {
        guard witness.run >= oldestRun else { return true }
        guard let index = starts.lastIndex(where: { $0.run == witness.run }) else { return false }
        return witness.flush <= (index + 1 < starts.count ? starts[index + 1].flush : flush)
    }

    package func witness(of node: NodeID) -> JournalWitness? { peers.first { $0.voter.node == node } }

    package mutating func remember(_ witness: JournalWitness) {
        guard let index = peers.firstIndex(where: { $0.voter.node == witness.voter.node }) else { return peers.append(witness) }
        let known = peers[index]
        if known.voter != witness.voter || (known.run, known.flush) < (witness.run, witness.flush) { peers[index] = witness }
    }

    mutating func forgetPeers(where isGone: (NodeID) -> Bool) { peers.removeAll { isGone($0.voter.node) } }
    mutating func retire(_ voters: [VoterID]) { retired = Set(retired + voters).sorted() }
    mutating func reinstate(_ voter: VoterID) { retired.removeAll { $0 == voter } }

    // MARK: - The file

    private static let directory = "history"
    /// "MHISTRY1"
    private static let magic: UInt64 = 0x4D48_4953_5452_5931

    static func read(from disk: any Disk) throws(ImageCheckpointError) -> HistoryLedger? {
        guard let file = try ImageCheckpoint.read(from: disk, directory: directory, magic: magic) else { return nil }
        var reader = EntryReader(file.image)
        var ledger = HistoryLedger()
        do throws(EntryCodingError) {
            ledger.isWitnessed = try reader.flag()
            ledger.starts = try .init(from: &reader)
            ledger.oldestRun = try reader.int()
            ledger.lastActiveRun = try reader.int()
            ledger.forkedPeers = try .init(from: &reader)
            ledger.peers = try .init(from: &reader)
            ledger.retired = try .init(from: &reader)
            ledger.loss = try .init(from: &reader)
            ledger.emptiedGroups = try .init(from: &reader)
        } catch {
            throw .unreadable(ImageCheckpoint.path(directory), error)
        }
        return ledger
    }

    func write(to disk: any Disk, as owner: VoterID) throws(DiskError) {
        var writer = EntryWriter()
        let fields: [any PeerValue] = [isWitnessed, starts, oldestRun, lastActiveRun, forkedPeers, peers, retired, loss, emptiedGroups]
        for field in fields { field.write(to: &writer) }
        try ImageCheckpoint(mark: .initial(Configuration(voters: [owner])), image: writer.buffer)
            .write(to: disk, directory: Self.directory, magic: Self.magic)
    }
}

/// A Raft group that has lost its checkpoint or an entry, and where its log ended then.
package struct EmptiedGroup: PeerValue, Equatable {
    var group: RaftGroupID
    var last: LogPosition

    init(_ group: RaftGroupID, last: LogPosition) {
        self.group = group
        self.last = last
    }
    package init(from reader: inout EntryReader) throws(EntryCodingError) {
        try self.init(.init(from: &reader), last: .init(from: &reader))
    }

    package func write(to writer: inout EntryWriter) {
        group.write(to: &writer)
        last.write(to: &writer)
    }
}
