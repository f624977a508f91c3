import Foundation
import KafkaClient

/// Lines of text as records: each command shows one use of the library.
@main
struct Lines {
    static let usage = """
        usage: lines HOST:PORT COMMAND
          create TOPIC                     a topic of six partitions
          produce TOPIC                    writes the lines of standard input
          import TOPIC ID                  writes all of them or, if one is empty, none
          read TOPIC                       prints what is committed, up to the end
          consume TOPIC GROUP              prints its share as a member of a group, until SIGTERM
          quote SOURCE SINK GROUP ID       copies each line exactly once, with > before it, until SIGTERM
        TLS with LINES_CA, a PEM file; a login with LINES_USER and LINES_PASSWORD
        """

    struct Failure: Error, CustomStringConvertible {
        var description: String
    }

    let client: KafkaClient

    static func main() async {
        let words = CommandLine.arguments
        let work = Task {
            guard words.count > 3 else { throw Failure(description: usage) }
            let client = try KafkaClient(bootstrap: words[1], options: options(ProcessInfo.processInfo.environment))
            try await Lines(client: client).run(words[2], Array(words[3...]))
            await client.close()
        }
        signal(SIGTERM, SIG_IGN)
        let termination = DispatchSource.makeSignalSource(signal: SIGTERM, queue: .global())
        // Members leave their group first. The others may be waiting for a line, which no cancellation ends.
        let isMember = words.count > 2 && ["consume", "quote"].contains(words[2])
        termination.setEventHandler { @Sendable in if isMember { work.cancel() } else { _exit(1) } }
        termination.resume()
        defer { termination.cancel() }
        if case .failure(let error) = await work.result {
            say("\(error)", to: .standardError)
            exit(1)
        }
    }

    static func options(_ variables: [String: String]) throws -> ClientOptions {
        var options = ClientOptions()
        if let file = variables["LINES_CA"] { options.tls = try TLSDialler(authorities: file) }
        if let user = variables["LINES_USER"] { options.login = ClientLogin(user: user, password: variables["LINES_PASSWORD"] ?? "") }
        return options
    }

    func run(_ command: String, _ words: [String]) async throws {
        switch (command, words.count) {
        case ("create", 1): _ = try await client.ensureTopic(NewTopic(name: words[0], partitions: 6))
        case ("produce", 1): try await produce(to: words[0])
        case ("import", 2): try await importAll(to: words[0], id: words[1])
        case ("read", 1): try await read(words[0])
        case ("consume", 2): try await consume(words[0], group: words[1])
        case ("quote", 4): try await quote(words[0], to: words[1], group: words[2], id: words[3])
        default: throw Failure(description: Self.usage)
        }
    }

    func produce(to topic: String) async throws {
        let producer = KafkaProducer(client, options: ProducerOptions(compression: .zstd))
        while let line = readLine() { try await write(line, to: topic, with: producer) }
        await producer.close()
    }

    func importAll(to topic: String, id: String) async throws {
        let producer = KafkaProducer(client, options: ProducerOptions(transactionalID: id))
        try await producer.transaction {
            while let line = readLine() {
                if line.isEmpty { throw Failure(description: "an empty line: nothing is imported") }
                try await write(line, to: topic, with: producer)
            }
        }
        await producer.close()
    }

    func write(_ line: String, to topic: String, with producer: KafkaProducer) async throws {
        let record = ProducerRecord(topic: topic, key: line, text: line, headers: [RecordHeader("from", "lines")])
        let place = try await producer.send(record)
        say("wrote \(place.partition) \(place.offset) \(line)")
    }

    func read(_ topic: String) async throws {
        let partitions = try await client.topic(topic).partitions.map { TopicPartition(topic, $0.index) }
        let ends = try await client.offsets(of: .latest, in: partitions, committedOnly: true)
        let consumer = try KafkaConsumer(client, partitions: partitions)
        repeat {
            show(try await consumer.poll(wait: .milliseconds(100)))
        } while await consumer.positions.contains(where: { $0.value < ends[$0.key, default: 0] })
        await consumer.close()
    }

    func consume(_ topic: String, group: String) async throws {
        let consumer = try KafkaConsumer(client, group: group, topics: [topic])
        try await work(with: consumer) { records in
            show(records)
            try await consumer.commit()
        }
    }

    func quote(_ source: String, to sink: String, group: String, id: String) async throws {
        let producer = KafkaProducer(client, options: ProducerOptions(transactionalID: id))
        try await producer.initTransactions()
        var options = ConsumerOptions()
        // The longest that the group waits for a member that was killed.
        options.sessionTimeout = .seconds(6)
        let consumer = try KafkaConsumer(client, group: group, topics: [source], options: options)
        try await work(with: consumer) { records in
            let quoted = records.map { ProducerRecord(topic: sink, key: $0.key, value: ByteBuffer(string: ">" + ($0.text ?? ""))) }
            try await producer.transaction(consuming: consumer) { try await producer.send(quoted) }
            say("quoted \(records.count)")
        }
        await producer.close()
    }

    /// Polls until the task is cancelled, and then leaves the group.
    func work(with consumer: KafkaConsumer, _ deal: ([ConsumerRecord]) async throws -> Void) async throws {
        var known: [TopicPartition] = []
        while true {
            do {
                let records = try await consumer.poll()
                let assignment = await consumer.assignment
                if assignment != known { say("owns " + assignment.map { "\($0.partition)" }.joined(separator: " ")) }
                known = assignment
                if !records.isEmpty { try await deal(records) }
            } catch let error as KafkaClientError where error.isRebalance {
                say("again \(error)")
            } catch {
                await consumer.close()
                if Task.isCancelled { return }
                throw error
            }
        }
    }

    func show(_ records: [ConsumerRecord]) {
        for record in records { say("read \(record.partition) \(record.offset) \(record.text ?? "")") }
    }
}

/// Unbuffered, so that a pipe has each line at once.
func say(_ line: String, to file: FileHandle = .standardOutput) { file.write(Data((line + "\n").utf8)) }
