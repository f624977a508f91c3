import ArgumentParser
package import Browsing
import ClusterTools
import Environment
import KafkaClient
import KafkaRecords
import NIOCore
import Platform

struct Produce: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        abstract: "Produce records from the given values, from files, or from the lines of standard input.",
        discussion: """
            Every record is acknowledged before the command exits, unless you give --acks 0. With --acks all, the producer is \
            idempotent: a retry does not write a record twice. The key selects the partition as in Kafka's own clients. Lines \
            without a key that are read together go to one partition, which is chosen at random, and the next lines go to the next \
            partition that has a leader.

            Plain text that goes to a topic with a schema is sent, with a warning on standard error.

            Separators may contain the escapes \\t, \\n, \\r, \\0, \\\\ and \\xNN.

            EXAMPLES
              martlet produce orders --value hello
              echo 'k1:v1' | martlet produce orders --key-separator :
              martlet produce orders --key k1 --value v1 --header source=shell --output json
              martlet produce orders --partition 2 --compression zstd < lines.txt
              martlet produce images --key logo --file logo.png
              martlet produce customers --key c42 --tombstone
              martlet produce orders --value-subject orders-value < orders.jsonl
              martlet consume orders --output json | martlet produce orders-copy --input json
            """)

    enum Input: String, ExpressibleByArgument, CaseIterable {
        case lines, json
    }

    @OptionGroup var cluster: ClusterOptions

    @Argument(help: "The topic. With --input json, the default is the topic of each record.") var topic: String?

    @Option(name: .customLong("value"), help: "A record's value; may be repeated. Default: each line of standard input.")
    var values: [String] = []

    @Option(
        name: .customLong("file"),
        help: ArgumentHelp("A file whose bytes are the value of one record, or - for standard input; may be repeated.", valueName: "file"))
    var files: [String] = []

    @Flag(help: "Send a record without a value for --key, or else for each line, which is taken as a key.") var tombstone = false

    @Option(help: "lines, or json for what `martlet consume --output json`, `kcat -J` or rpk prints, with its partitions and timestamps.")
    var input: Input = .lines

    @Option(name: .shortAndLong, help: "The key of every record.") var key: String?

    @Option(
        name: [.customShort("K", allowingJoined: true), .long],
        help: ArgumentHelp(
            "The separator between key and value. A line is split at its first occurrence, and a line without it has no key.",
            valueName: "separator"))
    var keySeparator: String?

    @Flag(name: [.customShort("Z"), .long], help: "Send empty keys and values as null. A null value is a tombstone.")
    var emptyAsNull = false

    @Option(name: [.customShort("D", allowingJoined: true), .long], help: "What ends a record in the input. Default: LF or CRLF.")
    var delimiter: String?

    @Option(help: "The input's encoding. auto follows a byte-order mark, and UTF-16 is sent as UTF-8. binary keeps every byte of a line.")
    var encoding: LineSplitter.Encoding = .auto

    @Option(
        name: [.customShort("H"), .customLong("header")],
        help: ArgumentHelp("A header for every record; may be repeated.", valueName: "name=value"))
    var headers: [String] = []

    @Option(name: [.customShort("p", allowingJoined: true), .long], help: "Write to this partition, regardless of the key.")
    var partition: Int32?

    @Flag(help: "With --input json, ignore each record's partition, so that its key selects one.") var repartition = false

    @Option(
        parsing: .unconditional,
        help: ArgumentHelp("The timestamp of every record: now, or a time as for `martlet consume --from`.", valueName: "time"))
    var timestamp: String?

    @Option(name: [.customShort("z"), .long], help: "none, gzip, snappy, lz4 or zstd.") var compression: Codec = .none

    @Option(help: "all, 1 or 0.") var acks: Acks = .all

    @Option(help: "table: only a count at the end; json: each record's partition and offset.") var output: OutputFormat = .table

    @OptionGroup var schemas: EncodingOptions

    /// The spelling of kcat and kafka-console-producer.
    @Option(name: [.customShort("t"), .customLong("topic")], help: .private) var namedTopic: String?

    private var target: String? { topic ?? namedTopic }

    func validate() throws {
        if target == nil, input != .json { throw ValidationError("name the topic") }
        if topic != nil, namedTopic != nil { throw ValidationError("name only one topic") }
        if key != nil, keySeparator != nil { throw ValidationError("--key and --key-separator exclude each other") }
        if keySeparator == "" { throw ValidationError("--key-separator must not be empty") }
        if delimiter == "" { throw ValidationError("--delimiter must not be empty") }
        if tombstone, keySeparator != nil {
            throw ValidationError("--tombstone excludes --key-separator; --empty-as-null makes a tombstone of each line without a value")
        }
        guard [!values.isEmpty, !files.isEmpty, tombstone, input == .json].count(where: { $0 }) <= 1 else {
            throw ValidationError("--value, --file, --tombstone and --input json exclude each other")
        }
        if !files.isEmpty, keySeparator != nil || delimiter != nil {
            throw ValidationError("--file sends a whole file as one record; to send its lines, redirect standard input with <")
        }
        if input == .json, key != nil || keySeparator != nil || emptyAsNull {
            throw ValidationError("--input json excludes --key, --key-separator and --empty-as-null")
        }
        if repartition, input != .json { throw ValidationError("--repartition needs --input json") }
        _ = try common()
    }

    func run() async throws {
        let common = try common()
        // A mistyped file name must not create a topic, or leave half of the files sent.
        for file in files { try InputStreamFile.check(file) }
        if files.contains("-") || files.isEmpty && values.isEmpty && !(tombstone && key != nil) {
            try cluster.choice().target().requirePasswordFromElsewhere()
        }
        try await cluster.withClient(failingOver: true) { client in
            let sender = RecordSender(
                client, codec: compression.codec, acks: acks, printsOffsets: output == .json, outside: schemas.outside)
            sender.encoders = try await schemas.encoders(client, patience: .seconds(cluster.timeout))
            do {
                if let target { try await sender.prepare(target, partition: partition) }
                if input == .json { try await sendJSON(common, sender) } else { try await sendValues(common, sender) }
            } catch {
                for line in sender.summary(includingEmpty: false) { Console.note("\(line) before the error") }
                throw error
            }
            if output == .table { for line in sender.summary(includingEmpty: true) { Console.note(line) } }
        }
    }

    /// What the options set for every record.
    private func common() throws -> ProducerRecord {
        let headers = try headers.map { text in
            // rpk writes name:value.
            guard let separator = text.firstIndex(of: "=") ?? text.firstIndex(of: ":"), separator > text.startIndex else {
                throw ValidationError("--header \(text): expected name=value")
            }
            return RecordHeader(String(text[..<separator]), String(text[separator...].dropFirst()))
        }
        let now = MachineClock().wallTime.milliseconds
        let time = try timestamp.map { text in
            guard let time = text == "now" ? now : StartPoint.time(Int64(text) == nil ? text : "@" + text, after: now) else {
                throw ValidationError("--timestamp \(text): expected now, a time such as 2026-11-22T10:00:00Z or -1h, or milliseconds")
            }
            return time
        }
        return ProducerRecord(
            topic: target ?? "", partition: partition, key: key.map { ByteBuffer(string: $0) }, value: nil, headers: headers,
            timestamp: time)
    }

    private func forEachChunkOfLines(_ body: ([ByteBuffer]) async throws -> Void) async throws {
        var splitter = LineSplitter(encoding: encoding, delimiter: delimiter.map { EscapedBytes.read($0.utf8) })
        while true {
            let bytes = try InputStreamFile.standardInput.read()
            let lines = try splitter.take(bytes)
            if !lines.isEmpty { try await body(lines) }
            if bytes.isEmpty { return }
        }
    }

    private func sendValues(_ common: ProducerRecord, _ sender: RecordSender) async throws {
        func send(_ records: [ProducerRecord]) async throws { try await sender.send(sender.encoded(records), to: common.topic) }
        if tombstone, key != nil { return try await send([common]) }
        let separator = keySeparator.map { EscapedBytes.read($0.utf8) }
        var maker = LineRecords(common, keySeparator: separator, linesAreKeys: tombstone, emptyIsNull: emptyAsNull)
        if !files.isEmpty {
            for file in files { try await send(maker.take([try InputStreamFile.contents(of: file)])) }
        } else if !values.isEmpty {
            try await send(maker.take(values.map { ByteBuffer(string: $0) }))
        } else {
            // A blank line is not JSON, and editors leave one at the end of a file.
            let skipsBlankLines = schemas.valueSubject != nil && !emptyAsNull
            try await forEachChunkOfLines { lines in
                try await send(maker.take(skipsBlankLines ? lines.filter { $0.readableBytes > 0 } : lines))
            }
        }
        if let note = maker.keylessNote { Console.note(note) }
    }

    private func sendJSON(_ common: ProducerRecord, _ sender: RecordSender) async throws {
        var reader = JSONRecords(common, keepsPartitions: !repartition, encodedParts: schemas.encodedParts)
        try await forEachChunkOfLines { lines in
            let topics = Dictionary(grouping: try sender.encoded(reader.take(lines)), by: \.topic).sorted { $0.key < $1.key }
            let advice = partition == nil ? "; add partitions, or let the keys select them with --repartition" : ""
            for (topic, records) in topics {
                try await sender.prepare(topic, partition: records.compactMap(\.partition).max(), advice: advice)
            }
            for (topic, records) in topics { try await sender.send(records, to: topic) }
        }
        for warning in try reader.finish() { Console.note(warning) }
    }
}

extension LineSplitter.Encoding: ExpressibleByArgument {
    package init?(argument: String) { self.init(rawValue: argument.lowercased()) }
}
