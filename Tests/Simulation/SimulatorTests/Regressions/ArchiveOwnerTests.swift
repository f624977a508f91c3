import ArchiveFormat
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
import TestTraits
import Testing

@testable import Simulator

/// What clusters write to the archive and delete from it.
@Suite(.slow) struct ArchiveOwnerTests {
    // MARK: - Ownership

    @Test func anOldClusterThatComesBackWritesAndDeletesNothingAndSaysSo() throws {
        let old = try ScriptedCluster.withArchivedRecords()
        old.kill(1)
        let new = try old.restored()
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
        #expect(old.bucket.objects == before)
    }

    /// The takeover comes before each of the old owner's requests in turn, while it deletes records.
    @Test func aClusterThatTakesOverFindsEveryObjectThatTheManifestNames() throws {
        var (losses, deletions) = (0, 0)
        var outcomes: Set<[Int]> = []
        for moment in 0..<20 {
            let old = try ScriptedCluster.withArchivedRecords()
            let (bucket, place, seen) = (old.bucket, old.place, Recorded<[String]>())
            let counted = Recorded<SimulatedStore.Request>()
            let requests = old.recordRequests { _, request in
                // The first recovery point is being published at the same time.
                guard !"\(request)".contains("recovery/") else { return nil }
                counted.add(request)
                guard counted.all.count == moment + 1 else { return nil }
                #expect(throws: Never.self) {
                    try bucket.handOver(to: "other")
                    seen.add(try #require(try bucket.manifest(of: place)).segments.map { place.name(of: $0) })
                }
                return nil
            }
            try old.deleteRecords(before: 3)
            try old.run(for: .seconds(3))
            outcomes.formUnion(seen.all.map { [$0.count, old.recordObjects.count] })
            losses += seen.all.joined().count { bucket.objects[$0] == nil }
            deletions += requests.all.count { if case .remove = $0 { true } else { false } }
        }
        #expect(deletions > 0 && losses == 0)
        // Named and stored objects: takeovers came before the new manifest, between it and the check of the owner, and after that check.
        #expect(outcomes == [[5, 5], [2, 5], [2, 2]])
    }

    @Test(arguments: [true, false])
    func aSecondClusterOnThePrefixIsRefused(hasManifest: Bool) throws {
        let first = try ScriptedCluster.withArchivedRecords()
        if !hasManifest { first.loseManifest() }
        let before = first.bucket.objects
        let second = try ScriptedCluster.archiving(seed: 3)
        second.store.share(first.bucket)
        try second.createPartition(on: [1])
        try second.appendRecords(2)
        try second.run(for: .seconds(5))
        #expect(first.bucket.objects == before)
        let problems = try #require(second.node(1)).gateway.health.localProblems(try #require(second.metadata(on: 1)), diskRoomBytes: nil)
        #expect(problems.contains { $0.text.contains(hasManifest ? "belongs to cluster" : "topics of another cluster") })
    }

    @Test func aNodeWhosePrefixLacksTheClustersArchiveWritesNothing() throws {
        let cluster = try ScriptedCluster.withArchivedRecords()
        // The first recovery point is still being written.
        try cluster.run(for: .seconds(3))
        cluster.store.share(SimulatedBucket([:]))
        try cluster.run(for: .seconds(6))
        try cluster.appendRecords(1)
        try cluster.run(until: "the node reports it") { cluster.problems(on: 1).contains(.archiveMisplaced) }
        #expect(cluster.bucket.objects.isEmpty)
    }

    @Test func anArchiveWithoutAManifestGainsOne() throws {
        let cluster = try ScriptedCluster.withArchivedRecords()
        cluster.loseManifest()
        try cluster.commit(.setBrokerConfigs(node: MetadataImage.clusterDefaults, [ConfigUpdate(name: "archive.id", value: nil)]))
        cluster.kill(1)
        cluster.start(1)
        try cluster.awaitManifest(end: 5)
    }

    @Test func topicsThatWereNeverRestoredStayInTheManifestOfAnUpgradedCluster() throws {
        let (other, cluster) = (try ScriptedCluster.archiving(seed: 3), try ScriptedCluster.archiving())
        for each in [other, cluster] {
            try each.createPartition(on: [1])
            try each.archiveRecords(1)
        }
        for (name, content) in other.bucket.objects where name.hasPrefix("topics/") { cluster.bucket.replace(name, content) }
        try cluster.restartWithoutOwner()
        try cluster.run(until: "the cluster has a manifest") {
            (try? ClusterManifest.read(ownerEpoch: 1, in: cluster.bucket))?.ownerEpoch == 1
        }
        let inventory = try ArchiveInventory(reading: cluster.bucket)
        #expect(Set(inventory.entries.filter { $0.standing == .current }.map(\.topic.id)) == [other.place.topicID, cluster.place.topicID])
        #expect(inventory.entries.count == 2 && inventory.current().map(\.topic.id) == [cluster.place.topicID])
    }

    @Test func anUpgradedClusterClaimsAnEmptyPrefixOnlyWhenTheOperatorConfirmsIt() throws {
        let cluster = try ScriptedCluster.archiving()
        try cluster.createPartition(on: [1])
        try cluster.archiveRecords(2)
        cluster.store.share(SimulatedBucket([:]))
        for start in [cluster.restartWithoutOwner, cluster.restart] {
            try start()
            try cluster.run(for: .seconds(7))
            #expect(try ArchiveOwner.read(in: cluster.bucket) == nil)
        }
        try cluster.configure("archive.takeover.epoch", "0")
        try cluster.awaitManifest(end: 2)
        #expect(try cluster.absentObjects(ownerEpoch: 1).isEmpty)
    }

    @Test(arguments: [0, 2])
    func aNewArchiveGetsTheRecordsThatTheNodeHasAndTheFirstFlushReportsTheOthers(dropped: Int) throws {
        let cluster = try ScriptedCluster.archiving()
        try cluster.createPartition(on: [1])
        try cluster.archiveRecords(dropped)
        if dropped > 0 { try cluster.dropLocalCopies() }
        try cluster.commit(.setTopicConfigs(topic: cluster.world.topics[0].id, [ConfigUpdate(name: "local.retention.bytes", value: "-2")]))
        try cluster.archiveRecords(3)
        _ = try cluster.flush()
        cluster.store.share(SimulatedBucket([:]))
        try cluster.configure("archive.id", nil)
        let progress = try cluster.flush(id: 2)
        #expect(progress.flushed == [cluster.partition] && progress.waiting == 0 && progress.failing == 0)
        #expect(try cluster.absentObjects(ownerEpoch: 1).count == dropped && cluster.recordObjects.count == 3)
        #expect(cluster.problems(on: 1) == (dropped > 0 ? [.archiveIncomplete] : []))
    }

    @Test func anIdleClusterThatHasLostTheArchiveFailsAFlushAndKeepsItsLocalCopies() throws {
        let cluster = try ScriptedCluster.withArchivedRecords()
        try cluster.bucket.handOver(to: "other")
        #expect(try cluster.flush().failing > 0 && cluster.problems(on: 1).contains(.archiveNotOwned))
        let (before, topic) = (cluster.replica(on: 1)?.inspector.localStart, cluster.world.topics[0].id)
        try cluster.commit(.setTopicConfigs(topic: topic, [ConfigUpdate(name: "local.retention.bytes", value: "0")]))
        try cluster.run(for: .seconds(5))
        #expect(before == 0 && cluster.replica(on: 1)?.inspector.localStart == 0)
    }

    @Test func aTopicThatWasRestoredUnderAnotherNameRepairsALostManifest() throws {
        let cluster = try ScriptedCluster.archiving(nodes: 3)
        var origin = ArchiveOrigin(topicID: cluster.place.topicID, epoch: 1000)
        origin.topicName = "earlier-name"
        origin.isReadOnly = true
        try cluster.createPartition(on: [1, 2, 3], configs: ["archive.origin": "\(origin)"])
        try cluster.run(until: "the partition is restored") { cluster.replica(on: 1)?.isToBeRestored == false }
        try cluster.appendRecords(2)
        try cluster.run(for: .seconds(1))
        cluster.node(3)?.checkpointAll {}
        try cluster.run(for: .seconds(5))
        cluster.kill(3)
        cluster.world.nodes[2].disk.damage("partitions/\(cluster.partition)/manifest", at: 20, xor: 1)
        cluster.start(3)
        try cluster.run(until: "the replica is offline") { cluster.problems(on: 3).contains(.damagedData) }
        try cluster.run(until: "the replica is repaired") { cluster.replica(on: 3)?.highWatermark == 2 }
    }

    @Test func aRehearsalLeavesTheOwnersArchiveAlone() throws {
        let owner = try ScriptedCluster.withArchivedRecords()
        let before = owner.bucket.objects
        let rehearsal = try owner.restored(takesOver: false, origin: { $0.isReadOnly = true })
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
        let old = try ScriptedCluster.withArchivedRecords()
        let objects = old.recordObjects
        let new = try old.restored()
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

    @Test func objectsAreDeletedAlthoughTheStoreListsNothing() throws {
        let cluster = try ScriptedCluster.withArchivedRecords()
        cluster.store.listNothing()
        try cluster.deleteRecords(before: 3)
        try cluster.run(for: .seconds(3))
        #expect(cluster.recordObjects.count == 2)
        try cluster.commit(.deleteTopic(id: cluster.world.topics[0].id))
        try cluster.run(for: .seconds(3))
        #expect(!cluster.bucket.objects.keys.contains { $0.contains("topics/") })
        #expect(cluster.bucket.violation == nil)
    }

    @Test func aTopicThatWasDeletedBeforeARestartIsStillSwept() throws {
        let cluster = try ScriptedCluster.withArchivedRecords()
        _ = cluster.recordRequests { _, request in if case .remove = request { .refused("AccessDenied") } else { nil } }
        try cluster.commit(.deleteTopic(id: cluster.world.topics[0].id))
        try cluster.run(for: .seconds(30))
        cluster.kill(1)
        cluster.store.intercept(nil)
        cluster.start(1)
        try cluster.run(until: "the objects are gone") { cluster.recordObjects.isEmpty }
    }

    @Test func aRefusedDeleteStopsNeitherUploadsNorOtherDeletions() throws {
        let cluster = try ScriptedCluster.withArchivedRecords()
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

    /// A cluster that is recovered from a backup has objects in its log that were merged into another one since.
    @Test(arguments: [true, false])
    func anUnknownObjectIsDeletedOnlyIfTheObjectsThatCoverItExist(exist: Bool) throws {
        let cluster = try ScriptedCluster.withArchivedRecords()
        let merged = cluster.place.name(of: ArchivedName(baseOffset: 0, endOffset: 2, epoch: 0, generation: 99))
        cluster.kill(1)
        if !exist { cluster.bucket.lose(cluster.recordObjects[1]) }
        cluster.bucket.replace(merged, ByteBuffer(string: "records"))
        cluster.start(1)
        try cluster.run(for: .seconds(5))
        #expect(cluster.recordObjects.contains(merged) == !exist)
    }

    // MARK: - The manifest

    @Test func lateWritesOfBothCopiesAreCorrected() throws {
        let cluster = try ScriptedCluster.withArchivedRecords()
        let older = cluster.bucket.objects.filter { $0.key.hasPrefix("manifest/topics/") && !$0.key.hasSuffix(".page") }
        try cluster.deleteRecords(before: 3)
        try cluster.run(for: .seconds(5))
        for (name, content) in older { cluster.bucket.replace(name, content) }
        try cluster.run(for: .seconds(60))
        #expect(try cluster.bucket.manifest(of: cluster.place)?.startOffset == 3)
    }

    @Test func aNewLeaderWritesLostPartsOfTheManifestAgain() throws {
        let cluster = try ScriptedCluster.withArchivedRecords()
        cluster.bucket.lose(try #require(cluster.bucket.objects.keys.sorted().first { $0.hasSuffix(".page") }))
        #expect(throws: ArchiveObjectError.self) { try cluster.bucket.manifest(of: cluster.place) }
        cluster.kill(1)
        cluster.start(1)
        try cluster.run(for: .seconds(5))
        #expect(try cluster.bucket.manifest(of: cluster.place)?.segments.count == 5)
    }

    @Test func theManifestHasSettingsUsersAndACLsButNoPasswords() throws {
        let cluster = try ScriptedCluster.withArchivedRecords()
        let credential = ScramCredential(salt: [1], iterations: 4096, storedKey: [2], serverKey: [3])
        let rule = AccessRule(.allow, .read, on: ResourcePattern(.topic, "t", isPrefix: false), to: "User:alice", from: "*")
        func manifest() throws -> ClusterManifest {
            try cluster.run(for: .seconds(2))
            return try #require(try ClusterManifest.read(ownerEpoch: 1, in: cluster.bucket))
        }
        try cluster.configure("log.retention.ms", "-1")
        try cluster.configure("ssl.key.password", "secret")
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
        try cluster.configure("archive.users.enable", "false")
        #expect(try manifest().credentials.isEmpty)
    }
}
