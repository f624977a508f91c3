import Environment
import KafkaMessages
import KafkaProtocol
import Mirror
import NIOCore
import Testing

@testable import Simulator

/// The test plays the brokers.
@Suite final class SourceClientTests {
    private let runtime = ApplicationRuntime()
    private let calls = SimulatedConnector.Calls()
    private var dialed: [String] = []
    private var hangUp: (@Sendable (SourceFailure) -> Void)?
    private var requests: [(frame: ByteBuffer, respond: @Sendable (ByteBuffer) -> Void)] = []
    private var outcomes: [String] = []
    private let options = SourceOptions(
        bootstrap: ["a", "b"].map { SourceAddress(host: $0, port: 1) }, security: SourceSecurity(), clientID: "test", clusterID: "right")
    private lazy var connector = SimulatedConnector(calls: calls, dialer: nil)
    private lazy var channel = SourceChannel(to: options.bootstrap[0], options: options, connector: connector, runtime: runtime)

    private func pass(_ time: Duration = .zero) {
        runtime.now = runtime.now + time
        runtime.fireTimers()
        for (_, call) in calls.take() {
            switch call {
            case .connect(let address, _, let closed): (dialed, hangUp) = (dialed + [address.host], closed)
            case .send(let frame, let response): requests.append((frame, response))
            case .close: requests = []
            }
        }
    }

    /// - Returns: the version of the request.
    @discardableResult
    private func respond(_ response: some ResponseMessage, change: (inout ByteBuffer) -> Void = { _ in }) throws -> Int16 {
        pass()
        try #require(!requests.isEmpty)
        let (frame, respond) = requests.removeFirst()
        let version = try #require(frame.getInteger(at: frame.readerIndex + 6, as: Int16.self))
        let id = try #require(frame.getInteger(at: frame.readerIndex + 8, as: Int32.self))
        var writer = WireWriter()
        var bytes = try response.frame(correlationId: id, version: version, with: &writer).joined() ?? ByteBuffer()
        bytes.moveReaderIndex(forwardBy: 4)
        change(&bytes)
        respond(bytes)
        pass()
        return version
    }

    private func negotiate() throws {
        try respond(ApiVersionsResponse.with { $0.apiKeys = [.with { ($0.apiKey, $0.maxVersion) = (ApiKey.metadata.rawValue, 11) }] })
    }

    private func record(_ result: Result<MetadataResponse, SourceFailure>) {
        switch result {
        case .success: outcomes.append("ok")
        case .failure(let failure): outcomes.append("\(failure.kind)\(failure.wasSent ? ", sent" : "")")
        }
    }

    @Test func requestsArePipelinedInTheHighestCommonVersionAndCompleteInOrder() throws {
        for versions: ClosedRange<Int16> in [0...13, 12...13, 0...8] { channel.send(MetadataRequest(), versions: versions, done: record) }
        try negotiate()
        #expect(requests.count == 2 && outcomes.isEmpty)
        #expect(try [respond(MetadataResponse()), respond(MetadataResponse())] == [11, 8])
        #expect(outcomes == ["ok", "unsupported", "ok"])
    }

    @Test func aTimeoutFailsAllOpenRequestsAndTheNextWaitsForTheBackOff() throws {
        for seconds in [1, 9] { channel.send(MetadataRequest(), timeout: .seconds(seconds), done: record) }
        try negotiate()
        pass(.seconds(1))
        // The back-off does not use up this timeout.
        channel.send(MetadataRequest(), timeout: .milliseconds(10), done: record)
        pass(.milliseconds(49))
        #expect(dialed == ["a"])
        pass(.milliseconds(1))
        hangUp?(SourceFailure(.denied, "wrong password"))
        pass()
        #expect(outcomes == ["timedOut, sent", "timedOut, sent", "denied"])
    }

    @Test(arguments: [true, false]) func aMalformedResponseClosesTheConnection(isTruncated: Bool) throws {
        channel.send(MetadataRequest(), done: record)
        try negotiate()
        try respond(MetadataResponse()) { bytes in
            if isTruncated { bytes.moveWriterIndex(to: bytes.readerIndex + 6) } else { bytes.setInteger(Int32(99), at: bytes.readerIndex) }
        }
        #expect(outcomes == ["invalidResponse, sent"] && channel.disconnects == 1)
    }

    @Test func bootstrapSkipsAnAddressOfAnotherCluster() throws {
        let client = SourceClient(options, connector: connector, runtime: runtime)
        client.metadata(topics: nil, done: record)
        for (cluster, broker) in [("wrong", Int32(1)), ("right", 2)] {
            try negotiate()
            try respond(MetadataResponse.with { ($0.clusterId, $0.brokers) = (cluster, [.with { $0.nodeId = broker }]) })
        }
        #expect(dialed == ["a", "b"] && outcomes == ["ok"])
        #expect(client.brokerIDs == [2] && client.channel(to: 1) == nil)
    }

    @Test func securitySettingsAreNeverPrinted() {
        var options = options
        options.security = SourceSecurity(["sasl.password": "hunter2"])
        var text = "\(options)"
        dump(options, to: &text)
        #expect(text.contains("sasl.password") && !text.contains("hunter2"))
    }
}
