import Browsing
import ClusterTools
import KafkaClient

/// Warns about keys and values without a schema id in a topic that has a schema. Plain JSON is printed exactly like a decoded record.
struct PlainRecordNotes {
    private struct Column: Hashable {
        var topic: String
        var part: RecordPart
    }

    private struct Tally {
        var count = 0
        /// The place of the first plain record.
        var first: String?
        var hasSchema = false
        var isReported = false
    }

    private let client: KafkaClient
    private let outside: OutsideRegistryOptions
    /// The parts that are decoded by their schema.
    private let parts: [RecordPart]
    private var tallies: [Column: Tally] = [:]
    /// After a failure the registry is not asked again, because each attempt delays the records.
    private var asksRegistry = true

    init(_ client: KafkaClient, outside: OutsideRegistryOptions, parts: [RecordPart]) {
        self.client = client
        self.outside = outside
        self.parts = parts
    }

    /// A decoded record shows that the topic has a schema, whatever its subject is named.
    mutating func noteDecoded(_ part: RecordPart, of topic: String) {
        tallies[Column(topic: topic, part: part), default: Tally()].hasSchema = true
    }

    mutating func notePrinted(_ records: ArraySlice<ConsumerRecord>) async throws {
        var rest = records
        while let place = rest.first?.partition {
            let run = RecordRuns.firstRun(of: rest)
            rest.removeFirst(run.count)
            for part in parts { try await note(run, of: place, in: Column(topic: place.topic, part: part)) }
        }
    }

    /// Reports the totals.
    func finish() {
        let lines = tallies.filter { $0.value.isReported && $0.value.count > 1 }.map { column, tally in
            "warning: \(tally.count) \(column.part.rawValue)s of \(column.topic) had no schema id"
        }
        for line in lines.sorted() { Console.note(line) }
    }

    private mutating func note(_ run: ArraySlice<ConsumerRecord>, of place: TopicPartition, in column: Column) async throws {
        var tally = tallies[column] ?? Tally()
        let (count, offset) = try RecordRuns.countPlain(column.part, in: run)
        tally.count += count
        if tally.first == nil, let offset {
            tally.first = "offset \(offset) of \(place)"
            if !tally.hasSchema { tally.hasSchema = await hasSubject(column) }
        }
        if let first = tally.first, tally.hasSchema, !tally.isReported {
            let problem = PlainTextCheck.problem(with: column.part, of: column.topic)
            Console.note("warning: the \(column.part.rawValue) at \(first) has no schema id, and is printed as stored: \(problem)")
            tally.isReported = true
        }
        tallies[column] = tally
    }

    private mutating func hasSubject(_ column: Column) async -> Bool {
        guard asksRegistry else { return false }
        do {
            return try await withSideClient(of: client) { [outside] side in
                try await outside.cache(side)?.hasSubject(for: column.part, of: column.topic) == true
            }
        } catch {
            asksRegistry = false
            Console.note("it is not known whether \(column.topic) has a schema: \(error)")
            return false
        }
    }
}
