import ClusterMetadata
import Coordination
import Environment
import KafkaMessages
import KafkaProtocol
import NIOCore
import PeerCalls
import Placement
import Raft
import RecordLog
import Replication
import Storage
import Testing
import TransactionCoordinator

@testable import Node

/// Nodes of two releases ask each other while a cluster is upgraded: how the first release asks and answers never changes.
@Suite struct PeerRequestBytesTests {
    private static let groups = [RaftGroupID(4), RaftGroupID(4096)]
    private static let groupBytes = "00000002" + "0000000000000004" + "0000000000001000"
    private static let voter = VoterID(node: NodeID(1), directory: 7)
    private static let voterBytes = "00000001" + "0000000000000007"

    private func expect(_ bytes: ByteBuffer, _ expected: String...) {
        let hex = bytes.readableBytesView.map { byte in (byte < 16 ? "0" : "") + String(byte, radix: 16) }.joined()
        #expect(hex == expected.joined())
    }

    /// Checks the request's bytes, and that decoding them loses nothing.
    private func expectRequest<Request: PeerRequest>(_ request: Request, _ expected: String...) throws {
        expect(request.encodedRequest(), expected.joined())
        expect(try Request.decodeRequest(request.encodedRequest()).encodedRequest(), expected.joined())
    }

    private func expectResponse<Call: PeerCall>(of _: Call.Type, _ response: Call.Response, _ expected: String...) throws {
        expect(Call.encodeResponse(response), expected.joined())
        expect(Call.encodeResponse(try Call.decodeResponse(Call.encodeResponse(response))), expected.joined())
    }

    @Test func listings() throws {
        let (shard, name) = ("0000000000000004", "00000001" + "61")
        try expectRequest(ListGroupsCall(shard: RaftGroupID(4), states: ["a"], types: []), "8f", shard, "00000001", name, "00000000")
        try expectResponse(
            of: ListGroupsCall.self, [.with { $0.groupId = "a" }], "8f", "01", "00000001", name, "00000000", "00000000", "00000000")
        try expectRequest(ListTransactionsCall(shard: RaftGroupID(4), states: [], duration: 1), "90", shard, "00000000", "0000000000000001")
        try expectResponse(
            of: ListTransactionsCall.self, [.with { $0.transactionalId = "a" }], "90", "01", "00000001", name, "0000000000000000",
            "00000000")
    }

    @Test func whetherAClusterIsTheArchivesSoleOwner() throws {
        try expectRequest(SoleOwnerCall(), "b5")
        try expectResponse(of: SoleOwnerCall.self, true, "b5", "01")
    }

    @Test func callsOfLinks() throws {
        let name = "00000001" + "61"
        try expectRequest(
            MirrorAdminCall(operation: .status(link: "a", withPartitions: true), principal: "a"), "dc", "00", name, "01", name)
        try expectResponse(
            of: MirrorAdminCall.self, MirrorReply(.notController, "a"), "dc", "0029", name, String(repeating: "0", count: 40))
        try expectRequest(PartitionProgressCall(link: "a", groups: Self.groups), "dd", name, "01", Self.groupBytes)
        try expectRequest(GroupArrivalCall(link: "a", group: "a", moves: true), "de", name, name, "01")
        try expectRequest(LowerOffsetsCall(topics: ["a"]), "e0", "00000001", name)
        try expectResponse(of: LowerOffsetsCall.self, LoweredOffsets(groups: ["a"]), "e0", "00000000", "00000001", name)
        try expectRequest(LinkGroupsCall(link: "a", refreshes: false), "df", name, "00")
        let groups = LinkGroups(shards: Self.groups, remaining: ["a"])
        try expectResponse(of: LinkGroupsCall.self, groups, "df", Self.groupBytes, "00000000", "00000001", name, "00")
    }

    @Test func whereLogsEnd() throws {
        try expectRequest(LogEndsCall(groups: Self.groups), "80", Self.groupBytes)
        let ends = [LogEnds(group: RaftGroupID(4096), start: 1, end: 258)]
        try expectResponse(of: LogEndsCall.self, ends, "00000001", "0000000000001000", "0000000000000001", "0000000000000102")
    }

    @Test func theCallsOfShareGroups() throws {
        let (partition, partitionBytes, three) = (RaftGroupID(4096), "0000000000001000", "0000000000000003")
        let request = ShareStateRequest(group: "g", partition: partition, operation: .delete(epoch: 3))
        try expectRequest(ShareStateCall(requests: [request]), "d2", "00000001", "0000000167", partitionBytes, "02", three)
        try expectResponse(of: ShareStateCall.self, [.failure(.notLeaderOrFollower)], "d2", "00000001", "0006")
        try expectRequest(DeadLettersCall(partition: partition, batch: ByteBuffer(string: "g")), "d3", partitionBytes, "0000000167")
        let search = DeadLetterSearchCall(partition: partition, producerID: 3, producerEpoch: 1, start: 3)
        try expectRequest(search, "d6", partitionBytes, three, "0001", three)
        try expectResponse(of: DeadLetterSearchCall.self, .success(.init(isWritten: false, next: 3)), "d6", "0000", "00", "01", three)
        let pause = PauseMemberCall(group: "g", member: "g", partition: partition, number: 3, isOver: true)
        try expectRequest(pause, "d7", "0000000167", "0000000167", partitionBytes, three, "01")
        try expectResponse(of: PauseMemberCall.self, true, "d7", "01")
        let starts = [ShareStart(group: "g", partition: partition, offset: 3)]
        try expectRequest(ShareStatesCall(partitions: Self.groups), "d5", Self.groupBytes)
        let snapshots = [ShareSnapshot(start: starts[0], deliveries: ByteBuffer(string: "g"))]
        try expectResponse(of: ShareStatesCall.self, snapshots, "d5", "01", "00000001", "0000000167", partitionBytes, three, "0000000167")
    }

    @Test func theSchemaRegistryReadsAndForwardsWrites() throws {
        let (group, one) = ("0000000000001000", "0000000000000001")
        try expectRequest(RegistryFetchCall(group: RaftGroupID(4096), offset: 1, confirms: true), "be", group, one, "01")
        let piece = RegistryLogPiece(records: [RegistryLogRecord(key: ByteBuffer(string: "k"), value: nil)], next: 1, end: 1, epoch: 2)
        try expectResponse(of: RegistryFetchCall.self, piece, "be01", "00000001", "01000000016b", "00", one, one, "00000002")
        let write = RegistryWriteCall(method: "a", target: "b", body: ByteBuffer(string: "c"), principal: "d", address: "e")
        try expectRequest(write, "bf", "0000000161", "0000000162", "0000000163", "0000000164", "0000000165")
        try expectResponse(of: RegistryWriteCall.self, RegistryWriteResult(status: 200, body: "1"), "bf01", "000000c8", "0000000131")
        let redirected = RegistryWriteResult(status: 200, body: "1", alias: "a")
        try expectResponse(of: RegistryWriteCall.self, redirected, "bf01", "000000c8", "0000000131", "010000000161")
        let direct = RegistryWriteResult(status: 200, body: "1", alias: "")
        try expectResponse(of: RegistryWriteCall.self, direct, "bf01", "000000c8", "0000000131", "0100000000")
        try expectRequest(RegistryChangeReport(group: RaftGroupID(4096)), "c0", group)
    }

    @Test func theOffsetsTopicAsksForChanges() throws {
        let (one, two) = ("0000000000000001", "0000000000000002")
        try expectRequest(GroupChangesCall(cursors: [GroupChangesCursor(shard: RaftGroupID(1), token: 2)]), "e6", "00000001", one, two)
        let tombstone = OffsetsTopicRecord(key: ByteBuffer(string: "k"), value: nil)
        let changes = GroupChanges(shard: RaftGroupID(1), token: 2, beginsListing: true, hasMore: false, records: [tombstone])
        try expectResponse(of: GroupChangesCall.self, [changes], "e6", "00000001", one, two, "0100", "00000001", "000000016b", "00")
    }

    @Test func whenRecordsWereWritten() throws {
        let call = RecordTimesCall(offsets: [PartitionOffset(group: RaftGroupID(4096), offset: 3)])
        try expectRequest(call, "81", "00000001", "0000000000001000", "0000000000000003")
        let times = [RecordTime(milliseconds: 9, isExact: true), nil]
        try expectResponse(of: RecordTimesCall.self, times, "00000002", "0000000000000009", "01", "8000000000000000", "00")
        #expect(try RecordTimesCall.decodeResponse(RecordTimesCall.encodeResponse(times)) == times)
    }

    @Test func whetherAddressesLeadHere() throws {
        let address = ClientAddress(Endpoint(listener: "SSL", host: "h", port: 9093), speaksTLS: true)
        try expectRequest(ProbeAddressesCall(addresses: [address]), "82", "00000001", "00000003", "53534c", "00000001", "68", "2385", "01")
        try expectResponse(of: ProbeAddressesCall.self, ["no"], "82", "00000001", "00000002", "6e6f")
    }

    @Test func whetherATransactionIsOpen() throws {
        let call = OpenTransactionCall(participant: RaftGroupID(4096), producerID: 258)
        try expectRequest(call, "8b", "0000000000001000", "0000000000000102")
        for (isOpen, bytes) in [(true, "8b0101"), (false, "8b0100"), (nil, "8b00")] as [(Bool?, String)] {
            try expectResponse(of: OpenTransactionCall.self, isOpen, bytes)
        }
    }

    @Test func pendingParticipants() throws {
        let call = PendingParticipantsCall(shard: RaftGroupID(2048), producerIDs: [258])
        try expectRequest(call, "8d", "0000000000000800", "00000001", "0000000000000102")
        let pending = [PendingParticipants(producerID: 258, epochMin: 3, numberMin: 4, participants: [RaftGroupID(4096)])]
        let bytes = "8d0100000001" + "0000000000000102" + "0003" + "0000000000000004" + "00000001" + "0000000000001000"
        try expectResponse(of: PendingParticipantsCall.self, pending, bytes)
        try expectResponse(of: PendingParticipantsCall.self, nil, "8d00")
    }

    @Test func requestsAfterARecovery() throws {
        let call = AbortTransactionsCall(shard: RaftGroupID(2048), participants: [RaftGroupID(4096)])
        try expectRequest(call, "92", "0000000000000800", "00000001", "0000000000001000")
        try expectResponse(of: AbortTransactionsCall.self, true, "9201")
        try expectRequest(FutureEpochReport(group: RaftGroupID(4096), epoch: 258), "93", "0000000000001000", "00000102")
    }

    @Test func checksumsOfReplicas() throws {
        let offsets = "0000000000000001" + "0000000000000002"
        let call = RepairCall(group: RaftGroupID(4096), request: .checksums(1..<2, isDisputed: true))
        try expectRequest(call, "97", "0000000000001000", "02", offsets, "01")
        let batch = BatchChecksum(offsets: 1..<2, leaderEpoch: 3, producerID: 4, isTransactional: false, crc: 5)
        let bytes = ["00000001", offsets, "00000003", "0000000000000004", "00", "0100000005", "0000000000000006"].joined()
        try expectResponse(of: RepairCall.self, .checksums([batch], end: 6), "9704", bytes)
    }

    @Test func leaveGroupCallsKeepTheirEncoding() throws {
        let message = LeaveGroupRequest.with {
            $0.groupId = "g"
            $0.members = [.with { ($0.memberId, $0.groupInstanceId) = ("m", "i") }]
        }
        try expectRequest(
            LeaveGroupCall(clientID: "c", host: "/h", version: 5, message: message),
            "88", "00000001", "63", "00000002", "2f68", "0005", "00000001", "67", "00000000", "00000001", "00000001", "6d", "01",
            "00000001", "69", "00")
        let response = LeaveGroupResponse.with { $0.members = [.with { ($0.memberId, $0.errorCode) = ("m", .unknownMemberId) }] }
        try expectResponse(of: LeaveGroupCall.self, response, "88", "01", "0000", "00000001", "00000001", "6d", "01", "00000000", "0019")
        try expectResponse(of: LeaveGroupCall.self, nil, "88", "00")
        // The first release's response to a request that it does not know.
        #expect(throws: EntryCodingError.self) { try LeaveGroupCall.decodeResponse(ByteBuffer(bytes: [0, 0, 0, 0])) }
    }

    @Test func transactionParticipantCallsKeepTheirEncoding() throws {
        let producer = ProducerIdentity(id: 7, epoch: 2)
        let call = JoinTransactionCall(transactionalID: "t", producer: producer, participants: Self.groups, adds: true)
        try expectRequest(call, "8a", "00000001", "74", "0000000000000007", "0002", Self.groupBytes, "01")
        let responses: [(JoinTransactionCall.Response, String)] = [
            (.success(3), "01" + "0000" + "0000000000000003"), (.failure(.producerFenced), "01" + "005a"), (nil, "00"),
        ]
        for (response, bytes) in responses { try expectResponse(of: JoinTransactionCall.self, response, "8a", bytes) }
        #expect(throws: EntryCodingError.self) { try JoinTransactionCall.decodeResponse(ByteBuffer(bytes: [0, 0, 0, 0])) }
    }

    @Test func memberReportCallsKeepTheirEncoding() throws {
        try expectRequest(MemberReportsCall(groups: Self.groups), "83", Self.groupBytes)
        try expectRequest(RefoundGroup(group: RaftGroupID(4), after: Term(5)), "84", "0000000000000004", "0000000000000005")
        try expectRequest(LedGroupsCall(groups: Self.groups), "86", Self.groupBytes)
        try expectRequest(LedGroupsCall(groups: Self.groups, electsPreferred: true), "86", Self.groupBytes, "01")
        let last = LogPosition(index: LogIndex(9), term: Term(2))
        let reports = [MemberReport(group: RaftGroupID(4), member: Self.voter, voters: [Self.voter], last: last, isLed: true)]
        try expectResponse(
            of: MemberReportsCall.self, reports,
            "00000001", "0000000000000004", Self.voterBytes, "00000001", Self.voterBytes, "0000000000000009", "0000000000000002", "01")
    }

    @Test func theFlagsOfMemberReportsFollowTheReleasedFields() throws {
        var report = MemberReport(group: RaftGroupID(4), member: Self.voter, voters: [], last: .zero, isLed: false)
        report.isOpening = true
        try expectResponse(
            of: MemberReportsCall.self, [report],
            "00000001", "0000000000000004", Self.voterBytes, "00000000", "0000000000000000", "0000000000000000", "00", "0000", "01")
    }

    @Test func whichReplicasLackSomething() throws {
        var report = LaggingReplicasReport([RaftGroupID(4): [NodeID(3)]], core: 1)
        try expectRequest(report, "85", "0001", "00000001", "0000000000000004", "00000001", "00000003")
        report.writes = [PartitionWrites(group: RaftGroupID(4), bytes: 9)]
        try expectRequest(
            report, "85", "0001", "00000001", "0000000000000004", "00000001", "00000003", "00000001", "0000000000000004", "00000009")
    }

    @Test func membersAndTheirAddresses() throws {
        let changing = [ChangingMembers(group: RaftGroupID(4), voters: [NodeID(3)], caughtUp: [])]
        let report = LaggingReplicasReport(core: 1, groups: [], changing: changing)
        try expectRequest(report, "85", "0001", "00000000", "00000000", "00000001", "0000000000000004", "00000001", "00000003", "00000000")
        let member = MemberAddress(node: NodeID(2), endpoint: Endpoint(listener: "P", host: "h", port: 9093))
        try expectRequest(MemberAddresses(members: [member]), "a5", "00000001", "00000002", "00000001", "50", "00000001", "68", "2385")
    }

    @Test func highestTermCallsKeepTheirEncoding() throws {
        try expectRequest(HighestTermsCall(groups: Self.groups), "8e", Self.groupBytes)
        try expectResponse(of: HighestTermsCall.self, [Term(5)], "8e", "00000001", "0000000000000005")
    }

    @Test func ledGroups() throws {
        try expectResponse(of: LedGroupsCall.self, Self.groups, Self.groupBytes)
    }

    @Test func endpoints() throws {
        try expectRequest(EndpointsCall(), "a0")
        let endpoints = [Endpoint(listener: "SSL", host: "h", port: 9093)]
        try expectResponse(of: EndpointsCall.self, endpoints, "a0", "00000001", "00000003", "53534c", "00000001", "68", "2385")
    }

    @Test func lostHistory() throws {
        let (voter, voterBytes, five) = (VoterID(node: NodeID(1), directory: 2), "000000010000000000000002", "0000000000000005")
        let report = HistoryReport(
            sender: voter, own: JournalWitness(voter: voter, run: 5, flush: 6), remembered: nil, retired: [voter], hasChecked: true,
            wantsReply: false)
        try expectRequest(report, "c8", voterBytes, "01", voterBytes, five, "0000000000000006", "00", "00000001", voterBytes, "0100")
        try expectRequest(ReplicaHistoriesCall(sender: voter, groups: [RaftGroupID(5)]), "c9", voterBytes, "00000001", five)
        let history = ReplicaHistory(
            group: RaftGroupID(5), member: voter, term: Term(5), last: LogPosition(index: LogIndex(5), term: Term(5)), voters: [voter],
            outgoing: [], isLeader: true, loss: .proven)
        try expectResponse(
            of: ReplicaHistoriesCall.self, [history], "c9", "00000001", five, voterBytes, five, five, five, "00000001", voterBytes,
            "00000000", "0102")
        try expectRequest(SalvagedEntriesCall(group: RaftGroupID(5), after: LogIndex(5)), "ca", five, five)
        let entry = LogEntry(index: LogIndex(5), term: Term(5), kind: .normal, payload: ByteBuffer(bytes: [7]))
        try expectResponse(of: SalvagedEntriesCall.self, [entry], "ca", "00000001", five, five, "01", "00000001", "07")
    }

    @Test func compactionProgress() throws {
        let report = CompactedOffsetsReport(voter: Self.voter, partitions: [CompactedOffset(group: RaftGroupID(4096), end: 258)])
        try expectRequest(report, "87", Self.voterBytes, "00000001", "0000000000001000", "0000000000000102")
    }

    @Test func transactionMarkers() throws {
        var end = TransactionEnd(producerID: 7, producerEpoch: 2, commits: true, serial: 3, coordinatorEpoch: 5)
        let bytes = "89" + "0000000000001000" + "0000000000000007" + "0002" + "01" + "0000000000000003" + "00000005"
        try expectRequest(WriteMarkerCall(participant: RaftGroupID(4096), marker: end), bytes)
        end.raisesEpoch = true
        try expectRequest(WriteMarkerCall(participant: RaftGroupID(4096), marker: end), bytes, "01")
        try expectResponse(of: WriteMarkerCall.self, true, "89", "01")
        try expectResponse(of: WriteMarkerCall.self, false, "89", "00")
        let combined = WriteMarkersCall(participants: [RaftGroupID(4096)], marker: end)
        try expectRequest(combined, "94", "00000001", String(bytes.dropFirst(2)), "01")
        try expectResponse(of: WriteMarkersCall.self, [RaftGroupID(4096)], "94", "00000001", "0000000000001000")
    }

    @Test func clientTraces() throws {
        let client = LostClient(ClientPlace(clientID: "c", address: "h"), ago: .milliseconds(258))
        try expectRequest(ClientTracesCall(clients: [client]), "8c", "00000001", "00000001", "63", "00000001", "68", "0000000000000102")
        let traces = [ClientTrace(hasLostOthers: true), ClientTrace(isBack: true)]
        try expectResponse(of: ClientTracesCall.self, traces, "00000002", "0100", "0001")
    }

    @Test func diskReports() throws {
        try expectRequest(DiskReport(isSuspect: true, latency: .nanoseconds(258)), "96", "010000", "0000000000000102")
        try expectRequest(FitnessReport(canWrite: true), "9b", "01")
        try expectRequest(ClockProbe(sentAt: 1), "a1", "0000000000000001")
        let clocks = ClockReport(probeSentAt: 1, machineTime: 2, agreedTime: 3, isWrong: true)
        try expectRequest(clocks, "a2", "0000000000000001", "0000000000000002", "01", "0000000000000003", "01")
        var corrected = ClockReport(probeSentAt: 1, machineTime: 2, agreedTime: nil, isWrong: false)
        corrected.corrections = [.init(first: 3, last: 4, lag: 5)]
        let period = "0000000000000003" + "0000000000000004" + "0000000000000005"
        try expectRequest(corrected, "a2", "0000000000000001", "0000000000000002", "00", "00", "00000001", period)
        try expectRequest(LinkReport(heard: [NodeID(1)], unheard: [NodeID(2)]), "9c", "00000001", "00000001", "00000001", "00000002")
        let disk = DiskSpace(volumeBytes: 3, storedBytes: 1, roomBytes: 2)
        try expectRequest(
            DiskSpaceReport(disk: disk, isCordoned: true), "9d", "0000000000000003", "0000000000000001", "0000000000000002", "01")
        let checked = DiskSpaceReport(disk: disk, isCordoned: false, address: .reached, listeners: [.init(name: "A", works: true)])
        try expectRequest(
            checked, "9d", "0000000000000003", "0000000000000001", "0000000000000002", "00", "02", "00000001", "0000000141", "01")
        try expectRequest(ReplicaSizesCall(listsReplicas: true), "9e", "01")
        try expectRequest(DiskReport(isSlow: true), "96", "000100", "ffffffffffffffff")
        try expectRequest(DiskReport(isStalled: true, latency: .zero), "96", "000001", "0000000000000000")
    }

    @Test func repairs() throws {
        let position = LogPosition(index: LogIndex(9), term: Term(2))
        let requests: [(RepairRequest, String)] = [
            (
                .records(1..<258, cleanedUpTo: 3, bytesMax: 4096),
                "00" + "0000000000000001" + "0000000000000102" + "0000000000000003" + "00001000"
            ),
            (.manifest(including: position), "01" + "0000000000000009" + "0000000000000002"),
        ]
        for (request, bytes) in requests {
            try expectRequest(RepairCall(group: RaftGroupID(4096), request: request), "97", "0000000000001000", bytes)
        }
        let responses: [(RepairResponse, String)] = [
            (.records(ByteBuffer(string: "ab"), end: 258), "00" + "0000000000000102" + "00000002" + "6162"),
            (.manifest(ByteBuffer(string: "ab")), "01" + "00000002" + "6162"), (.noHealthyCopy, "02"), (.unavailable, "03"),
            (
                .manifestLost(RebuildOffer(released: .zero, last: .zero, offsetCount: nil, isDamaged: true)),
                "05" + String(repeating: "0", count: 64) + "00" + "01"
            ),
        ]
        for (response, bytes) in responses { try expectResponse(of: RepairCall.self, response, "97", bytes) }
    }

    @Test func controllerRequests() throws {
        let proposal = ControllerRequest.propose(version: 258, commands: [ByteBuffer(string: "ab")])
        expect(proposal.encodedValue(), "01", "0000000000000102", "00000001", "00000002", "6162")
        expect(ControllerRequest.confirm.encodedValue(), "02")
        for request in [proposal, .confirm] { #expect(try ControllerRequest.decodeValue(request.encodedValue()) == request) }
        let outcomes: [(ControllerResponse.Outcome, String)] = [
            (.stands, "01"), (.notController, "02"), (.diskFull, "03"), (.overloaded, "04"), (.unreadable, "05"),
        ]
        for (outcome, byte) in outcomes {
            let response = ControllerResponse(outcome, version: 258)
            expect(response.encodedValue(), byte, "0000000000000102")
            #expect(try ControllerResponse.decodeValue(response.encodedValue()) == response)
        }
    }
}
