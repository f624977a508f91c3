import AdminProtocol
import AllFeatures
import Authorization
import Environment
import Gateway
import KafkaMessages
import KafkaProtocol
import NIOCore
import Node
import NodeFixtures
import PeerCalls
import Testing

@Suite struct AdministrationTests {
    enum Form: CaseIterable { case current, released }

    private struct Increment: AdminOperation {
        typealias Reply = Increment
        static let name = "Increment"
        static let versions: ClosedRange<Int16> = 0...0
        static let firstFlexibleVersion = Int16.max
        var number: Int32 = 0

        init() {}
        init(from reader: inout WireReader, version: Int16) throws(ProtocolError) { number = try reader.int32() }
        func write(to writer: inout WireWriter, version: Int16) { writer.int32(number) }
    }

    private struct IncrementHandler: AdminHandler, Unaudited {
        static let access = OperationAccess.onCluster(.alter)

        func handle(_ operation: Increment, _ request: Request, respond: @escaping (Increment) -> Void) {
            respond(.with { $0.number = operation.number + 1 })
        }
    }

    private struct IncrementFeature: NodeFeature {
        static let adminRoutes = [AdminRoute { _ in IncrementHandler() }]

        init(_ localNode: LocalNode) {}
    }

    private let fixture: NodeFixture
    private let flush = FlushArchive.with { $0.id = 7 }
    private let registration = CallRegistry.with {
        $0.method = "POST"
        $0.target = "/subjects/s/versions"
        $0.body = ByteBuffer(string: #"{"schema":"\"int\""}"#)
    }

    init() throws { fixture = try NodeFixture() }

    private func perform<Operation: AdminOperation>(_ operation: Operation, _ form: Form) throws -> Operation.Reply {
        guard form == .released else {
            let response: MartletAdminResponse = try fixture.ask(MartletAdminRequest(operation), version: 0, on: fixture.connect())
            return try response.result(of: Operation.self).get()
        }
        let released = try #require(Operation.releasedForm)
        return try released.result(in: fixture.ask(released.request(operation), version: 2, on: fixture.connect())).get()
    }

    private func linkStatus(_ form: Form) throws -> ErrorCode {
        let status = ManageLinks.with { $0.mirrorOperation = MirrorOperation.status(link: "", withPartitions: false).encodedValue() }
        return try MirrorReply.decodeValue(perform(status, form).mirrorReply).code
    }

    @Test func aFeatureRegistersAnOperation() throws {
        #expect(throws: AdminRefusal.unsupported) { try perform(Increment(), .current) }
        fixture.featuresAfterRestart = allFeatures + [IncrementFeature.self]
        try fixture.restart()
        #expect(try perform(Increment(), .current).number == 1)
    }

    @Test(arguments: Form.allCases) func anOperationIsServedOnlyWithItsFeature(form: Form) throws {
        #expect(try perform(flush, form).topics.isEmpty)
        #expect(throws: AdminRefusal.unsupported) { try perform(registration, form) }
        fixture.featuresAfterRestart = []
        try fixture.restart()
        #expect(throws: AdminRefusal.unsupported) { try perform(flush, form) }
        #expect(throws: AdminRefusal.unsupported) { try linkStatus(form) }
        #expect(try perform(DescribeNode(), form).nodeId == 1)
    }

    @Test(arguments: Form.allCases) func aUserWithoutACLsIsDeniedEveryOperation(form: Form) throws {
        fixture.reconfigure = {
            $0.authorization = Authorizer.Settings()
            $0.servesRegistry = true
        }
        try fixture.restart()
        #expect(throws: AdminRefusal(.clusterAuthorizationFailed, nil)) { try perform(flush, form) }
        #expect(fixture.cores[0].gateway.shared.refusals.all.map(\.refusal.operation) == [.alter])
        #expect(try linkStatus(form) == .clusterAuthorizationFailed)
        #expect(try perform(registration, form).status == 403)
        let status = try perform(DescribeNode(), form)
        #expect(status.nodeId == -1 && status.refusals.isEmpty && !status.clusterId.isEmpty)
    }

    @Test func aReleasedRequestCombinesTheStatusAFlushAndTheBrokers() throws {
        let request = DescribeClusterRequest.with {
            $0.includeNode = true
            $0.archiveFlushId = 7
        }
        let response: DescribeClusterResponse = try fixture.ask(request, version: 2, on: fixture.connect())
        #expect(response.nodeId == 1 && response.archiveFlushWaiting >= 0 && response.brokers.count == 1)
    }

    @Test(arguments: [("martlet", true), ("martlet-mirror", true), ("librdkafka", false), ("apache-kafka-java", false)])
    func onlyMartletsClientsSeeThePrivateKey(software: String, isListed: Bool) throws {
        let request = ApiVersionsRequest.with {
            $0.clientSoftwareName = software
            $0.clientSoftwareVersion = "1"
        }
        let response: ApiVersionsResponse = try fixture.ask(request, version: 3, on: fixture.connect())
        let unknown = response.apiKeys.map(\.apiKey).filter { ApiKey(rawValue: $0) == nil }
        #expect(unknown == (isListed ? [19_796] : []))
    }

    @Test func aTruncatedOperationClosesItsConnection() throws {
        var request = try MartletAdminRequest(flush)
        request.body.moveWriterIndex(to: request.body.readerIndex + 3)
        let client = fixture.connect()
        try fixture.send(request, version: 0, on: client)
        #expect(!client.connection.isOpen)
    }
}
