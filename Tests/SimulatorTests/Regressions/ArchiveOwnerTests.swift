import Authentication
import Authorization
import ClusterMetadata
import Environment
import Gateway
import KafkaProtocol
import NIOCore
import Node
import RecordLog
import Storage
import Testing

@testable import Replication
@testable import Simulator

/// What clusters write to the archive and delete from it. See ``ScriptedCluster`` for the role of the mutants.
@Suite struct ArchiveOwnerTests {
    /// A cluster whose store does not fail, and whose every record becomes an object of its own within a second.
    private func cluster(
        nodes: Int = 1, seed: UInt64 = 1, mutant: Mutant? = nil, adjust: (inout ArchiveLimits) -> Void = { _ in }
    ) throws -> ScriptedCluster {
        var limits = ArchiveLimits()
        (limits.objectBytesMax, limits.manifestPageObjects, limits.secondSweepDelay) = (1, 2, .seconds(3))
        adjust(&limits)
        let cluster = try ScriptedCluster(nodes: nodes, seed: seed, mutant: mutant) { profile in
            (profile.traffic.isArchived, profile.traffic.shrinksArchiveLimits, profile.limits.archive) = (true, false, limits)
        }
        cluster.world.queue.isCalm = true
        try cluster.run(until: "the nodes are ready at the newest feature level") {
            cluster.nodeIDs.allSatisfy { cluster.node($0)?.isReady == true && cluster.metadata(on: $0)?.featureLevel == .archiveManifest }
        }
        return cluster
    }

    /// A cluster of one node with five archived records.
    private func filledCluster(mutant: Mutant? = nil) throws -> ScriptedCluster {
        let cluster = try cluster(mutant: mutant)
        try cluster.createPartition(on: [1])
        try cluster.appendRecords(5)
        try cluster.awaitManifest(end: 5)
        return cluster
    }

    /// A second cluster on the same prefix, which has restored the first one's topic.
    private func restore(from old: ScriptedCluster, takesOver: Bool = true, isReadOnly: Bool = false) throws -> ScriptedCluster {
        let new = try cluster(seed: 3)
        new.store.share(old.bucket)
        if takesOver { try old.bucket.handOver(to: "\(try #require(new.metadata(on: 1)).clusterID)") }
        var origin = ArchiveOrigin(topicID: old.place.topicID, epoch: 1000)
        origin.isReadOnly = isReadOnly
        try new.createPartition(on: [1], configs: ["archive.origin": "\(origin)"])
        return new
    }

    // MARK: - Ownership

    @Test(arguments: [nil, Mutant.formerOwnerKeepsWriting])
    func anOldClusterThatComesBackWritesAndDeletesNothingAndSaysSo(mutant: Mutant?) throws {
        let old = try filledCluster(mutant: mutant)
        old.kill(1)
        let new = try restore(from: old)
        try new.run(until: "the partition is restored") { new.replica(on: 1)?.highWatermark == 5 }
        try new.appendRecords(3)
        try new.awaitManifest(end: 8)
        let before = old.bucket.objects
        old.start(1)
        try old.run(until: "the old cluster serves") { old.leader(among: [1]) == 1 && old.node(1)?.isReady == true }
        try old.appendRecords(4)
        try old.deleteRecords(before: 9)
        try old.run(for: .seconds(10))
        #expect(old.problems(on: 1).contains(.archiveNotOwned))
        #expect(old.replica(on: 1)?.archiveReport?.trouble?.contains("belongs to cluster") == true)
        try old.commit(.deleteTopic(id: old.world.topics[0].id))
        try old.run(for: .seconds(10))
        #expect((old.bucket.objects == before) == (mutant == nil))
    }

    /// The takeover comes before each of the old owner's requests in turn, while it deletes records.
    @Test(arguments: [nil, Mutant.ownerNotConfirmedBeforeDeleting, .deletedBeforeManifest])
    func aClusterThatTakesOverFindsEveryObjectThatTheManifestNames(mutant: Mutant?) throws {
        var (losses, deletions) = (0, 0)
        for moment in 0..<12 {
            let old = try filledCluster(mutant: mutant)
            let (bucket, place, seen) = (old.bucket, old.place, Recorded<[String]>())
            let requests = old.recordRequests { number, _ in
                guard number == moment else { return nil }
                #expect(throws: Never.self) {
                    try bucket.handOver(to: "other")
                    seen.add(try #require(try bucket.manifest(of: place)).segments.map { place.name(of: $0) })
                }
                return nil
            }
            try old.deleteRecords(before: 3)
            try old.run(for: .seconds(3))
            losses += seen.all.joined().count { bucket.objects[$0] == nil }
            deletions += requests.all.count { if case .remove = $0 { true } else { false } }
        }
        #expect(deletions > 0 && (losses == 0) == (mutant == nil))
    }

    @Test(arguments: [true, false])
    func aSecondClusterOnThePrefixIsRefused(hasManifest: Bool) throws {
        let first = try filledCluster()
        if !hasManifest { first.loseManifest() }
        let before = first.bucket.objects
        let second = try cluster(seed: 3)
        second.store.share(first.bucket)
        try second.createPartition(on: [1])
        try second.appendRecords(2)
        try second.run(for: .seconds(5))
        #expect(first.bucket.objects == before)
        let problems = try #require(second.node(1)).gateway.localProblems(try #require(second.metadata(on: 1)), diskRoomBytes: nil)
        #expect(problems.contains { $0.text.contains(hasManifest ? "belongs to cluster" : "topics of another cluster") })
    }

    @Test func aNodeWhosePrefixLacksTheClustersArchiveWritesNothing() throws {
        let cluster = try filledCluster()
        cluster.store.share(SimulatedBucket([:]))
        try cluster.run(for: .seconds(6))
        try cluster.appendRecords(1)
        try cluster.run(until: "the node reports it") { cluster.problems(on: 1).contains(.archiveMisplaced) }
        #expect(cluster.bucket.objects.isEmpty)
    }

    @Test func anArchiveWithoutAManifestGainsOne() throws {
        let cluster = try filledCluster()
        cluster.loseManifest()
        try cluster.commit(.setBrokerConfigs(node: MetadataImage.clusterDefaults, [ConfigUpdate(name: "archive.id", value: nil)]))
        cluster.kill(1)
        cluster.start(1)
        try cluster.awaitManifest(end: 5)
    }

    @Test func aRehearsalLeavesTheOwnersArchiveAlone() throws {
        let owner = try filledCluster()
        let before = owner.bucket.objects
        let rehearsal = try restore(from: owner, takesOver: false, isReadOnly: true)
        try rehearsal.run(until: "the partition is restored") { rehearsal.replica(on: 1)?.highWatermark == 5 }
        try rehearsal.appendRecords(2)
        try rehearsal.deleteRecords(before: 7)
        try rehearsal.run(for: .seconds(5))
        #expect(rehearsal.problems(on: 1).isEmpty && rehearsal.replica(on: 1)?.archiveReport?.trouble == nil)
        try rehearsal.commit(.deleteTopic(id: rehearsal.world.topics[0].id))
        try rehearsal.run(for: .seconds(10))
        #expect(owner.bucket.objects == before)
    }

    // MARK: - Deleting

    @Test(arguments: [true, false])
    func deletingARestoredTopicRemovesItsObjectsOnlyIfTheRestoreHadFinished(finishes: Bool) throws {
        let old = try filledCluster()
        let objects = old.recordObjects
        let new = try restore(from: old)
        // The restore has not read anything yet.
        _ = new.recordRequests { _, request in
            guard !finishes, case .read(let name) = request, name.contains("topics/") && !name.contains("/0000000002") else { return nil }
            return .unavailable("it is away")
        }
        try new.run(for: .seconds(5))
        try #require(new.replica(on: 1)?.inspector.isToBeRestored == !finishes)
        try new.commit(.deleteTopic(id: new.world.topics[0].id))
        try new.run(for: .seconds(10))
        #expect(old.recordObjects == (finishes ? [] : objects))
        let manifest = try #require(try ClusterManifest.read(ownerEpoch: 2, in: old.bucket))
        #expect(manifest.ownerEpoch == 2 && manifest.deletedTopics.isEmpty)
        #expect(manifest.topics.map(\.id) == (finishes ? [] : [old.place.topicID]))
    }

    @Test(arguments: [nil, Mutant.obsoleteObjectsOnlyListed])
    func objectsAreDeletedAlthoughTheStoreListsNothing(mutant: Mutant?) throws {
        let cluster = try filledCluster(mutant: mutant)
        cluster.store.listNothing()
        try cluster.deleteRecords(before: 3)
        try cluster.run(for: .seconds(3))
        #expect(cluster.recordObjects.count == (mutant == nil ? 2 : 5))
        try cluster.commit(.deleteTopic(id: cluster.world.topics[0].id))
        try cluster.run(for: .seconds(3))
        #expect(cluster.bucket.objects.keys.contains { $0.contains("topics/") } == (mutant != nil))
        #expect(cluster.bucket.violation == nil)
    }

    @Test func aTopicThatWasDeletedBeforeARestartIsStillSwept() throws {
        let cluster = try filledCluster()
        _ = cluster.recordRequests { _, request in if case .remove = request { .refused("AccessDenied") } else { nil } }
        try cluster.commit(.deleteTopic(id: cluster.world.topics[0].id))
        try cluster.run(for: .seconds(30))
        cluster.kill(1)
        cluster.store.intercept(nil)
        cluster.start(1)
        try cluster.run(until: "the objects are gone") { cluster.recordObjects.isEmpty }
    }

    @Test func aRefusedDeleteStopsNeitherUploadsNorOtherDeletions() throws {
        let cluster = try filledCluster()
        let locked = try #require(cluster.recordObjects.first)
        _ = cluster.recordRequests { _, request in request == .remove(locked) ? .refused("AccessDenied") : nil }
        try cluster.deleteRecords(before: 3)
        try cluster.run(for: .seconds(40))
        try cluster.appendRecords(2)
        try cluster.run(for: .seconds(2))
        #expect(try cluster.bucket.manifest(of: cluster.place)?.endOffset == 7 && cluster.recordObjects.count == 5)
        #expect(cluster.replica(on: 1)?.archiveReport?.trouble?.contains("cannot delete") == true)
        cluster.store.intercept(nil)
        try cluster.run(until: "the object is gone") { !cluster.recordObjects.contains(locked) }
    }

    // MARK: - The manifest

    @Test(arguments: [nil, Mutant.lostManifestPageKept])
    func aNewLeaderWritesLostPartsOfTheManifestAgain(mutant: Mutant?) throws {
        let cluster = try filledCluster(mutant: mutant)
        cluster.bucket.lose(try #require(cluster.bucket.objects.keys.sorted().first { $0.hasSuffix(".page") }))
        cluster.kill(1)
        cluster.start(1)
        try cluster.run(for: .seconds(5))
        #expect(((try? cluster.bucket.manifest(of: cluster.place))?.segments.count == 5) == (mutant == nil))
    }

    @Test func theManifestHasSettingsUsersAndACLsButNoPasswords() throws {
        let cluster = try filledCluster()
        let credential = ScramCredential(salt: [1], iterations: 4096, storedKey: [2], serverKey: [3])
        let rule = AccessRule(.allow, .read, on: ResourcePattern(.topic, "t", isPrefix: false), to: "User:alice", from: "*")
        func configure(_ name: String, _ value: String) throws {
            try cluster.commit(.setBrokerConfigs(node: MetadataImage.clusterDefaults, [ConfigUpdate(name: name, value: value)]))
        }
        func manifest() throws -> ClusterManifest {
            try cluster.run(for: .seconds(2))
            return try #require(try ClusterManifest.read(ownerEpoch: 1, in: cluster.bucket))
        }
        try configure("log.retention.ms", "-1")
        try configure("ssl.key.password", "secret")
        try cluster.commit(.setCredential(user: "alice", .sha256, credential))
        try cluster.commit(.addRules([rule]))
        let found = try manifest()
        #expect(found.settings == ["log.retention.ms": "-1"] && found.topics.first?.inheritedConfigs["retention.ms"] == "-1")
        #expect(found.credentials.map(\.credential) == [credential] && found.rules == [rule])
        var random = SeededRandom(seed: 1)
        for _ in 0..<500 {
            var bytes = Array(found.encoded.readableBytesView)
            bytes[Int.random(in: bytes.indices, using: &random)] ^= UInt8.random(in: 1...255, using: &random)
            // Whatever it decodes to must be a manifest that can be written again.
            if let changed = try? ClusterManifest(decoding: ByteBuffer(bytes: bytes)) { _ = try ClusterManifest(decoding: changed.encoded) }
        }
        try configure("archive.users.enable", "false")
        #expect(try manifest().credentials.isEmpty)
    }

    // MARK: - Uploading

    @Test(arguments: [nil, Mutant.archiveDelayRestarted])
    func theDelayIsABoundAlthoughTheLeaderKeepsRestarting(mutant: Mutant?) throws {
        let cluster = try cluster(mutant: mutant) { ($0.objectBytesMax, $0.delayMax) = (1 << 20, .seconds(10)) }
        try cluster.createPartition(on: [1])
        try cluster.appendRecords(1)
        for _ in 0..<2 {
            try cluster.run(for: .seconds(5))
            cluster.kill(1)
            cluster.start(1)
        }
        #expect(try cluster.bucket.manifest(of: cluster.place)?.endOffset == (mutant == nil ? 1 : 0))
    }

    @Test func recordsWaitForTheDelayAndTheirAgeSurvivesAFailover() throws {
        let cluster = try cluster(nodes: 3) { ($0.objectBytesMax, $0.delayMax) = (1 << 20, .seconds(10)) }
        try cluster.createPartition(on: [1, 2, 3])
        try cluster.appendRecords(1)
        try cluster.run(for: .seconds(5))
        #expect(cluster.recordObjects.isEmpty)
        try cluster.run(for: .seconds(5))
        #expect(try cluster.bucket.manifest(of: cluster.place)?.endOffset == 1)
        _ = cluster.recordRequests { _, _ in .unavailable("it is away") }
        try cluster.appendRecords(1)
        try cluster.run(for: .seconds(6))
        cluster.kill(1)
        try cluster.run(until: "another node leads") { cluster.leader(among: [2, 3]) != nil }
        let age = try #require(cluster.leader(among: [2, 3]).flatMap { cluster.replica(on: $0)?.archiveReport?.oldestWaiting })
        #expect(age >= .seconds(5) && age <= .seconds(8))
    }

    @Test func aFlushEndsWhenTheManifestHasEveryRecord() throws {
        let cluster = try cluster { $0.objectBytesMax = 1 << 20 }
        try cluster.createPartition(on: [1])
        try cluster.appendRecords(3)
        let flushes = try #require(cluster.node(1)).gateway.archive.flushes
        var progress = flushes.request(1)
        for _ in 0..<50 where progress.waiting > 0 {
            try cluster.run(for: .milliseconds(100))
            progress = flushes.request(1)
        }
        #expect(progress.waiting == 0 && progress.failing == 0 && progress.flushed == [cluster.partition])
        #expect(try cluster.bucket.manifest(of: cluster.place)?.endOffset == 3)
        #expect(try ClusterManifest.read(ownerEpoch: 1, in: cluster.bucket)?.topics.count == 1)
    }

    @Test func anUploadThatFailsAmongOthersLeavesNoGap() throws {
        let cluster = try filledCluster()
        let failed = Recorded<String>()
        let requests = cluster.recordRequests { _, request in
            guard case .write(let name) = request, name.contains("/00000000000000000006-"), failed.all.isEmpty else { return nil }
            failed.add(name)
            return .unavailable("it has too much to do")
        }
        try cluster.appendRecords(8)
        try cluster.awaitManifest(end: 13)
        let written = requests.all.compactMap { request -> Int64? in
            if case .write(let name) = request { cluster.place.parts(of: name)?.baseOffset } else { nil }
        }
        // A later object was under way when the request failed.
        #expect(try #require(written.firstIndex(of: 7)) < #require(written.lastIndex(of: 6)))
        #expect(cluster.recordObjects.count == 13)
    }

    @Test func smallObjectsAreMergedAndAnIdleClusterMakesNoRequest() throws {
        let cluster = try cluster { ($0.objectBytesMax, $0.delayMax, $0.mergeObjectsMin) = (1 << 20, .milliseconds(100), 4) }
        try cluster.createPartition(on: [1])
        for end in Int64(1)...4 {
            try cluster.appendRecords(1)
            try cluster.awaitManifest(end: end)
        }
        try cluster.run(until: "one object is left") { cluster.recordObjects.count == 1 }
        let merged = try #require(try cluster.bucket.manifest(of: cluster.place)?.segments.first)
        #expect(try ArchiveObject(merged, of: cluster.place, in: cluster.bucket).segment.endOffset == 4 && cluster.bucket.violation == nil)
        try cluster.run(for: .seconds(90))
        let requests = cluster.recordRequests { _, _ in nil }
        try cluster.run(for: .seconds(900))
        #expect(requests.all.isEmpty)
    }

    @Test func aFollowerWithAFullDiskDropsArchivedSegmentsAndCatchesUp() throws {
        let cluster = try cluster(nodes: 3)
        try cluster.createPartition(on: [1, 2, 3], configs: ["local.retention.bytes": "-2", "segment.bytes": "200"])
        try cluster.appendRecords(10)
        try cluster.awaitManifest(end: 10)
        try cluster.run(for: .seconds(1))
        let disk = cluster.world.nodes[2].disk
        disk.fill(leaving: cluster.world.profile.limits.journal.freeBytesReserve / 2)
        try cluster.run(until: "the follower has dropped its copies") { cluster.replica(on: 3)?.inspector.localStart == 10 }
        #expect(cluster.replica(on: 1)?.inspector.localStart == 0 && cluster.replica(on: 3)?.logStart == 0)
        // The leader's snapshot begins before the follower's log.
        try cluster.run(for: .seconds(1))
        cluster.kill(3)
        cluster.world.nodes[2].disk.faults.capacity = .max
        try cluster.appendRecords(5)
        for id in [1, 2] { cluster.node(id)?.checkpointAll {} }
        try cluster.run(for: .seconds(3))
        for id in [1, 2] {
            cluster.kill(id)
            cluster.start(id)
        }
        try cluster.run(until: "the partition has a leader") { cluster.leader(among: [1, 2]) != nil }
        cluster.start(3)
        try cluster.run(until: "the follower has caught up") { cluster.replica(on: 3)?.highWatermark == 15 }
        #expect(cluster.replica(on: 3)?.inspector.localStart == 10 && cluster.core(3)?.replication.tally.snapshotsInstalled ?? 0 > 0)
    }
}
