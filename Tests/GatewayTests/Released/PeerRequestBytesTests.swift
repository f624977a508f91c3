import Coordination
import Environment
import Gateway
import GroupCoordinator
import KafkaMessages
import KafkaProtocol
import NIOCore
import Raft
import RecordLog
import Replication
import Storage
import Testing
import TransactionCoordinator

@testable import ClusterMetadata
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

    @Test func whereLogsEnd() throws {
        let question = LogEndsCoding.question(Self.groups)
        expect(question, "80", Self.groupBytes)
        #expect(try LogEndsCoding.groups(question) == Self.groups)
        let ends = [LogEnds(group: RaftGroupID(4096), start: 1, end: 258)]
        let answer = LogEndsCoding.answer(ends)
        expect(answer, "00000001", "0000000000001000", "0000000000000001", "0000000000000102")
        #expect(try LogEndsCoding.ends(answer) == ends)
    }

    @Test func whenRecordsWereWritten() throws {
        let question = RecordTimesCoding.question([PartitionOffset(group: RaftGroupID(4096), offset: 3)])
        expect(question, "81", "00000001", "0000000000001000", "0000000000000003")
        #expect(try RecordTimesCoding.places(question).map(\.offset) == [3])
        let answer = RecordTimesCoding.answer([RecordTime(milliseconds: 9, isExact: true), nil])
        expect(answer, "00000002", "0000000000000009", "01", "8000000000000000", "00")
        #expect(try RecordTimesCoding.times(answer).map { $0?.milliseconds } == [9, nil])
    }

    @Test func whetherAddressesLeadHere() throws {
        let address = ClientAddress(Endpoint(listener: "SSL", host: "h", port: 9093), speaksTLS: true)
        let question = AddressCoding.question([address])
        expect(question, "82", "00000001", "00000003", "53534c", "00000001", "68", "2385", "01")
        #expect(try AddressCoding.addresses(question).map(\.endpoint) == [address.endpoint])
        let answer = AddressCoding.answer(["no"])
        expect(answer, "82", "00000001", "00000002", "6e6f")
        #expect(try AddressCoding.troubles(answer) == ["no"])
    }

    @Test func whetherATransactionIsOpen() throws {
        let question = OpenTransactionCoding.question(258, in: RaftGroupID(4096))
        expect(question, "8b", "0000000000001000", "0000000000000102")
        let asked = try OpenTransactionCoding.asked(question)
        #expect(asked.participant == RaftGroupID(4096) && asked.producer == 258)
        for (isOpen, bytes) in [(true, "8b0101"), (false, "8b0100"), (nil, "8b00")] as [(Bool?, String)] {
            expect(OpenTransactionCoding.answer(isOpen), bytes)
            #expect(try OpenTransactionCoding.isOpen(OpenTransactionCoding.answer(isOpen)) == isOpen)
        }
    }

    @Test func whoLeavesAGroup() throws {
        let message = LeaveGroupRequest.with {
            $0.groupId = "g"
            $0.members = [.with { ($0.memberId, $0.groupInstanceId) = ("m", "i") }]
        }
        let question = GroupLeaveCoding.question(
            GroupLeave(message, version: 5, client: GroupClient(connection: ConnectionID(core: 0, serial: 1), clientID: "c", host: "/h")))
        expect(
            question, "88", "00000001", "63", "00000002", "2f68", "0005", "00000001", "67", "00000000", "00000001", "00000001", "6d", "01",
            "00000001", "69", "00")
        let leave = try GroupLeaveCoding.leave(question)
        #expect(leave.message.groupId == "g" && leave.message.members.map(\.groupInstanceId) == ["i"])
        #expect(leave.version == 5 && leave.client.clientID == "c" && leave.client.host == "/h")
        let response = LeaveGroupResponse.with { $0.members = [.with { ($0.memberId, $0.errorCode) = ("m", .unknownMemberId) }] }
        let answer = GroupLeaveCoding.answer(response)
        expect(answer, "88", "01", "0000", "00000001", "00000001", "6d", "01", "00000000", "0019")
        #expect(try GroupLeaveCoding.response(answer)?.members.map(\.errorCode) == [.unknownMemberId])
        let nothing = try GroupLeaveCoding.response(GroupLeaveCoding.answer(nil))
        #expect(nothing == nil)
        // What a node of the first release answers to a question that it does not know.
        #expect(throws: EntryCodingError.self) { try GroupLeaveCoding.response(ByteBuffer(bytes: [0, 0, 0, 0])) }
    }

    @Test func whoTakesPartInATransaction() throws {
        let question = TransactionJoinCoding.question(
            TransactionJoin("t", ProducerIdentity(id: 7, epoch: 2), [RaftGroupID(4), RaftGroupID(4096)], adds: true))
        expect(question, "8a", "00000001", "74", "0000000000000007", "0002", Self.groupBytes, "01")
        let join = try TransactionJoinCoding.join(question)
        #expect(join.name == "t" && join.producer == ProducerIdentity(id: 7, epoch: 2) && join.participants == Self.groups && join.adds)
        let answers: [(TransactionNumber?, String)] = [
            (.success(3), "01" + "0000" + "0000000000000003"), (.failure(.producerFenced), "01" + "005a"), (nil, "00"),
        ]
        for (number, bytes) in answers {
            let answer = TransactionJoinCoding.answer(number)
            expect(answer, "8a", bytes)
            let read = try TransactionJoinCoding.number(answer)
            #expect(read == number)
        }
        #expect(throws: EntryCodingError.self) { try TransactionJoinCoding.number(ByteBuffer(bytes: [0, 0, 0, 0])) }
    }

    @Test func whatMembersHave() throws {
        expect(MemberCoding.encode(.report(Self.groups)), "83", Self.groupBytes)
        expect(MemberCoding.encode(.refound(RaftGroupID(4), after: Term(5))), "84", "0000000000000004", "0000000000000005")
        expect(MemberCoding.encode(.led(Self.groups)), "86", Self.groupBytes)
        let last = LogPosition(index: LogIndex(9), term: Term(2))
        let reports = [MemberReport(group: RaftGroupID(4), member: Self.voter, voters: [Self.voter], last: last, isLed: true)]
        let answer = MemberCoding.encode(reports)
        expect(
            answer, "00000001", "0000000000000004", Self.voterBytes, "00000001", Self.voterBytes, "0000000000000009", "0000000000000002",
            "01")
        #expect(try MemberCoding.reports(answer) == reports)
    }

    @Test func whichReplicasLackSomething() throws {
        let news = SyncCoding.encode([RaftGroupID(4): [NodeID(3)]], core: 1)
        expect(news, "85", "0001", "00000001", "0000000000000004", "00000001", "00000003")
        #expect(try SyncCoding.decode(news).lacking == [RaftGroupID(4): [NodeID(3)]])
    }

    @Test func ledGroups() throws {
        expect(MemberCoding.encode(Self.groups), Self.groupBytes)
    }

    @Test func endpoints() throws {
        expect(EndpointCoding.request, "a0")
        let endpoints = [Endpoint(listener: "SSL", host: "h", port: 9093)]
        expect(EndpointCoding.response(endpoints), "a0", "00000001", "00000003", "53534c", "00000001", "68", "2385")
    }

    @Test func compactionProgress() throws {
        let notification = CleaningCoding.encode([(RaftGroupID(4096), 258)], by: Self.voter)
        expect(notification, "87", Self.voterBytes, "00000001", "0000000000001000", "0000000000000102")
    }

    @Test func transactionMarkers() throws {
        var end = TransactionEnd(producerID: 7, producerEpoch: 2, commits: true, serial: 3, coordinatorEpoch: 5)
        let bytes = "89" + "0000000000001000" + "0000000000000007" + "0002" + "01" + "0000000000000003" + "00000005"
        expect(TransactionEndCoding.question(end, in: RaftGroupID(4096)), bytes)
        end.raisesEpoch = true
        expect(TransactionEndCoding.question(end, in: RaftGroupID(4096)), bytes, "01")
        expect(TransactionEndCoding.answer(true), "89", "01")
        expect(TransactionEndCoding.answer(false), "89", "00")
    }

    @Test func clientTraces() throws {
        let client = LostClient(ClientPlace(clientID: "c", address: "h"), ago: .milliseconds(258))
        expect(ClientTraceCoding.question([client]), "8c", "00000001", "00000001", "63", "00000001", "68", "0000000000000102")
        expect(ClientTraceCoding.answer([ClientTrace(hasLostOthers: true), ClientTrace(isBack: true)]), "00000002", "0100", "0001")
    }

    @Test func diskReports() throws {
        expect(DiskReport(isSuspect: true, latency: .nanoseconds(258)).encoded, "96", "010000", "0000000000000102")
        expect(DiskReport(isSlow: true).encoded, "96", "000100", "ffffffffffffffff")
        expect(DiskReport(isStalled: true, latency: .zero).encoded, "96", "000001", "0000000000000000")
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
        for (request, bytes) in requests { expect(RepairCoding.encode(request, of: RaftGroupID(4096)), "97", "0000000000001000", bytes) }
        let responses: [(RepairResponse, String)] = [
            (.records(ByteBuffer(string: "ab"), end: 258), "00" + "0000000000000102" + "00000002" + "6162"),
            (.manifest(ByteBuffer(string: "ab")), "01" + "00000002" + "6162"), (.noHealthyCopy, "02"), (.unavailable, "03"),
        ]
        for (response, bytes) in responses { expect(RepairCoding.encode(response), "97", bytes) }
    }

    @Test func controllerRequests() throws {
        let proposal = ControllerRequest.propose(version: 258, commands: [ByteBuffer(string: "ab")])
        expect(proposal.encoded, "01", "0000000000000102", "00000001", "00000002", "6162")
        expect(ControllerRequest.confirm.encoded, "02")
        let outcomes: [(ControllerResponse, String)] = [
            (.stands, "01"), (.notController, "02"), (.diskFull, "03"), (.overloaded, "04"), (.unreadable, "05"),
        ]
        for (outcome, byte) in outcomes { expect(outcome.encoded(version: 258), byte, "0000000000000102") }
    }
}
