import Environment
import Gateway
import KafkaProtocol
import NIOCore
import Node
import NodeFixtures
import Raft
import RecordLog
import Replication
import SimulatedDisk
import Testing

@testable import Storage

/// Three nodes, and a partition whose records "a" to "e" each have a segment of their own.
private final class DamagedPartition: PartitionScript {
    static let all = ["a=first", "b=second", "c=third", "d=fourth", "e=fifth"]

    init(on replicas: [Int32], policy: String = "delete", configure: @escaping (inout NodeConfiguration) -> Void = { _ in }) throws {
        let cluster = try ClusterFixture(nodes: 3) {
            $0.limits.recordLog.tailBytesMax = 0
            $0.limits.raft.appliedEntriesKept = 0
            $0.settings = ["log.cleaner.backoff.ms": "100"]
            configure(&$0)
        }
        super.init(cluster)
        try create(on: replicas, policy: policy)
        for record in Self.all { try write(String(record.prefix(1)), String(record.dropFirst(2))) }
        try cluster.advance(by: .milliseconds(200))
    }

    var directory: String { "partitions/\(group)" }

    func disk(of node: Int32) throws -> SimulatedDisk { try #require(cluster.members[node]).environment.simulatedDisk }

    func files(_ suffix: String, on node: Int32) throws -> [String] {
        try disk(of: node).list(directory).filter { $0.hasSuffix(suffix) }.map { "\(directory)/\($0)" }
    }

    /// Flips a bit near the end of a file: in a segment, in its last record's value. A second call restores it.
    func flip(_ path: String, on node: Int32) throws {
        let disk = try disk(of: node)
        disk.damage(path, at: try disk.open(path, .read).size() - 2, xor: 1)
    }

    func flipRecord(_ offset: Int, on node: Int32) throws { try flip(try files(".log", on: node)[offset], on: node) }

    func read(_ offset: Int64, on node: Int32) throws -> Result<Int, StorageError> {
        var result: Result<ReadOutcome, StorageError>?
        engine(on: node)?.read(ReadRequest(offset: offset, bytesMax: 1 << 20, atLeastOneBatch: true), from: group) { result = $0 }
        try cluster.run(until: "the read ends") { result != nil }
        return try #require(result).map(\.records.count)
    }

    func problems(on node: Int32) -> [NodeProblem] { cluster.members[node]?.node.problems.all ?? [] }

    func count(_ number: (SelfRepairCounts) -> UInt64, on node: Int32) -> UInt64 {
        cluster.members[node]?.cores.map { number($0.selfRepairCounts) }.reduce(0, +) ?? 0
    }

    func awaitRepair(on node: Int32) throws {
        try cluster.run(until: "node \(node) repairs its replica") {
            count(\.repairedSegments, on: node) > 0 && problems(on: node).isEmpty && partition(on: node)?.state.log.isDamaged == false
        }
    }
}

@Suite struct DamagedReplicaTests {
    @Test func aLeaderNeverServesADamagedBatch() throws {
        let script = try DamagedPartition(on: [1, 2, 3])
        try script.flipRecord(1, on: 1)
        let isServed = if case .success = try script.read(1, on: 1) { true } else { false }
        #expect(!isServed)
    }

    @Test func aSegmentWithABadSectorIsRepaired() throws {
        let script = try DamagedPartition(on: [1, 2, 3])
        try script.disk(of: 1).failReads(of: 0..<10, in: script.files(".log", on: 1)[1])
        #expect(throws: StorageError.self) { try script.read(1, on: 1).get() }
        try script.awaitRepair(on: 1)
        #expect(try script.committed(on: 1) == DamagedPartition.all)
    }

    @Test func aDamagedLeaderHandsOverRepairsItselfAndLeadsAgain() throws {
        let script = try DamagedPartition(on: [1, 2, 3])
        try script.flipRecord(1, on: 1)
        _ = try script.read(1, on: 1)
        try script.cluster.run(until: "node 2 leads") { script.partition(on: 2)?.isLeading == true }
        try script.awaitRepair(on: 1)
        #expect(try script.committed(on: 1) == DamagedPartition.all)
        try script.cluster.run(until: "node 1 leads again") { script.partition(on: 1)?.isLeading == true }
        #expect(try script.files(".log", on: 1).count == 5, "the damaged file is removed")
        try script.cluster.stop(1)
        try script.cluster.start(1)
        #expect(try script.committed(on: 1) == DamagedPartition.all)
    }

    @Test func replicasThatAreAllDamagedInDifferentPlacesRepairEachOther() throws {
        let script = try DamagedPartition(on: [1, 2, 3]) { $0.limits.scrub.interval = .seconds(2) }
        for node: Int32 in 1...3 {
            for offset in 0..<3 where offset != node - 1 { try script.flipRecord(offset, on: node) }
        }
        try script.cluster.run(until: "six segments are repaired") { (1...3).allSatisfy { script.count(\.repairedSegments, on: $0) == 2 } }
        for node: Int32 in 1...3 { #expect(try script.committed(on: node) == DamagedPartition.all) }
    }

    @Test func aNewReplicaCatchesUpAlthoughItsLeaderIsDamaged() throws {
        let script = try DamagedPartition(on: [1, 2])
        try script.flipRecord(1, on: 1)
        try script.move(to: [1, 2, 3])
        #expect(script.count(\.damageFound, on: 1) == 1, "the snapshot read the damaged segment")
        #expect(try script.committed(on: 3) == DamagedPartition.all)
    }

    @Test func theLastHealthyReplicaIsRemovedOnlyAfterTheRepair() throws {
        let script = try DamagedPartition(on: [1, 2])
        let source = try #require(script.cluster.members[2]).environment.reads
        source.hold()
        try script.flipRecord(1, on: 1)
        _ = try script.read(1, on: 1)
        try script.beginMove(to: [1])
        try script.cluster.advance(by: .seconds(3))
        #expect(script.partition(on: 1)?.isDamaged == true && script.partition(on: 1)?.replica.configuration.voters.count == 2)
        source.release()
        try script.cluster.run(until: "node 2 removes its replica") { script.partition(on: 2) == nil }
        #expect(try script.committed(on: 1) == DamagedPartition.all)
    }

    @Test(arguments: [true, false])
    func withoutAHealthyCopyOnlyTheDamagedOffsetsFail(isRestored: Bool) throws {
        let script = try DamagedPartition(on: [1])
        try script.flipRecord(1, on: 1)
        _ = try script.read(1, on: 1)
        #expect(try script.read(1, on: 1) == .failure(.recordsLost(1..<2)))
        #expect(try script.read(0, on: 1).get() > 0)
        #expect(try script.read(2, on: 1).get() > 0)
        let problem = try #require(script.problems(on: 1).first)
        #expect(problem.text.hasPrefix("partition kv-0 is damaged at offsets 1 to 1, and no healthy copy exists"))

        if isRestored { try script.flipRecord(1, on: 1) } else { script.engine(on: 1)?.deleteRecords(before: 2, in: script.group) { _ in } }
        try script.cluster.run(until: "the problem ends") { script.problems(on: 1).isEmpty }
        if isRestored { #expect(try script.committed(on: 1) == DamagedPartition.all) }
    }

    @Test(arguments: [false, true])
    func aRestartDoesNotForgetUnrepairedDamage(isRestoredMeanwhile: Bool) throws {
        let script = try DamagedPartition(on: [1])
        script.cluster.members[1]?.node.checkpointAll {}
        try script.cluster.advance(by: .seconds(1))
        try script.flipRecord(1, on: 1)
        _ = try script.read(1, on: 1)
        try script.cluster.advance(by: .seconds(1))
        if isRestoredMeanwhile { try script.flipRecord(1, on: 1) }
        try script.cluster.stop(1)
        try script.cluster.start(1)
        try script.cluster.advance(by: .seconds(2))
        #expect(script.problems(on: 1).map { $0.text.contains("offsets 1 to 1") } == (isRestoredMeanwhile ? [] : [true]))
        #expect(try script.disk(of: 1).list("damaged").isEmpty == isRestoredMeanwhile)
    }

    @Test func recordsAreNotCalledLostWhileAReplicaIsDown() throws {
        let script = try DamagedPartition(on: [1, 2, 3])
        try script.cluster.stop(3)
        for node: Int32 in 1...2 { try script.flipRecord(1, on: node) }
        _ = try script.read(1, on: 1)
        try script.cluster.advance(by: .seconds(6))
        guard case .failure(.corrupt) = try script.read(1, on: 1) else { return #expect(Bool(false), "the error must be retriable") }
        try script.cluster.start(3)
        for node: Int32 in 1...2 { try script.awaitRepair(on: node) }
    }

    /// Node 1 has compacted the first value of "a" away, and will not look for that key again. Node 2 has not compacted.
    @Test func aRepairDoesNotBringBackWhatCompactionRemoved() throws {
        let script = try DamagedPartition(on: [1, 2], policy: "compact") {
            if $0.id == NodeID(2) { $0.settings["log.cleaner.enable"] = "false" }
        }
        try script.write("c", "replaced")
        try script.compact { try !script.committed(on: 1).contains("c=third") }
        let compacted = try script.committed(on: 1)
        try script.disk(of: 1).open(try script.files(".log", on: 1)[0], .readWrite).truncate(to: 10)
        _ = try script.read(0, on: 1)
        try script.cluster.advance(by: .seconds(2))
        try #require(try script.committed(on: 2).contains("c=third"), "the only source still has the replaced value")
        #expect(script.count(\.repairedSegments, on: 1) == 0)
        let source = try #require(script.partition(on: 2))
        #expect(source.isLeading, "node 2 serves the consumers meanwhile")
        #expect(source.compactor.urgency(at: source.state.environment.clock.wallTime) == 2, "the source is asked to compact")
        source.compactor.compact(at: source.state.environment.clock.wallTime, CompactionBudget(keyBytesMax: 1 << 20, freeBytesMin: 0)) {}
        try script.awaitRepair(on: 1)
        #expect(try script.committed(on: 1) == compacted)
    }

    /// Replicas need not roll at the same offsets. Without further writes, the source would never seal the segment that it must compact.
    @Test func theSourceOfARepairCompactsItsActiveSegment() throws {
        let script = try DamagedPartition(on: [1, 2], policy: "compact")
        let source = try #require(script.partition(on: 2)).state.log
        source.configuration.segmentTime = .seconds(3600)
        try script.write("e", "replaced")
        try script.compact { try !script.committed(on: 1).contains("e=fifth") }
        try #require(try script.committed(on: 2).contains("e=fifth") && source.lastSegment?.baseOffset == 4)
        let compacted = try script.committed(on: 1)
        try script.disk(of: 1).open(try script.files(".log", on: 1)[0], .readWrite).truncate(to: 10)
        _ = try script.read(0, on: 1)
        try script.awaitRepair(on: 1)
        #expect(try script.committed(on: 1) == compacted)

        try script.cluster.stop(2)
        try script.cluster.start(2)
        try script.cluster.advance(by: .seconds(15))
        try script.write("f", "sixth")
        try script.cluster.advance(by: .milliseconds(200))
        #expect(try script.committed(on: 2).last == "f=sixth")
        #expect(try !script.committed(on: 2).contains("e=fifth"))
    }

    @Test func theScrubberRewritesIndexesManifestsAndCheckpoints() throws {
        let script = try DamagedPartition(on: [1, 2, 3]) { $0.limits.scrub.interval = .seconds(2) }
        try script.cluster.stop(3)
        try script.cluster.start(3)
        let (index, manifest) = (try script.files(".index", on: 3)[0], "\(script.directory)/manifest")
        for path in [index, manifest, "metadata/checkpoint", "coordinators/1/checkpoint"] { try script.flip(path, on: 3) }
        try script.cluster.run(until: "all are found") { try script.count(\.damageFound, on: 3) == 3 && !script.disk(of: 3).exists(index) }
        try script.cluster.advance(by: .seconds(5))
        #expect(script.count(\.damageFound, on: 3) == 3, "later passes find nothing")
        #expect(try script.committed(on: 3) == DamagedPartition.all)
    }

    @Test func theScrubberKeepsToItsRate() throws {
        let script = try DamagedPartition(on: [1]) { ($0.limits.scrub.interval, $0.limits.scrub.bytesPerSecond) = (.seconds(1), 200_000) }
        for _ in 0..<10 { try script.write("large", String(repeating: "x", count: 100_000)) }
        try script.cluster.advance(by: .seconds(10))
        // Each of the two cores has half of the rate, and one of them has the partition.
        #expect((200_000...1_200_000).contains(script.count(\.scrubbedBytes, on: 1)))
    }

    /// Node 3 was killed, so it has the entries but does not know that they are committed. It cannot learn that from a leader either.
    @Test func twoLostManifestsAreReplacedWithoutALeader() throws {
        let script = try DamagedPartition(on: [1, 2, 3])
        try script.cluster.stop(3, checkpoints: false)
        for node: Int32 in 1...2 {
            try script.cluster.stop(node)
            try #require(script.cluster.disks[node]).remove("\(script.directory)/manifest")
        }
        try script.cluster.start(1)
        let reports = try #require(script.cluster.members[1]).cores.compactMap { $0.replication.memberReport(of: script.group) }
        #expect(reports.count == 1, "a recovery does not count the closed replica as lost")
        for node: Int32 in 2...3 { try script.cluster.start(node) }
        try script.cluster.run(until: "both are repaired") {
            (1...2).allSatisfy { script.partition(on: $0)?.highWatermark == 5 && script.problems(on: $0).isEmpty }
        }
        #expect(try script.committed(on: 1) == DamagedPartition.all)
    }

    @Test func aDirectoryThatDisappearsDuringWritesIsRebuilt() throws {
        let script = try DamagedPartition(on: [1, 2, 3])
        try PartitionLog.remove(try script.disk(of: 3), directory: script.directory)
        try script.write("f", "later")
        try script.awaitRepair(on: 3)
        try script.cluster.stop(3)
        try script.cluster.start(3)
        #expect(try script.committed(on: 3) == DamagedPartition.all + ["f=later"])
    }

    @Test func onlyTheRecordsOfTheLastMinuteCountAsRecent() {
        var recent = RecentAppends()
        #expect(recent.first(at: .origin) == .max)
        for second in 0...100 { recent.note(Int64(second), at: .origin + .seconds(second)) }
        #expect(recent.first(at: .origin + .seconds(100)) == 60)
        #expect(recent.first(at: .origin + .seconds(130)) == 90)
        #expect(recent.first(at: .origin + .seconds(150)) == .max)
    }

    enum Loss: CaseIterable { case segment, endOfSegment, damagedManifest, manifest, everything }

    @Test(arguments: Loss.allCases)
    func aNodeStartsWithLostFilesAndRepairsThem(loss: Loss) throws {
        let script = try DamagedPartition(on: [1, 2, 3])
        let (last, manifest) = (try script.files(".log", on: 3)[4], "\(script.directory)/manifest")
        try script.cluster.stop(3)
        let disk = try #require(script.cluster.disks[3])
        switch loss {
        case .segment: try disk.remove(last)
        case .endOfSegment: try disk.open(last, .readWrite).truncate(to: 30)
        case .damagedManifest: disk.damage(manifest, at: 20, xor: 1)
        case .manifest: try disk.remove(manifest)
        case .everything: try PartitionLog.remove(disk, directory: script.directory)
        }
        try script.write("f", "while it was down")
        try script.cluster.start(3)
        try script.cluster.run(until: "node 3 has a healthy replica") {
            script.partition(on: 3).map { $0.highWatermark == 6 && !$0.state.log.isDamaged } ?? false && script.problems(on: 3).isEmpty
        }
        #expect(script.count(\.damageFound, on: 3) > 0)
        // Node 3 counts towards the majority again.
        try script.cluster.stop(2)
        try script.write("g", "later")
        try script.cluster.advance(by: .milliseconds(200))
        #expect(try script.committed(on: 3) == DamagedPartition.all + ["f=while it was down", "g=later"])
    }
}
