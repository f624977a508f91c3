import ClusterTools
import Foundation
import KafkaClient
import KafkaProtocol
import NIOCore
import NodeServer
import Synchronization

/// It commits a record only after printing it, and only for a group that the user has named.
struct ConsoleConsumerScript: KafkaScript {
    static let name = "kafka-console-consumer"
    static let options = """
        bootstrap-server= topic= include|whitelist= partition= offset= group= from-beginning max-messages= timeout-ms= isolation-level=
        command-config|consumer.config= command-property|consumer-property= formatter-property|property= formatter-config=
        key-deserializer= value-deserializer=
        """
    private static let isInterrupted = Atomic(false)
    /// How often `--include` looks for new topics.
    private static let topicsAgeMax: Duration = .seconds(5)

    private let arguments: ScriptArguments
    private let formatter: ScriptLineFormatter
    private let group: String
    private let commits: Bool
    private let createsTopic: Bool
    private let limit: Int
    private let idleMax: Duration?
    private var settings = ConsumerOptions()
    private var printed = 0
    /// Nil unless the script commits what it prints to a pipe.
    private var pipe: OutputPipe?

    static func run(_ arguments: ScriptArguments) async throws {
        let connection = try ScriptConnection(arguments)
        try connection.reject("group.instance.id", "interceptor.classes")
        var script = try Self(arguments, properties: connection.properties)
        defer { Console.note("Processed a total of \(script.printed) messages") }
        try await connection.withClient { client in
            // Neither a closed pipe nor a signal may end the process before it has left the group.
            signal(SIGPIPE, SIG_IGN)
            let signals = Task {
                await Signals.termination()
                if !Task.isCancelled { isInterrupted.store(true, ordering: .relaxed) }
            }
            defer { signals.cancel() }
            try await script.consume(client)
        }
    }

    private init(_ arguments: ScriptArguments, properties: [String: String]) throws {
        self.arguments = arguments
        _ = try arguments.choice(["topic", "include"])
        _ = try arguments.choice(["offset", "from-beginning"], default: "")
        try arguments.allow(["partition"], onlyWith: "topic")
        try arguments.allow(["offset"], onlyWith: "partition")
        var format = try arguments.properties("formatter-property", file: "formatter-config")
        for part in ["key", "value"] {
            if let name = try arguments.value("\(part)-deserializer") { format["\(part).deserializer"] = name }
        }
        formatter = try ScriptLineFormatter(properties: format)
        let named = Set([try arguments.value("group"), properties["group.id"]].compactMap { $0 })
        guard named.count <= (arguments.has("partition") ? 0 : 1) else {
            throw ScriptError.usage("Specify at most one group, and none together with --partition")
        }
        group = named.first ?? "console-consumer-\(UInt32.random(in: 0 ... .max))"
        commits = !named.isEmpty && properties["enable.auto.commit"] != "false"
        createsTopic = properties["allow.auto.create.topics"] != "false"
        limit = try arguments.number("max-messages", atLeast: -1).flatMap { $0 < 0 ? nil : $0 } ?? .max
        idleMax = try arguments.number("timeout-ms", atLeast: Int32(-1)).flatMap { $0 < 0 ? nil : .milliseconds($0) }

        let isolation = try arguments.value("isolation-level") ?? properties["isolation.level"] ?? "read_uncommitted"
        guard ["read_committed", "read_uncommitted"].contains(isolation) else {
            throw ScriptError.usage("The isolation level \(isolation) is not read_committed or read_uncommitted")
        }
        settings.readsCommitted = isolation == "read_committed"
        settings.metadataAgeMax = Self.topicsAgeMax
        let offset = try arguments.value("offset").flatMap { Int64($0) == nil ? $0.lowercased() : nil }
        switch arguments.has("from-beginning") ? "earliest" : offset ?? properties["auto.offset.reset"] ?? "latest" {
        case "earliest": settings.start = .earliest
        case "latest": settings.start = .latest
        case "none": settings.start = nil
        case let other: throw ScriptError.usage("The offset \(other) is not supported: use earliest or latest")
        }
    }

    private func topics(_ client: KafkaClient) async throws -> [String] {
        guard let pattern = try arguments.value("include") else { return [try arguments.required("topic")] }
        let cluster = try await ScriptConnection.metadata(client, topics: nil)
        return try ScriptTopicPattern(pattern).topics(in: cluster).filter { !$0.isInternal }.map(\.name)
    }

    private func open(_ topics: [String], _ client: KafkaClient) async throws -> KafkaConsumer? {
        guard !topics.isEmpty else { return nil }
        for topic in try await ScriptConnection.metadata(client, topics: topics, creating: createsTopic).topics {
            guard topic.error.isNone || topic.error.retriable else {
                throw KafkaClientError.refused(topic.error, about: "topic \(topic.name)", detail: nil)
            }
        }
        guard let index = try arguments.number("partition", atLeast: Int32(0)) else {
            return try KafkaConsumer(client, group: group, topics: topics, options: settings)
        }
        let place = TopicPartition(topics[0], index)
        let consumer = try KafkaConsumer(client, partitions: [place], options: settings)
        if let offset = try arguments.value("offset").flatMap({ Int64($0) }) { try await consumer.seek(place, to: offset) }
        return consumer
    }

    private mutating func consume(_ client: KafkaClient) async throws {
        pipe = commits ? OutputPipe() : nil
        defer { pipe = nil }
        var topics = try await topics(client)
        var consumer = try await open(topics, client)
        var lastRecord = ContinuousClock.now
        var lastListing = ContinuousClock.now
        var positions: [TopicPartition: Int64] = [:]
        var committed: [TopicPartition: Int64] = [:]
        do {
            while printed < limit, !Self.isInterrupted.load(ordering: .relaxed) {
                let before = printed
                if let consumer {
                    guard let reached = try await printNext(consumer, resumingAt: commits ? [:] : positions) else { break }
                    positions.merge(reached) { $1 }
                    if commits, reached != committed, try await commit(reached, consumer) { committed = reached }
                } else {
                    try await Task.sleep(for: .milliseconds(200))
                }
                if printed > before {
                    lastRecord = .now
                } else if let idleMax, lastRecord + idleMax < .now {
                    Console.note("ERROR TimeoutException: no message arrived within --timeout-ms")
                    break
                }
                guard lastListing + Self.topicsAgeMax < .now else { continue }
                lastListing = .now
                let current = try await self.topics(client)
                guard current != topics else { continue }
                topics = current
                positions = positions.filter { current.contains($0.key.topic) }
                await consumer?.close()
                consumer = try await open(topics, client)
            }
        } catch {
            await consumer?.close()
            throw error
        }
        await consumer?.close()
    }

    /// - Parameter earlier: where the last calls ended. A rebalance discards the positions of a consumer that does not commit.
    /// - Returns: the offsets after the printed records; nil if standard output is closed, or a signal has ended the wait for it.
    private mutating func printNext(
        _ consumer: KafkaConsumer, resumingAt earlier: [TopicPartition: Int64]
    ) async throws -> [TopicPartition: Int64]? {
        let assignment = await consumer.assignment
        var records = try await consumer.poll(wait: .milliseconds(200))
        let current = await consumer.assignment
        for (place, offset) in earlier where current != assignment && current.contains(place) {
            try await consumer.seek(place, to: offset)
            records.removeAll { $0.partition == place }
        }
        let wanted = records.prefix(limit - printed)
        var rest = records[...]
        do {
            if let pipe {
                try pipe.requireOpen()
                var wantsMore = true
                for record in wanted where wantsMore {
                    var output: [UInt8] = []
                    formatter.append(record, to: &output)
                    let isTaken = try await pipe.handOver(ByteBuffer(bytes: output)) { [self] in
                        if Self.isInterrupted.load(ordering: .relaxed) { throw CancellationError() }
                        if wantsMore { wantsMore = try await commit(consumer.positions(before: rest), consumer) }
                        if try await !consumer.keepAlive() { wantsMore = false }
                        return wantsMore
                    }
                    guard isTaken else { break }
                    rest.removeFirst()
                    printed += 1
                }
            } else {
                var output: [UInt8] = []
                for record in wanted { formatter.append(record, to: &output) }
                if let failure = Console.failure(writing: Data(output)) { throw failure }
                rest.removeFirst(wanted.count)
                printed += wanted.count
            }
        } catch {
            let cause = (error as? Console.Failure)?.cause ?? error
            if pipe != nil { _ = try await commit(consumer.positions(before: rest), consumer) }
            guard error is CancellationError || ErrorText.systemCode(of: cause) == EPIPE else { throw cause }
            return nil
        }
        return await consumer.positions(before: rest)
    }

    /// - Returns: false if the group has rebalanced. The member rejoins on its next poll.
    private func commit(_ offsets: [TopicPartition: Int64], _ consumer: KafkaConsumer) async throws -> Bool {
        do {
            if !offsets.isEmpty { try await consumer.commit(offsets) }
            return true
        } catch {
            guard error.isRebalance else { throw error }
            Console.note("WARN group \(group) rebalanced before the last records were committed, so they will be delivered again")
            return false
        }
    }
}
