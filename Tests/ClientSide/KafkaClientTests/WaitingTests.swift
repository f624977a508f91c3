import KafkaClient
import KafkaMessages
import KafkaProtocol
import Synchronization
import TestTraits
import Testing

/// When calls wait on, and when they give up.
@Suite(.realTime, .timeLimit(.minutes(1))) struct WaitingTests {
    /// A node that leads the one partition of topic `t`, and coordinates every group.
    ///
    /// - Parameter script: is asked first; nil leaves the answer to the node.
    private func withNode(
        _ script: @escaping @Sendable (RequestHeader) throws -> ScriptedServer.Reply?,
        _ body: (KafkaClient, _ requests: AsyncStream<ApiKey>) async throws -> Void
    ) async throws {
        let ownPort = Mutex<Int32>(0)
        let (requests, heard) = AsyncStream.makeStream(of: ApiKey.self)
        let server = try await ScriptedServer.start { header, _ in
            if let api = header.apiKey { heard.yield(api) }
            if let reply = try script(header) { return reply }
            let port = ownPort.withLock { $0 }
            let response: any ResponseMessage
            switch header.apiKey {
            case .apiVersions:
                response = ScriptedServer.apiVersions([.metadata: 1...9, .findCoordinator: 0...3, .joinGroup: 0...5])
            case .findCoordinator: response = FindCoordinatorResponse.with { ($0.nodeId, $0.host, $0.port) = (1, "127.0.0.1", port) }
            default:
                response = MetadataResponse.with {
                    $0.brokers = [.with { ($0.nodeId, $0.host, $0.port) = (1, "127.0.0.1", port) }]
                    $0.topics = [.with { ($0.name, $0.partitions) = ("t", [.with { $0.leaderId = 1 }]) }]
                }
            }
            return .frames([try ScriptedServer.frame(response, to: header)])
        }
        ownPort.withLock { $0 = Int32(server.port) }
        let client = try KafkaClient(bootstrap: "127.0.0.1:\(server.port)")
        try await body(client, requests)
        await client.close()
        try await server.stop()
    }

    @Test func aCancelledPollDoesNotWaitForTheRebalance() async throws {
        try await withNode { header in
            header.apiKey == .joinGroup ? .nothing : nil
        } _: { client, requests in
            let consumer = try KafkaConsumer(client, group: "g", topics: ["t"])
            let poll = Task { try await consumer.poll() }
            _ = await requests.contains(.joinGroup)
            poll.cancel()
            await #expect(throws: KafkaClientError.invalid("cancelled")) { try await poll.value }
            await consumer.close()
        }
    }

    @Test func aClosedClientDoesNotReconnect() async throws {
        try await withNode { header in
            header.apiKey == .metadata ? .nothing : nil
        } _: { client, requests in
            let consumer = try KafkaConsumer(client, partitions: [TopicPartition("t", 0)])
            let poll = Task { try await consumer.poll() }
            _ = await requests.contains(.metadata)
            await consumer.close()
            await #expect(throws: KafkaClientError.invalid("the consumer is closed")) { try await poll.value }

            let producer = KafkaProducer(client)
            let send = Task { try await producer.send(ProducerRecord(topic: "t", text: "value")) }
            _ = await requests.contains(.metadata)
            await producer.close()
            await #expect(throws: KafkaClientError.invalid("the producer is closed")) { try await send.value }
        }
    }

    @Test func rebalancesDoNotUseUpTheTimeForRetries() async throws {
        let codes = Mutex<[ErrorCode]>(Array(repeating: .rebalanceInProgress, count: 6) + [.notCoordinator, .groupAuthorizationFailed])
        try await withNode { header in
            guard header.apiKey == .joinGroup else { return nil }
            let code = codes.withLock { $0.removeFirst() }
            return .frames([try ScriptedServer.frame(JoinGroupResponse.with { ($0.errorCode, $0.protocolName) = (code, "") }, to: header)])
        } _: { client, _ in
            var options = ConsumerOptions()
            options.retryTimeout = client.options.retryBackoff * 5
            let consumer = try KafkaConsumer(client, group: "g", topics: ["t"], options: options)
            let error = await #expect(throws: KafkaClientError.self) { try await consumer.poll() }
            #expect(error?.code == .groupAuthorizationFailed)
            await consumer.close()
        }
    }

    @Test func aTopicIsEnsuredThoughAConnectionHasEnded() async throws {
        let first = Mutex<ScriptedServer.Reply?>(.close)
        try await withNode { header in
            header.apiKey == .metadata ? first.withLock { $0.take() } : nil
        } _: { client, _ in
            let topic = try await client.ensureTopic(NewTopic(name: "t", partitions: 1))
            #expect(topic.partitions.count == 1)
        }
    }
}
