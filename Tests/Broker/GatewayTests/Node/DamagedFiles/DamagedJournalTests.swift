import Coordination
import Environment
import GroupCoordinator
import KafkaMessages
import KafkaProtocol
import NIOCore
import Node
import PeerCalls
import Raft
import Replication
import SimulatedDisk
import TestTraits
import Testing

@testable import Storage

/// Journals that are damaged where no replica is intact. Only the damaged entries may be lost.
@Suite(.slow) struct DamagedJournalTests {
    private static let records = SmallCluster.early + SmallCluster.late

    /// A checkpoint covers all that was written so far.
    private func start(nodes: Int32) throws -> SmallCluster {
        let disks = try SmallCluster.prepare(nodes: nodes)
        let cluster = SmallCluster(disks.latest, at: disks.now)
        try cluster.startAll()
        try cluster.awaitHealth()
        cluster.checkpoint()
        return cluster
    }

    private func kill(_ cluster: SmallCluster) throws {
        try cluster.fixture.advance(by: .milliseconds(200))
        for id in cluster.ids where cluster.fixture.members[id] != nil { try cluster.fixture.stop(id, checkpoints: false) }
    }

    /// Flips a bit in the last place of the journal that has these bytes.
    private func damage(_ bytes: some Collection<UInt8>, on id: Int32, of cluster: SmallCluster) throws {
        let disk = try cluster.disk(of: id)
        let places = try disk.list("journal").filter { $0.hasPrefix("0") }.sorted().flatMap { name in
            try (disk.contents("journal/\(name)", max: .max) ?? []).ranges(of: bytes).map { (name, $0.lowerBound) }
        }
        let (name, position) = try #require(places.last)
        disk.damage("journal/\(name)", at: Int64(position), xor: 1)
    }

    /// Follows the remedy, and restarts all nodes once more.
    private func recover(_ cluster: SmallCluster, topics: [String] = ["t"]) throws {
        cluster.fixture.acceptingLoss = cluster.ids == [1] ? [1] : []
        try cluster.startAll()
        cluster.fixture.acceptingLoss = []
        if cluster.ids != [1] {
            try cluster.fixture.advance(by: .seconds(5))
            try #require(cluster.messages.contains { $0.text.contains("martlet cluster recover --execute") }, "\(cluster.messages)")
            try cluster.electUncleanly(topics: topics)
        }
        try cluster.awaitHealth()
        try kill(cluster)
        try cluster.startAll()
        try cluster.awaitHealth()
        try cluster.fixture.advance(by: .seconds(1))
    }

    private func expect(_ values: [String], in cluster: SmallCluster, sourceLocation: SourceLocation = #_sourceLocation) throws {
        for id in cluster.ids {
            let found = try cluster.consume(on: id)
            #expect(found.starts(with: Self.records), sourceLocation: sourceLocation)
            #expect(Array(found.dropFirst(Self.records.count)) == values, "node \(id)", sourceLocation: sourceLocation)
        }
    }

    @Test(arguments: [1, 3] as [Int32]) func onlyTheRecordsOfADamagedWriteAreLost(nodes: Int32) throws {
        let cluster = try start(nodes: nodes)
        let values = ["before the damage", "the damaged one", "after the damage", String(repeating: "bypassing ", count: 400)]
        for value in values { try cluster.write(value) }
        try cluster.commit(9)
        let end = cluster.leader?.partition(SmallCluster.partition)?.highWatermark
        try kill(cluster)
        for id in cluster.ids { try damage(values[1].utf8, on: id, of: cluster) }
        try recover(cluster)
        try expect(values.filter { $0 != values[1] }, in: cluster)
        #expect(cluster.leader?.partition(SmallCluster.partition)?.highWatermark == end, "no offset is reused")
        #expect(try cluster.fetchCommittedOffset() == 9)
    }

    @Test func journalsThatAreDamagedInDifferentPlacesLoseNothing() throws {
        let cluster = try start(nodes: 3)
        let values = (1...5).map { "value \($0)" }
        for value in values { try cluster.write(value) }
        try kill(cluster)
        for id in cluster.ids { try damage("value \(id)".utf8, on: id, of: cluster) }
        try recover(cluster)
        try expect(values, in: cluster)
    }

    @Test func anIntactReplicaThatLagsGetsTheLaterRecordsOfTheDamagedOnes() throws {
        let cluster = try start(nodes: 3)
        try cluster.write("on all nodes")
        try cluster.fixture.stop(3, checkpoints: false)
        try cluster.fixture.run(until: "the partition has a leader") { cluster.leader != nil }
        // These need several responses.
        let values = (1...4).map { "\($0)" + String(repeating: "x", count: 600_000) }
        for value in values { try cluster.write(value) }
        try kill(cluster)
        for id in [1, 2] as [Int32] { try damage("on all nodes".utf8, on: id, of: cluster) }
        try recover(cluster)
        for id in cluster.ids { #expect(try cluster.consume(on: id).suffix(5).map { $0.prefix(2) } == ["on", "1x", "2x", "3x", "4x"]) }
    }

    @Test func aSoleReplicaKeepsItsRecordsAlthoughItsLogIsDamagedFromTheStart() throws {
        let cluster = try start(nodes: 3)
        try cluster.write("the damaged one")
        let group = try cluster.createTopic("sole", on: [2])
        for value in ["one", "two"] { try cluster.write(value, to: group) }
        try kill(cluster)
        try damage("the damaged one".utf8, on: 2, of: cluster)
        try cluster.startAll()
        try cluster.fixture.advance(by: .seconds(5))
        let report = cluster.fixture.members[2]?.cores.compactMap { $0.memberReport(of: group) }.first
        #expect(cluster.replica(of: group, on: 2)?.last == .zero && report?.last.index ?? .zero > .zero, "it does not restart empty")
        try recover(cluster, topics: ["sole"])
        #expect(try cluster.consume(group, on: 2) == ["one", "two"])
        try expect(["the damaged one"], in: cluster)
    }

    private func electOnNode1(topic: String, _ cluster: SmallCluster) throws -> ErrorCode? {
        var request = ElectLeadersRequest.with { ($0.electionType, $0.timeoutMs) = (1, 10_000) }
        request.topicPartitions = [.with { ($0.topic, $0.partitions) = (topic, [0]) }]
        let response: ElectLeadersResponse = try cluster.fixture.send(request, version: 2)
        return response.replicaElectionResults.first?.partitionResult.first?.errorCode
    }

    /// Node 1 names node 2 from its return until its first request for the histories of its replicas.
    @Test func aNodeThatStillNamesTheFormerLeaderRecoversItsPartition() throws {
        let cluster = try start(nodes: 3)
        let group = try cluster.createTopic("sole", on: [2])
        for value in ["first value", "second value"] { try cluster.write(value, to: group) }
        try cluster.fixture.advance(by: .milliseconds(200))
        let leaders = try #require(cluster.fixture.members[1]).cores[0].replication.leaders
        let former = try #require(leaders.leader(of: group))
        try cluster.fixture.stop(2, checkpoints: false)
        try damage("first value".utf8, on: 2, of: cluster)
        try cluster.startAll()
        try cluster.fixture.advance(by: .seconds(5))
        leaders.announce(group, former)
        #expect(try electOnNode1(topic: "sole", cluster) == ErrorCode.none)
        try cluster.awaitHealth()
        #expect(try cluster.consume(group, on: 2) == ["second value"])
    }

    @Test func aNodeThatStillNamesALeaderWithoutAMajoritySaysThatThePartitionIsOffline() throws {
        let cluster = try start(nodes: 3)
        let group = try cluster.createTopic("pair", on: [2, 3], configs: ["min.insync.replicas": "2"])
        try cluster.write("one", to: group)
        try cluster.fixture.stop(cluster.replica(of: group, on: 2)?.leader?.node == NodeID(2) ? 3 : 2, checkpoints: false)
        try cluster.fixture.advance(by: .seconds(10))
        #expect(try electOnNode1(topic: "pair", cluster) == .eligibleLeadersNotAvailable)
    }

    @Test func theEntriesOutlastARestartAndASecondDamageBeforeTheRecovery() throws {
        let cluster = try start(nodes: 3)
        let values = ["value 1", "value 2", "value 3", "value 4", String(repeating: "bypassing ", count: 400)]
        for value in values { try cluster.write(value) }
        for damaged in ["value 3", "value 1"] {
            try kill(cluster)
            for id in cluster.ids { try damage(damaged.utf8, on: id, of: cluster) }
            try cluster.startAll()
            try cluster.fixture.advance(by: .seconds(3))
        }
        try kill(cluster)
        try recover(cluster)
        try expect([values[1], values[3], values[4]], in: cluster)
    }

    /// Node 1 has three records that it could not commit. The next leader gave their offsets to other records.
    @Test(arguments: ["before the election", "not acknowledged 1", "not acknowledged 3"])
    func theRecordsOfADeposedLeaderStayInvisible(damagedOnNode1: String) throws {
        let cluster = try start(nodes: 3)
        try cluster.fixture.run(until: "node 1 leads") { cluster.leader === cluster.engine(on: 1) }
        try cluster.write("before the election")
        cluster.fixture.isolated = [1]
        for number in 1...3 { try #require(try !cluster.tryWrite("not acknowledged \(number)", within: .milliseconds(20))) }
        try cluster.fixture.stop(1, checkpoints: false)
        cluster.fixture.isolated = []
        try cluster.fixture.run(until: "another node leads") { cluster.leader != nil }
        for number in 1...2 { try cluster.write("acknowledged \(number)") }
        try kill(cluster)
        try damage(damagedOnNode1.utf8, on: 1, of: cluster)
        for id in [2, 3] as [Int32] { try damage("before the election".utf8, on: id, of: cluster) }
        try recover(cluster)
        let first = damagedOnNode1 == "before the election" ? [] : ["before the election"]
        try expect(first + ["acknowledged 1", "acknowledged 2"], in: cluster)
    }

    @Test(arguments: [1, 3] as [Int32]) func aLostAbortMarkerLetsNoAbortedRecordCommit(nodes: Int32) throws {
        let cluster = try start(nodes: nodes)
        let producer: Int64 = 0x7777_7777_7777
        try cluster.write("aborted", by: producer)
        try cluster.endTransaction(1, of: producer, commits: false)
        try cluster.write("committed", by: producer, transaction: 2)
        try cluster.endTransaction(2, of: producer, commits: true)
        try kill(cluster)
        // A marker's key has 4 bytes, version 0 and type 0 for an abort. Its value has 6.
        for id in cluster.ids { try damage([8, 0, 0, 0, 0, 12], on: id, of: cluster) }
        try recover(cluster)
        try expect(["committed"], in: cluster)
        let partition = try #require(cluster.leader?.partition(SmallCluster.partition))
        #expect(partition.lastStableOffset == partition.highWatermark)
    }

    @Test func aDecidedCommitOutlastsTheLostEntryOfAnotherTransactionalID() throws {
        let cluster = try start(nodes: 1)
        let shards = try #require(cluster.fixture.members[1]?.node.gateway.metadata.current.transactionShards)
        let name = "the intact id"
        let other = try #require((0..<1000).map { "the damaged id \($0)" }.first { shards.group(for: $0) == shards.group(for: name) })
        func initialize(_ id: String) throws -> Int64 {
            let request = InitProducerIdRequest.with { ($0.transactionalId, $0.transactionTimeoutMs) = (id, 60_000) }
            let response: InitProducerIdResponse = try cluster.fixture.send(request, version: 2)
            try #require(response.errorCode == .none)
            return response.producerId
        }
        let producer = try initialize(name)
        var join = AddPartitionsToTxnRequest.with { ($0.v3AndBelowTransactionalId, $0.v3AndBelowProducerId) = (name, producer) }
        join.v3AndBelowTopics = [.with { ($0.name, $0.partitions) = ("t", [0]) }]
        let _: AddPartitionsToTxnResponse = try cluster.fixture.send(join, version: 3)
        try cluster.write("committed", by: producer)
        _ = try initialize(other)
        let end = EndTxnRequest.with { ($0.transactionalId, $0.producerId, $0.committed) = (name, producer, true) }
        let response: EndTxnResponse = try cluster.fixture.send(end, version: 3)
        try #require(response.errorCode == .none)
        try kill(cluster)
        // Without the commit marker and the record that it is written, only the decision is left.
        for bytes in [Array(other.utf8), [8, 0, 0, 0, 1, 12], Array(name.utf8)] { try damage(bytes, on: 1, of: cluster) }
        try recover(cluster)
        try expect(["committed"], in: cluster)
        let partition = try #require(cluster.leader?.partition(SmallCluster.partition))
        #expect(partition.lastStableOffset == partition.highWatermark)
    }

    /// An earlier release replays the same entries, so the log itself must have the abort.
    @Test(arguments: [1, 2] as [UInt64]) func pendingOffsetsCommitOnlyWithTheirOwnTransaction(committed: UInt64) throws {
        let cluster = try start(nodes: 1)
        let time = WallTime(milliseconds: 5)
        func end(_ number: UInt64, commits: Bool) -> GroupRecord {
            GroupRecord(group: "", .transactionEnded(GroupTransaction(producerID: 1, number: number), commits: commits, at: time))
        }
        let offsets = GroupRecord(group: "g", .transactionalOffsets([], in: GroupTransaction(producerID: 1, number: 1), at: time))
        let entries = [offsets, end(committed, commits: true)].enumerated().map { (place: Int, record: GroupRecord) -> LogEntry in
            let payload = CoordinatorEntry.payload(of: record, featureLevel: .transactions)
            return LogEntry(index: LogIndex(UInt64(1 + 3 * place)), term: Term(1), kind: .normal, payload: payload)
        }
        let machine = try #require(cluster.replica(of: SmallCluster.groupShard, on: 1)).machine
        let bridged = try machine.bridgeGaps(in: entries, after: .zero).flatMap {
            try CoordinatorEntry.read($0.payload, as: GroupRecord.self)
        }
        #expect(bridged == [offsets] + (committed == 1 ? [] : [end(1, commits: false)]) + [end(committed, commits: true)])
    }

    @Test(arguments: [FileFault.missing, .flippedBit, .badBlock, .unreadable]) func theSalvagedEntriesAreDamagedToo(fault: FileFault) throws
    {
        let cluster = try start(nodes: 3)
        let values = (1...3).map { "value \($0)" }
        for value in values { try cluster.write(value) }
        try kill(cluster)
        for id in cluster.ids { try damage(values[0].utf8, on: id, of: cluster) }
        try cluster.startAll()
        try kill(cluster)
        let path = "journal.damaged/salvaged"
        let position = try cluster.disk(of: 1).position(of: values[1], in: path)
        switch fault {
        case .missing: try cluster.disk(of: 1).remove(path)
        case .flippedBit: try cluster.disk(of: 1).damage(path, at: position, xor: 1)
        case .badBlock: try cluster.disk(of: 1).failReads(of: position..<position + 1, in: path)
        case .unreadable, .unwritable:
            try cluster.disk(of: 1).faults.inaccessible = [path]
            try cluster.startAll()
            try #require(cluster.refusals[1]?.contains("remove the cause") == true, "\(cluster.messages)")
            try cluster.disk(of: 1).faults = .none
        }
        try recover(cluster)
        try expect(Array(values[1...]), in: cluster)
    }

    /// To such a node, the call is one of an unknown kind.
    @Test func peersOfAnEarlierReleaseDoNotHoldUpTheElection() throws {
        let cluster = try start(nodes: 3)
        for value in ["the damaged one", "the later one"] { try cluster.write(value) }
        try kill(cluster)
        for id in cluster.ids { try damage("the damaged one".utf8, on: id, of: cluster) }
        var calls = 0
        cluster.fixture.inspect = { frame in
            frame.notes = frame.notes.map { note in
                guard case .request(let number, var bytes) = note, bytes.readableBytesView.first == SalvagedEntriesCall.kind else {
                    return note
                }
                calls += 1
                bytes.setInteger(UInt8.max, at: bytes.readerIndex)
                return .request(number: number, bytes)
            }
        }
        try recover(cluster)
        #expect(calls > 0)
        try expect(["the later one"], in: cluster)
    }

    @Test(arguments: [1, 3] as [Int32]) func aLostMetadataEntryCostsOnlyItsOwnTopicWhoseFilesAreKept(nodes: Int32) throws {
        let cluster = try start(nodes: nodes)
        let lost = try cluster.createTopic("the-lost-topic", on: cluster.ids)
        try cluster.write("in the lost topic", to: lost)
        let later = try cluster.createTopic("later", on: cluster.ids)
        try cluster.write("in the later topic", to: later)
        try cluster.write("in the old topic")
        try kill(cluster)
        for id in cluster.ids { try damage("the-lost-topic".utf8, on: id, of: cluster) }
        try recover(cluster, topics: ["t", "later"])
        try cluster.fixture.advance(by: .seconds(25))
        try expect(["in the old topic"], in: cluster)
        #expect(cluster.group(of: "the-lost-topic") == nil)
        for id in cluster.ids {
            #expect(try cluster.consume(later, on: id) == ["in the later topic"])
            #expect(try cluster.disk(of: id).paths(below: "forgotten").contains { $0.path.hasSuffix("/\(lost)/00000000000000000000.log") })
        }
    }

    @Test func aNodeThatFailsWhileItSendsItsEntriesPostponesTheElection() throws {
        let cluster = try start(nodes: 3)
        let values = (1...3).map { "value \($0)" }
        for value in values { try cluster.write(value) }
        try kill(cluster)
        for (id, damaged) in [(1, 2), (2, 2), (3, 1)] as [(Int32, Int)] { try damage("value \(damaged)".utf8, on: id, of: cluster) }
        try cluster.startAll()
        try cluster.fixture.advance(by: .seconds(5))
        var dropped = 0
        cluster.fixture.inspect = { frame in
            frame.notes.removeAll { note in
                guard case .answer(_, let bytes) = note, bytes.readableBytesView.contains(Array("value 2".utf8)) else { return false }
                dropped += 1
                return true
            }
        }
        try cluster.electUncleanly()
        try cluster.fixture.advance(by: .seconds(11))
        #expect(dropped > 0 && cluster.leader == nil)
        cluster.fixture.inspect = nil
        try recover(cluster)
        try expect(values, in: cluster)
    }
}
