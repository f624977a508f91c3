import Coordination
import Environment
import NIOCore
import Replication

/// What a core has told the other nodes of replicas that lack something: each hears of a change at once, and of all from time to time, since frames can
/// be lost.
struct LaggingReplicaAnnouncer {
    private var lacking: SyncTable.Lacking = [:]
    private var told: [NodeID: Instant] = [:]

    private static let repeatInterval: Duration = .seconds(10)

    /// Reports to all nodes which replicas are lagging in the Raft groups that this core leads.
    mutating func announce(_ lacking: SyncTable.Lacking, _ context: CoreContext, at now: Instant) {
        context.node.gateway.sync.note(lacking, from: context.nodeID, core: context.index)
        for other in listeners(for: lacking, among: context.node.nodes.living, at: now) {
            context.node.peers.send(PeerFrame(notes: [.request(number: 0, SyncCoding.encode(lacking, core: context.index))]), to: other)
        }
    }

    /// - Returns: the nodes whose report is due.
    private mutating func listeners(for lacking: SyncTable.Lacking, among living: [NodeID], at now: Instant) -> [NodeID] {
        if lacking != self.lacking {
            self.lacking = lacking
            told = [:]
        }
        told = told.filter { living.contains($0.key) }
        let due = living.filter { node in told[node].map { now - $0 >= Self.repeatInterval } ?? true }
        for node in due { told[node] = now }
        return due
    }
}

/// How it is told. Not answered; a node that does not know it goes on without.
enum SyncCoding {
    /// Groups in one message; of more, the rest counts as complete until these are.
    private static let groupsMax = 65_536

    static func encode(_ lacking: SyncTable.Lacking, core: Int) -> ByteBuffer {
        var writer = EntryWriter(capacity: 16 + 20 * min(lacking.count, groupsMax))
        writer.int(PeerRequestKind.sync.rawValue)
        writer.int(UInt16(clamping: core))
        writer.list(lacking.sorted { $0.key < $1.key }.prefix(groupsMax)) {
            $0.int($1.key.rawValue)
            $0.list($1.value) { $0.int($1.rawValue) }
        }
        return writer.buffer
    }

    static func decode(_ bytes: ByteBuffer) throws(EntryCodingError) -> (core: Int, lacking: SyncTable.Lacking) {
        var reader = EntryReader(bytes)
        _ = try reader.int(UInt8.self)
        let core = Int(try reader.int(UInt16.self))
        let groups = try reader.list { (reader: inout EntryReader) throws(EntryCodingError) in
            let group = RaftGroupID(try reader.int())
            return (group, try reader.list { (reader: inout EntryReader) throws(EntryCodingError) in NodeID(try reader.int()) })
        }
        return (core, SyncTable.Lacking(groups, uniquingKeysWith: { first, _ in first }))
    }
}

extension Node {
    /// Another node has told the same.
    func hearSync(_ bytes: ByteBuffer, from peer: NodeID) {
        do throws(EntryCodingError) {
            let (core, lacking) = try SyncCoding.decode(bytes)
            gateway.sync.note(lacking, from: peer, core: core)
        } catch {
            environment.log(.warning, "cannot decode the replica status report from node \(peer): \(error)")
        }
    }
}
