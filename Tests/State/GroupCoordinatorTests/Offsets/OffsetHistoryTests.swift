import Coordination
import Environment
import KafkaMessages
import KafkaProtocol
import NIOCore
import Testing

@testable import GroupCoordinator

extension OffsetsHost {
    static func withHistory(_ image: GroupsImage = GroupsImage(), memoryMax: Int = .max, _ change: (inout GroupLimits) -> Void = { _ in })
        -> OffsetsHost
    {
        var limits = GroupLimits()
        change(&limits)
        return OffsetsHost(image, limits: limits, memoryMax: memoryMax)
    }

    func historyResponse(_ group: String = "g") throws -> OffsetFetchResponse.OffsetFetchResponseGroup {
        var response: OffsetFetchResponse.OffsetFetchResponseGroup?
        try perform { $0.offsets.fetchHistory(of: group, reply: { response = try? $0.get() }, &$1) }
        return try #require(response)
    }

    /// The entries as `kind old>new ...`, or `sample offset ...`.
    func history(_ group: String = "g") throws -> [String] {
        try historyResponse(group).history.dropLast().map { entry in
            let kind = try #require(OffsetHistoryEntry.Kind(rawValue: UInt8(entry.kind)))
            let rows = entry.topics.flatMap(\.partitions).map { "\($0.committedOffset)" + (kind == .sample ? "" : ">\($0.newOffset)") }
            return (["\(kind)"] + rows + (entry.isIncomplete ? ["incomplete"] : [])).joined(separator: " ")
        }
    }

    func events(_ group: String = "g") throws -> [String] { try history(group).filter { !$0.hasPrefix("sample") } }

    /// Commits to the first partitions of topic `t` as the member of `GroupsImage.withMember`.
    func commitAsMember(_ offsets: Int64...) throws {
        let codes = try commit("g", offsets.enumerated().map { ("t", Int32($0), $1) }, generation: 3, member: "a")
        #expect(codes.allSatisfy { $0.isNone })
    }

    /// Commits to the first partitions of topic `t` as a client that is not a member.
    func reset(_ offsets: [Int64], of group: String = "g", connection: UInt64, clientID: String = "tool") throws {
        client = GroupClient(connection: ConnectionID(core: 0, serial: .init(connection)), clientID: clientID, host: "/10.0.0.7")
        client.user = "User:ann"
        let codes = try commit(group, offsets.enumerated().map { ("t", Int32($0), $1) })
        #expect(codes.allSatisfy { $0.isNone })
    }

    /// Checks that the images agree, and that the memory counted step by step is what the history has.
    func expectConsistentHistory() {
        #expect(differences == 0)
        #expect(groups.state.memory.shard.spareBytes == committed.history.reduce(0) { $0 + $1.value.footprint(of: $1.name) })
    }
}

struct OffsetHistoryTests {
    @Test func aResetIsRecordedWithItsClientAndTheOffsetsThatItReplaced() throws {
        let host = OffsetsHost.withHistory()
        try host.commit("g", [("t", 0, 50), ("t", 1, 60)]) { $0.topics[0].partitions[0].committedMetadata = "state" }
        let committedAt = host.wallTime
        host.skip(.seconds(3))
        try host.reset([7, 60], connection: 2)
        #expect(try host.history() == ["forwardReset -1>50 -1>60", "reset 50>7"])
        let entry = try host.historyResponse().history[1]
        #expect([entry.clientId, entry.clientHost, entry.user] == ["tool", "/10.0.0.7", "User:ann"])
        #expect(entry.timeMs == host.wallTime.milliseconds)
        #expect(entry.topics[0].partitions[0].metadata == "state")
        #expect(entry.topics[0].partitions[0].commitTimeMs == committedAt.milliseconds)
        host.expectConsistentHistory()
    }

    @Test func everyKindOfRemovalIsRecordedAndOutlivesTheGroupAndItsCoordinator() throws {
        let host = OffsetsHost.withHistory()
        try host.commit("g", [("t", 0, 1), ("t", 1, 2), ("u", 0, 3)])
        try host.commit("g", [("v", 0, 4)], version: 2, retention: 1000)
        #expect(try host.deleteOffsets("g", [("t", [0, 0])]) == [.none, .none, .none])
        host.metadata.change { $0.topics["u"] = nil }
        try host.changeLeader()
        try host.advance(.seconds(601))
        #expect(try host.deleteGroup("g") == .none)
        try host.changeLeader()
        #expect(try host.events().dropFirst() == ["deleted 1>-1", "topicDeleted 3>-1", "expired 4>-1", "groupDeleted 2>-1"])
        #expect(host.committed.groups.isEmpty)
        host.expectConsistentHistory()
    }

    @Test func offsetsOfADeletedTopicAreMarkedEvenIfTheGroupHadNoneWhenItWasDeleted() throws {
        let host = OffsetsHost.withHistory()
        func marks() throws -> [[String]] {
            try host.historyResponse().history.dropLast().map { $0.topics.filter(\.isDeleted).map(\.name) }
        }
        for topic in ["t", "u"] { host.metadata.create(topic, partitions: 1) }
        try host.commit("g", [("t", 0, 5000), ("u", 0, 7)])
        try host.advance(.seconds(60))
        #expect(try host.deleteGroup("g") == .none)
        #expect(try marks() == [[], [], []])
        host.metadata.change { $0.topics["t"] = nil }
        #expect(try marks() == [["t"], ["t"], ["t"]])
        host.metadata.create("t", partitions: 1)
        try host.reset([3], connection: 2)
        try host.changeLeader()
        #expect(try marks() == [["t"], ["t"], ["t"], []])
    }

    @Test func aSampleBetweenATopicsRecreationAndTheRemovalOfItsOffsetsIsMarked() throws {
        let host = OffsetsHost.withHistory(.withMember())
        for topic in ["t", "u"] { host.metadata.create(topic, partitions: 1) }
        try host.commit("g", [("t", 0, 5000), ("u", 0, 7)], generation: 3, member: "a")
        try host.advance(.seconds(55))
        host.metadata.change { $0.topics["u"] = nil }
        host.groups.offsets.origins.scheduleScan()
        try host.advance(.zero)
        host.metadata.create("t", partitions: 1)
        try host.advance(.seconds(6))
        host.groups.offsets.origins.scheduleScan()
        try host.advance(.zero)
        #expect(try host.history() == ["topicDeleted 7>-1", "sample 5000", "topicDeleted 5000>-1"])
        #expect(try host.historyResponse().history.dropLast().flatMap(\.topics).map(\.isDeleted) == [true, true, true])
    }

    @Test func committingMinusOneAndRemovingItIsOneEvent() throws {
        let host = OffsetsHost.withHistory()
        try host.reset([5, 6], connection: 1)
        try host.reset([4, -1], connection: 2)
        #expect(try host.deleteOffsets("g", [("t", [1])]) == [.none, .none])
        #expect(try host.events().dropFirst() == ["reset 5>4 6>-1"])
    }

    @Test func withoutSpareMemoryTheNewestDeletedGroupsKeepTheirOffsets() throws {
        let limit = 400_000
        let host = OffsetsHost.withHistory(memoryMax: limit) { $0.historyReserveBytes = 2000 }
        for group in ["a", "b", "c", "d"] { try host.reset([9], of: group, connection: 1) }
        #expect(try !host.historyResponse().isHistoryShortOfMemory)
        for user in ["bob", "eve"] {
            host.client.user = "User:\(user)"
            let codes = try host.commit(user, (0..<limit / 4 / OffsetTable.offsetBytes).map { ("t", Int32($0), 1) })
            #expect(codes.allSatisfy { $0.isNone })
        }
        func kept() throws -> [String] { try ["a", "b", "c", "d"].filter { try host.history($0) == ["groupDeleted 9>-1"] } }
        // Half of the reserve has room for two of these groups.
        for group in ["a", "b", "c"] {
            #expect(try host.deleteGroup(group) == .none)
            host.skip(.seconds(1))
        }
        try host.advance(.seconds(900))
        #expect(try host.historyResponse().isHistoryShortOfMemory)
        #expect(try kept() == ["a", "b"])
        #expect(try host.history("c").isEmpty)
        #expect(try host.deleteGroup("d") == .none)
        try host.advance(.seconds(900))
        #expect(try kept() == ["b", "d"])
        host.expectConsistentHistory()
    }

    @Test func anExpiryThatTakesSeveralTurnsIsOneEvent() throws {
        let host = OffsetsHost.withHistory { $0.offsetsRemovedMax = 2 }
        try host.commit("g", (0..<5).map { ("t", $0, 10 + Int64($0)) }, version: 2, retention: 1000)
        try host.advance(.seconds(601))
        #expect(try host.events().dropFirst() == ["expired 10>-1 11>-1 12>-1 13>-1 14>-1"])
        host.expectConsistentHistory()
    }

    @Test func membersAreSampledOnceAMinuteAndOnlyWhenTheirOffsetsChange() throws {
        let host = OffsetsHost.withHistory(.withMember())
        for second in 0..<120 {
            try host.commitAsMember(Int64(second))
            try host.advance(.seconds(1))
        }
        #expect(try host.history() == ["sample 59", "sample 119"])
        for _ in 0..<5 {
            try host.commitAsMember(119)
            try host.advance(.seconds(60))
        }
        #expect(try host.history() == ["sample 59", "sample 119"])
        host.expectConsistentHistory()
    }

    @Test func samplesThinOutWithAgeAndFitTheirMemory() throws {
        let host = OffsetsHost.withHistory(.withMember(sessionTimeoutMilliseconds: .max)) { $0.historyInterval = .seconds(900) }
        // The id with the longest fingerprint.
        let topic = AssignedTopic(id: KafkaUUID(high: 0, low: 2_000_000_000), name: "orders.payments.accepted-v2", partitionCount: 5)
        host.metadata.change { $0.topics[topic.name] = topic }
        for step in 0..<8 * 96 {
            let changes = (0..<5).map { (topic.name, Int32($0), 123_456_789_000 + Int64(step)) }
            try host.commit("g", changes, generation: 3, member: "a")
            try host.advance(.seconds(900))
        }
        let history = try #require(host.committed.history["g"])
        let ages = history.entries.map { host.wallTime.milliseconds - $0.time.milliseconds }
        #expect(ages.count == 32)
        #expect(history.footprint(of: "g") < 6500)
        // The oldest sample describes the group at the start of the seven days.
        #expect(ages[0] >= 7 * 86_400_000 && ages[1] <= 7 * 86_400_000)
        for (older, newer) in zip(ages, ages.dropFirst()) { #expect(older - newer <= 900_000 + newer / 2) }
        host.expectConsistentHistory()
    }

    @Test func anIdleGroupKeepsItsLastSampleAndADeletedGroupIsForgotten() throws {
        let host = OffsetsHost.withHistory(.withMember())
        host.change { $0.historyRetentionMilliseconds = 3_600_000 }
        try host.commitAsMember(5)
        try host.reset([9], of: "gone", connection: 2)
        try host.advance(.seconds(60))
        #expect(try host.deleteGroup("gone") == .none)
        try host.advance(.seconds(3500))
        #expect(try host.events("gone").last == "groupDeleted 9>-1")
        try host.advance(.seconds(800))
        #expect(host.committed.history.names == ["g"])
        try host.commitAsMember(900)
        try host.advance(.seconds(60))
        #expect(try host.history() == ["sample 5", "sample 900"])
        host.expectConsistentHistory()
    }

    @Test func connectionsThatHaveStoppedCommittingDoNotDisplaceAConsumer() {
        var consumers = StandaloneConsumers()
        let connection = ConnectionID(core: 0, serial: 1)
        let time = WallTime(milliseconds: 0)
        var now = Instant.origin
        consumers.beginStreak(of: connection, in: "live", at: now, time)
        for round in 0..<10 {
            for number in 0..<1000 { consumers.beginStreak(of: connection, in: "\(round)-\(number)", at: now, time) }
            now = now + .seconds(600)
            consumers.forgetEnded(at: now)
            #expect(consumers.extendStreak(of: connection, in: "live", replacing: time, hasLeaderEpoch: true, at: now) != nil)
        }
    }

    @Test func aStandaloneConsumerLeavesOneEntryAndCannotPushOutAReset() throws {
        let host = OffsetsHost.withHistory { $0.historyEventsMax = 8 }
        try host.reset([100], connection: 1, clientID: "adminclient-1")
        try host.reset([0], connection: 2)
        for offset: Int64 in 1...40 { try host.reset([offset], connection: 3) }
        #expect(try host.events() == ["reset -1>100", "reset 100>0", "standalone 0>1"])
        try host.reset([4], connection: 3)
        #expect(try host.events().last == "reset 40>4")
        for connection: UInt64 in 10..<40 { try host.reset([Int64(connection)], connection: connection) }
        #expect(try host.events().count == 8)
        #expect(try host.events().prefix(3) == ["reset -1>100", "reset 100>0", "reset 40>4"])
        host.expectConsistentHistory()
    }

    @Test func anAdminClientIsNeverTakenForAConsumer() throws {
        let host = OffsetsHost.withHistory()
        for offset: Int64 in 1...10 { try host.reset([offset], connection: 1, clientID: "adminclient-1") }
        #expect(try host.events().count == 10)
    }

    @Test(arguments: [-1, 0] as [Int32]) func repeatedForwardCommitsAreResetsUnlessTheyHaveALeaderEpoch(epoch: Int32) throws {
        let host = OffsetsHost.withHistory()
        for offset: Int64 in 1...20 { try host.commit("g", [("t", 0, offset)]) { $0.topics[0].partitions[0].committedLeaderEpoch = epoch } }
        #expect(try host.events().last == (epoch < 0 ? "forwardReset 19>20" : "standalone -1>1"))
    }

    @Test func partitionsThatAreResetOneByOneAreOneEvent() throws {
        let host = OffsetsHost.withHistory()
        for offset: Int64 in [5, 9, 2] {
            for partition: Int32 in 0..<100 { try host.commit("g", [("t", partition, offset)]) }
        }
        let expected = [("forwardReset", " -1>5"), ("forwardReset", " 5>9"), ("reset", " 9>2")]
        #expect(try host.events() == expected.map { $0 + String(repeating: $1, count: 100) })
        host.skip(.seconds(11))
        try host.commit("g", [("t", 100, 1)])
        #expect(try host.events().count == 4)
        host.expectConsistentHistory()
    }

    @Test func anEventThatIsTooLargeIsRecordedWithoutItsOffsets() throws {
        let host = OffsetsHost.withHistory { $0.historyBytesMax = 1000 }
        try host.reset([5], connection: 1)
        try host.reset(Array(repeating: 3, count: 500), connection: 2)
        #expect(try host.history() == ["forwardReset -1>5", "reset incomplete"])
        host.expectConsistentHistory()
    }

    @Test func turningTheHistoryOffDropsIt() throws {
        let host = OffsetsHost.withHistory()
        try host.reset([5], connection: 1)
        host.change { $0.historyRetentionMilliseconds = 0 }
        try host.advance(.seconds(60))
        try host.reset([3], connection: 2)
        #expect(host.committed.history.isEmpty)
        #expect(try host.historyResponse().historyRetentionMs == 0)
        host.expectConsistentHistory()
    }

    @Test func theHistoryUsesOnlySpareMemoryAndGivesItBack() throws {
        let limit = 64_000
        let host = OffsetsHost.withHistory(memoryMax: limit)
        let memory = host.groups.state.memory.shard
        for round: Int64 in 0..<60 {
            for group in ["a", "b", "c"] { try host.reset([round], of: group, connection: 1) }
            try host.advance(.seconds(60))
        }
        #expect(memory.spareBytes > 8000 && memory.bytes <= limit / 8 * 3 + 1000)
        // The user can still have its half of the limit.
        let (before, count) = (memory.spareBytes, (limit / 2 - (memory.bytes - memory.spareBytes)) / OffsetTable.offsetBytes - 1)
        try host.reset(Array(repeating: 100, count: count), of: "a", connection: 1)
        try host.advance(.seconds(900))
        #expect(memory.spareBytes < before / 3)
        #expect(try !host.events("b").isEmpty)
        host.expectConsistentHistory()
    }

    @Test func recordsAndSnapshotsDecodeToWhatWasEncodedAndDamageGivesAnError() throws {
        for seed in GroupSeeds.chosen(1...3) {
            var make = RandomRecords(seed: seed)
            var image = GroupsImage()
            var errors = 0
            for _ in 0..<60 {
                let record = GroupRecord(group: make.record().group, .history(make.historyChange()))
                try #require(try GroupRecord(encoded: record.encoded) == record, "\(GroupSeeds.repeatIt(seed, "OffsetHistoryTests"))")
                image.replay(record)
                try #require(try GroupsImage(encoded: image.encoded) == image, "\(GroupSeeds.repeatIt(seed, "OffsetHistoryTests"))")
                for _ in 0..<5 {
                    let (entry, snapshot) = (record.encoded.damaged(using: &make.random), image.encoded.damaged(using: &make.random))
                    do throws(EntryCodingError) { _ = try GroupRecord(encoded: entry) } catch { errors += 1 }
                    do throws(EntryCodingError) { _ = try GroupsImage(encoded: snapshot) } catch { errors += 1 }
                }
            }
            #expect(!image.history.isEmpty && errors > 0)
        }
    }

    @Test func aDamagedPayloadGivesAnErrorOrAnEntry() throws {
        let host = OffsetsHost.withHistory()
        try host.reset([5, 6, 7], connection: 1)
        try host.advance(.seconds(60))
        var random = SeededRandom(seed: 1)
        var errors = 0
        for entry in try #require(host.committed.history["g"]).entries {
            for _ in 0..<500 {
                var damaged = entry
                damaged.payload = Array(ByteBuffer(bytes: entry.payload).damaged(using: &random).readableBytesView)
                do throws(EntryCodingError) { _ = try HistoryPayload.unpack([damaged], in: host.metadata.catalog) } catch { errors += 1 }
            }
        }
        #expect((1..<1000).contains(errors))
    }
}
