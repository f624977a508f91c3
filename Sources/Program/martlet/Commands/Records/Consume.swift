import ArgumentParser
import Browsing
import ClusterTools
import DisplayText
import Environment
import KafkaClient

struct Consume: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        abstract: "Read records and print them.",
        discussion: """
            Without --follow, reading stops at the end offset that each partition had when the command started. Offsets are committed \
            only with --group.

            A time is 2026-11-22T10:00:00Z, a date (the start of that day in UTC), -1h30m (so long ago; ms, s, m, h, d or w), or \
            milliseconds since the epoch.

            --format replaces %t with the topic, %p the partition, %o the offset, %k the key, %v or %s the value, %K and %V their \
            lengths, %h the headers, and %d or %T the timestamp. %k{hex}, %v{base64} and %d{iso} choose another form.

            A record must match all filters, as it is stored or as it is decoded. --max and --last count the matches, and --group also \
            commits the records between them.

            EXAMPLES
              martlet consume orders
              martlet consume orders --last 10 --follow --output text
              martlet consume orders --from 42 --partition 0 --max 10 --output json
              martlet consume orders payments --from -1h --until -30m --format '%t %d{iso} %k %v\\n'
              martlet consume orders --schema-registry http://localhost:8081 --output text
              martlet consume orders --field 'total>=100' --header source=web --last 5
              martlet consume --regex 'orders-.*' --group audit
              martlet consume mail --share-group mailers --follow
            """)

    enum Output: String, ExpressibleByArgument, CaseIterable {
        /// Each value on a line, as it is.
        case value
        /// All fields of a record on a line, for people.
        case text
        /// One JSON object for each record.
        case json
    }

    enum Isolation: String, ExpressibleByArgument, CaseIterable {
        case uncommitted = "read_uncommitted"
        case committed = "read_committed"

        init?(argument: String) {
            let name = argument.lowercased().replacing("-", with: "_")
            self.init(rawValue: name.hasPrefix("read_") ? name : "read_" + name)
        }
    }

    @OptionGroup var cluster: ClusterOptions

    @Argument(help: ArgumentHelp("The topics. TOPIC:0,1 selects partitions of one topic.", valueName: "topic")) var topics: [String] = []

    @Flag(name: .shortAndLong, help: "The topics are regular expressions, each of which must match a whole name.") var regex = false

    @Option(
        name: [.customShort("p", allowingJoined: true), .customLong("partition")],
        help: ArgumentHelp("Only these partitions, separated by commas; may be repeated.", valueName: "partition"))
    var partitions: [String] = []

    @Option(
        parsing: .unconditional,
        help: ArgumentHelp(
            "Where to start: earliest (the default), latest, an offset, -N for N offsets before the end, or a time.", valueName: "position")
    )
    var from: String?

    @Option(parsing: .unconditional, help: ArgumentHelp("Stop before this offset or time.", valueName: "position"))
    var until: String?

    @Option(
        name: [.customShort("o", allowingJoined: true), .customLong("offset")], parsing: .unconditionalSingleValue,
        help: ArgumentHelp("--from and --until as kcat and rpk write them: end, -5, 10:20, s@MS, e@MS, @-1h:end.", valueName: "range"))
    var offsets: [String] = []

    @Option(help: ArgumentHelp("Only the newest records of all partitions together, oldest first.", valueName: "count")) var last: Int?

    @Option(
        name: [.customShort("n", allowingJoined: true), .customLong("max")],
        help: ArgumentHelp("Stop after this many records.", valueName: "count"))
    var max: Int?

    @Flag(help: "Wait for new records at the end, until interrupted or --max is reached.") var follow = false

    @Option(
        name: [.customShort("g"), .long],
        help: "Read as a member of this consumer group, and commit what was printed. --from applies where no offset is committed.")
    var group: String?
    @Option(help: ArgumentHelp("Read as a worker of this share group, until it has no record to deliver.", valueName: "group"))
    var shareGroup: String?
    @Option(help: ArgumentHelp("How --share-group acknowledges what was printed. Default: accept.", valueName: "type"))
    var acknowledge: ShareReader.Outcome?

    @Option(
        name: [.long, .customLong("isolation-level")],
        help: ArgumentHelp(
            "read_committed (the default) leaves out aborted records, and stops before an open transaction. read_uncommitted prints both. "
                + "--share-group follows the group's share.isolation.level instead.",
            valueName: "level"))
    var isolation: Isolation?

    @Option(help: "value (the default), text with all fields, or json.") var output: Output?

    @Option(name: .shortAndLong, help: "A format string for each record.") var format: String?

    @Option(
        name: [.customShort("K", allowingJoined: true), .long],
        help: ArgumentHelp("Print the key and this separator before each value.", valueName: "separator"))
    var keySeparator: String?

    @Option(name: [.customShort("D", allowingJoined: true), .long], help: "What to print after each value. Default: a newline.")
    var delimiter: String?

    @OptionGroup(title: "Filters") var filters: FilterOptions

    @OptionGroup(title: "Decoding") var decoding: DecodingOptions

    // The spellings of kcat, rpk and kafka-console-consumer.
    @Option(name: [.customShort("t"), .customLong("topic")], help: .private) var namedTopics: [String] = []
    @Option(name: [.customShort("c", allowingJoined: true), .customLong("num"), .customLong("max-messages")], help: .private)
    var count: Int?
    @Option(name: .customShort("G"), help: .private) var kcatGroup: String?
    @Flag(name: .customShort("J"), help: .private) var kcatJSON = false
    @Flag(name: .customShort("e"), help: .private) var stopsAtEnd = false
    @Flag(help: .private) var fromBeginning = false
    @Flag(help: .private) var readCommitted = false

    private var groupID: String? { group ?? kcatGroup }

    func validate() throws {
        do { try checkArguments() } catch let invalid as InvalidArgument { throw ValidationError(invalid.description) }
    }

    private func checkArguments() throws {
        if let max = max ?? count, max < 1 { throw ValidationError("--max \(max): expected 1 or more") }
        let window = try window()
        let choice = try choice()
        _ = try layout()
        try checkShareGroup(window, choice)
        if follow, window.until != nil || stopsAtEnd { throw ValidationError("--follow excludes --until and -e") }
        if let last {
            guard (1...LastRecords.countMax).contains(last) else {
                throw ValidationError("--last \(last): expected 1 to \(LastRecords.countMax); --from -\(last.magnitude) has no limit")
            }
            if groupID != nil { throw ValidationError("--last and --group exclude each other") }
        }
        if groupID == nil, offsets.contains("stored") { throw ValidationError("--offset stored needs --group") }
        guard groupID != nil else { return }
        if choice.namesPartitions { throw ValidationError("--group excludes --partition: the group assigns the partitions") }
        if let hint = try filters.selector(decoding, commits: true)?.filter.hint {
            throw ValidationError("--group would commit every record that this filter skips, and it looks mistyped. \(hint)")
        }
        _ = try window.groupStart()
    }

    private func checkShareGroup(_ window: ReadBounds, _ choice: TopicChoice) throws {
        guard shareGroup != nil else {
            if acknowledge != nil { throw ValidationError("--acknowledge needs --share-group") }
            return
        }
        if groupID != nil || last != nil || regex || choice.namesPartitions || window.until != nil {
            throw ValidationError("--share-group excludes --group, --last, --regex, --partition and --until")
        }
        if !filters.isEmpty { throw ValidationError("--share-group excludes filters: it would acknowledge records without printing them") }
        if acknowledge == .release, follow || (max ?? count) == nil {
            throw ValidationError(
                "--acknowledge release needs --max and excludes --follow, because each release counts towards the record's delivery "
                    + "limit. To only look at records, omit --share-group")
        }
        if window.from != nil || isolation != nil || readCommitted {
            throw ValidationError(
                "a share group has its own start and isolation level: set share.auto.offset.reset or share.isolation.level with "
                    + "`martlet groups configure`")
        }
    }

    func run() async throws {
        let window = try window()
        let choice = try choice()
        let layout = try layout()
        let selector = try filters.selector(decoding, commits: groupID != nil)
        let printer = RecordPrinter(layout, max: max ?? count, selector: selector, decoding: RecordDecoding(decoding, for: layout))
        // With kcat and rpk, `-o end` waits for new records.
        let follows = follow || (!offsets.isEmpty && window.from == .point(.latest) && window.until == nil && !stopsAtEnd)
        // Without an end, there is no empty result to explain.
        if follows, let hint = printer.selector?.filter.hint { Console.note(hint) }
        try await cluster.withClient(failingOver: true) { client in
            var options = ConsumerOptions()
            options.readsCommitted = isolation != .uncommitted || readCommitted
            options.retryTimeout = client.options.retryTimeout
            options.recordsMax = .max
            options.fetchBytesMax = 8 << 20
            options.partitionBytesMax = 8 << 20
            // As much as a node accepts by default.
            options.batchBytesMax = ConnectionLimits().requestDecompressedBytesMax
            options.toleratesOutages = true
            let places = try await choice.places(client)
            try await printer.findRegistry(client)
            if let shareGroup {
                return try await ShareReader(client, group: shareGroup, outcome: acknowledge ?? .accept).read(
                    places.map(\.topic), follows: follows, isLimited: max ?? count != nil, into: printer)
            }
            let watch = follows ? NewPartitionWatch(choice, known: places, report: Console.note) : nil
            var lookup = try await lookup(for: places, client)
            if options.readsCommitted { try await noteOpenTransactions(in: places, until: window.until, follows: follows, &lookup) }
            if follows, let outage = PartitionOutage(of: lookup) { Console.note("\(outage). Reading continues") }
            let stalled: [TopicPartition]
            if let groupID {
                options.start = try window.groupStart()
                let ends = follows ? nil : try await lookup.offsets(of: .latest, in: places, committedOnly: options.readsCommitted)
                stalled = try await GroupReader(client, group: groupID, options: options).read(
                    places, to: ends, following: watch, into: printer)
            } else {
                let later = window.postponed(skippingOld: last != nil)
                var ranges = try await window.ranges(in: places, &lookup, committedOnly: options.readsCommitted)
                if let last {
                    ranges = try await LastRecords(count: last, matching: printer.selector, client: client, options: options).narrow(ranges)
                }
                for (place, range) in ranges.sorted(by: { $0.key < $1.key }) where !follows && range.start > range.logEnd {
                    Console.note("partition \(place) ends at \(range.logEnd), before \(range.start): nothing to read; --follow waits")
                }
                watch?.postpone(Array(lookup.unavailable.keys), from: later)
                stalled = try await RangeReader(client, ranges, options: options).read(following: watch) { runs in
                    try await printer.print(last == nil ? runs.flatMap(\.records) : LastRecords.inOrderOfTime(runs))
                    return printer.left > 0
                }
            }
            // --max is satisfied by any records, but the newest ones may be in the missing partitions.
            let outage = stalled.isEmpty ? PartitionOutage(of: lookup) : PartitionOutage(stalled + lookup.unavailable.keys)
            if let outage, !follows, printer.left > 0 || last != nil { throw KafkaClientError.invalid("records may be missing: \(outage)") }
        }
        try printer.finish()
    }

    /// Sets the unavailable partitions aside. While all are unavailable there is nothing to print, so it waits until the timeout.
    private func lookup(for places: [TopicPartition], _ client: KafkaClient) async throws -> AvailableOffsets {
        try await client.retrying { () async throws(KafkaClientError) in
            var lookup = AvailableOffsets(client)
            let found = try await lookup.offsets(of: .latest, in: places)
            if found.isEmpty, let error = places.first.flatMap({ lookup.unavailable[$0] }) { throw error }
            return lookup
        }
    }

    private func noteOpenTransactions(
        in places: [TopicPartition], until: ReadBounds.Position?, follows: Bool, _ lookup: inout AvailableOffsets
    ) async throws {
        // In this order, a record that arrives between the two requests does not look like an open transaction.
        let wanted = try await ReadBounds(until: until).ranges(in: places, &lookup, committedOnly: false)
        let stable = try await lookup.offsets(of: .latest, in: places, committedOnly: true)
        let open = stable.filter { $0.value < wanted[$0.key]?.end ?? 0 }.sorted { $0.key < $1.key }
        guard !open.isEmpty else { return }
        Console.note(
            "reading \(follows ? "waits" : "stops") before an open transaction in \(open.map { "\($0.key) at offset \($0.value)" }.abridged); "
                + (follows || until != nil ? "" : "--follow waits for its end, and ") + "--isolation read_uncommitted reads past it")
    }

    private func choice() throws -> TopicChoice { try TopicChoice(topics + namedTopics, areExpressions: regex, partitions: partitions) }

    private func window() throws -> ReadBounds {
        if fromBeginning, from != nil { throw ValidationError("--from-beginning and --from exclude each other") }
        return try ReadBounds(
            from: fromBeginning ? "earliest" : from, until: until, offsets: offsets, outputs: Output.allCases.map(\.rawValue))
    }

    private func layout() throws -> RecordPrinter.Layout {
        let separates = keySeparator != nil || delimiter != nil
        guard [output != nil && output != .value, kcatJSON, format != nil, separates].count(where: { $0 }) <= 1 else {
            throw ValidationError("--output, --format and --key-separator or --delimiter exclude each other")
        }
        if output == .json || kcatJSON || format == "json" { return .json }
        if output == .text { return .text }
        if format == nil, !separates { return .values }
        return .template(try format.map { try RecordTemplate($0) } ?? RecordTemplate(keySeparator: keySeparator, delimiter: delimiter))
    }
}
