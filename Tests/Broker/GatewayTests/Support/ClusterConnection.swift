import Environment
import Gateway
import KafkaProtocol
import NIOCore
import Node
import NodeFixtures
import Testing

/// A client's connection to one node of a ``ClusterFixture``, with pipelined requests.
final class ClusterConnection {
    /// A request whose response has not been read yet.
    struct Pending<Response: ResponseMessage> { var version: Int16 }

    let output = ScriptedOutput(highWatermark: 1 << 20)
    let connection: Connection
    private let cluster: ClusterFixture
    private let environment: NodeFixtureEnvironment

    /// - Parameter queued: how long the connection has waited to be accepted.
    init(
        to node: Int32, of cluster: ClusterFixture, as principal: Principal = .anonymous, from remote: String = "198.51.100.7:4242",
        queued: Duration = .zero
    ) throws {
        output.timeSinceLastSend = queued
        let member = try #require(cluster.members[node])
        (self.cluster, environment) = (cluster, member.environment)
        connection = member.cores[0].gateway.connections.open(
            remote: remote, listener: ListenerName("PLAINTEXT"), principal: principal, output: output, at: member.environment.clock.now)
        output.connection = connection
    }

    /// Whether a response has arrived.
    var hasResponse: Bool { output.sent.readableBytes > 0 }

    /// Passes a request to the node, which does not run yet.
    @discardableResult
    func submit<Message: RequestMessage>(_ request: Message, version: Int16) throws -> Pending<Message.Response> {
        var writer = WireWriter()
        let bytes = try request.frame(correlationId: 7, clientId: "tester", version: version, with: &writer).joined()
        connection.received(try #require(bytes), at: environment.clock.now)
        return Pending(version: version)
    }

    /// Runs the cluster until the next response arrives.
    func receive<Response>(_ pending: Pending<Response>) throws -> Response {
        try cluster.run(until: "the response arrives") { hasResponse }
        var frame = try #require(output.takeFrame())
        #expect(frame.getInteger(at: frame.readerIndex, as: Int32.self) == 7)
        frame.moveReaderIndex(forwardBy: Response.apiKey.responseHeaderVersion(pending.version) >= 1 ? 5 : 4)
        return try Response.decode(frame.slice(), version: pending.version)
    }

    func send<Message: RequestMessage>(_ request: Message, version: Int16) throws -> Message.Response {
        try receive(try submit(request, version: version))
    }
}
