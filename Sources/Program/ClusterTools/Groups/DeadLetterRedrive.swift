import ClusterMetadata
import Foundation
package import KafkaClient
import KafkaMessages
import KafkaProtocol
import NIOCore

/// Reads a dead-letter topic, and makes the original records available again to the share group that failed them.
///
/// The partitions know which records have failed, so a redrive that is repeated or was interrupted delivers nothing twice.
package final class DeadLetterRedrive {
    /// Which dead letters to redrive, and how.
    package struct Options {
        /// Nil for the topic in the group's settings.
        package var deadLetterTopic: String?
        /// The part of the dead-letter topic to read; nil for all of it.
        package var bounds: ReadBounds?
        /// The original topics; empty for all.
        package var topics: [TopicSelection] = []
        /// The original offsets; empty for all.
        package var offsets: Set<Int64> = []
        package var key: String?
        /// A part of the value.
        package var text: String?
        /// How many records to redrive or copy at most.
        package var max: Int?
        /// Records per second.
        package var rate: Int?
        /// Includes the records that their partitions do not know as failed.
        package var isForced = false
        /// The topic for copies of the dead letters whose originals are gone.
        package var copyTopic: String?
        package var timeLimit: Duration?
        package var executes = false

        package init() {}
    }

    /// The matching dead letters, by what became of them or would become of them.
    package struct Tally: Encodable, Sendable {
        package var deadLetterTopic = ""
        package var redriven = 0
        package var copied = 0
        /// They are in the queue already.
        package var unfinished = 0
        /// For example, they were redriven before and then accepted.
        package var notFailed = 0
        /// Their originals are gone, and they were not copied.
        package var expired = 0
        /// Their partitions have too many unfinished records.
        package var rejected = 0
        /// Whether the maximum or the time limit has ended the run early.
        package var hasMore = false
    }

    /// The partition of a dead letter's original. A topic that is created again has the same name and offsets, but another id.
    private struct OriginalPartition: Hashable, Comparable {
        var place: TopicPartition
        /// Zero for the dead letters of release 0.4.0.
        var topicID: KafkaUUID

        static func < (a: Self, b: Self) -> Bool { (a.place, a.topicID) < (b.place, b.topicID) }
    }

    private struct Original: Hashable {
        var offset: Int64
        /// Identifies the record if its dead letter has no topic id, and is nil otherwise. Only letters that copy the record have it.
        var timestamp: Int64?
    }

    private typealias Letter = (original: Original, record: ConsumerRecord)

    private static let headerPrefix = "__dlq.errors."
    private static let chunkMax = 1000

    package private(set) var tally = Tally()
    private let group: String
    private let options: Options
    private let client: KafkaClient
    private let producer: KafkaProducer
    /// A record that has failed several times has several dead letters.
    private var seen: [OriginalPartition: Set<Original>] = [:]
    private let begun = ContinuousClock.now
    private var nextChunkAt = ContinuousClock.now

    package init(of group: String, _ options: Options, _ client: KafkaClient) {
        self.group = group
        self.options = options
        self.client = client
        producer = KafkaProducer(client)
    }

    /// The offsets of ``Options/offsets`` for which the run has found no matching dead letter.
    package var unmatchedOffsets: [Int64] { options.offsets.subtracting(seen.values.joined().lazy.map(\.offset)).sorted() }

    /// It reads only the dead letters that exist when it starts. After an error, ``tally`` says what was done.
    package func run() async throws {
        guard options.max ?? 1 > 0, options.rate ?? 1 > 0 else {
            throw KafkaClientError.invalid("the maximum and the rate must be 1 or more")
        }
        try GroupMessages.requireShare(try await GroupMessages.existing(group, client))
        let topic = try await TopicLookup.existing(try await deadLetterTopic(), client)
        // Only copies can be made from a topic that no longer exists.
        let needed: [String] = options.copyTopic.map { [$0] } ?? options.topics.map(\.topic)
        for name in needed { _ = try await TopicLookup.existing(name, client) }
        tally.deadLetterTopic = topic.name
        var lookup = AvailableOffsets(client)
        let places = topic.partitions.map { TopicPartition(topic.name, $0.index) }
        let ranges = try await (options.bounds ?? ReadBounds()).ranges(in: places, &lookup, committedOnly: false)
        var reading = ConsumerOptions()
        reading.readsCommitted = false
        reading.retryTimeout = client.options.retryTimeout
        reading.toleratesOutages = true
        let stalled: [TopicPartition]
        do {
            stalled = try await RangeReader(client, ranges, options: reading).read(following: nil) { try await take($0.flatMap(\.records)) }
        } catch {
            await producer.close()
            throw error
        }
        await producer.close()
        if let outage = PartitionOutage(stalled + lookup.unavailable.keys) {
            throw KafkaClientError.invalid("dead letters may be missing: \(outage)")
        }
    }

    private func deadLetterTopic() async throws -> String {
        if let named = options.deadLetterTopic { return named }
        let setting = try await GroupConfigAdmin(client, group: group).all().first { $0.name == ShareDeliveryConfigs.deadLetterTopic.name }
        guard let name = setting?.value, !name.isEmpty else {
            throw KafkaClientError.invalid(
                "group \(group) has no dead-letter topic; `martlet groups configure --dead-letter-topic` sets one")
        }
        return name
    }

    private var isOutOfTime: Bool { options.timeLimit.map { .now - begun > $0 } ?? false }

    /// - Returns: whether to read on.
    private func take(_ records: [ConsumerRecord]) async throws -> Bool {
        var letters: [OriginalPartition: [Letter]] = [:]
        for record in records {
            guard let (place, original) = origin(ofMatching: record), seen[place, default: []].insert(original).inserted else { continue }
            letters[place, default: []].append((original, record))
        }
        for (place, all) in letters.sorted(by: { $0.key < $1.key }) {
            for start in stride(from: 0, to: all.count, by: Self.chunkMax) {
                var rest = Array(all[start...].prefix(Self.chunkMax))
                let replaced = try await findReplaced(among: rest.map(\.original), of: place)
                while !rest.isEmpty {
                    let left = (options.max ?? .max) - tally.redriven - tally.copied
                    tally.hasMore = left == 0 || isOutOfTime
                    if tally.hasMore { return false }
                    rest.removeFirst(try await redrive(rest, of: place, replaced: replaced, atMost: left))
                }
            }
        }
        tally.hasMore = isOutOfTime
        return !tally.hasMore
    }

    /// Nil if the record is not a dead letter of this group, or does not pass the filters.
    private func origin(ofMatching record: ConsumerRecord) -> (OriginalPartition, Original)? {
        // The original's headers come first, and may have the same names. The dead letter's own begin with the topic.
        let first = ByteBuffer(string: Self.headerPrefix + "topic")
        let own = record.headers[(record.headers.lastIndex { $0.name == first } ?? 0)...]
        func header(_ name: String) -> String? {
            let full = ByteBuffer(string: Self.headerPrefix + name)
            return own.last { $0.name == full }?.value.map { String(buffer: $0) }
        }
        guard header("group") == group, let topic = header("topic"), let partition = header("partition").flatMap({ Int32($0) }),
            let offset = header("offset").flatMap({ Int64($0) }), options.offsets.isEmpty || options.offsets.contains(offset),
            options.topics.isEmpty || options.topics.contains(where: { $0.topic == topic && $0.partitions?.contains(partition) != false })
        else { return nil }
        if let key = options.key, record.key != ByteBuffer(string: key) { return nil }
        if let text = options.text, record.text?.contains(text) != true { return nil }
        let topicID = header("topic.id").flatMap { KafkaUUID($0) } ?? .zero
        let original = Original(offset: offset, timestamp: topicID == .zero ? header("timestamp").flatMap { Int64($0) } : nil)
        return (OriginalPartition(place: TopicPartition(topic, partition), topicID: topicID), original)
    }

    /// The originals whose offsets now have other records, because their topic was created again.
    private func findReplaced(among originals: [Original], of origin: OriginalPartition) async throws -> Set<Original> {
        let dated = originals.filter { $0.timestamp != nil }
        guard !dated.isEmpty else { return [] }
        let outcomes = try await requestRedrive(of: dated, in: origin, replaced: [], isDryRun: true)
        let present = zip(dated, outcomes).filter { $1 != .expired }.map(\.0)
        let timestamps = try await RecordTimestamps.read(at: Set(present.map(\.offset)), of: origin.place, client)
        return Set(dated.filter { timestamps[$0.offset] != $0.timestamp })
    }

    /// - Returns: an outcome for each original. Those in `replaced` have expired.
    private func requestRedrive(of originals: [Original], in origin: OriginalPartition, replaced: Set<Original>, isDryRun: Bool)
        async throws -> [ShareGroupAdmin.Redriven]
    {
        var outcomes = originals.map { _ in ShareGroupAdmin.Redriven.expired }
        let sent = originals.indices.filter { !replaced.contains(originals[$0]) }
        guard !sent.isEmpty else { return outcomes }
        let results = try await ShareGroupAdmin(client, group: group).redrive(
            sent.map { originals[$0].offset }, of: origin.place, topicID: origin.topicID, isDryRun: isDryRun, isForced: options.isForced)
        for (index, result) in zip(sent, results) { outcomes[index] = result }
        return outcomes
    }

    /// Handles the first letters, as far as the maximum and a tenth of a second at the rate allow. A dry run finds that point, so that
    /// letters which need nothing are skipped at full speed.
    /// - Returns: how many it has handled.
    private func redrive(_ letters: [Letter], of origin: OriginalPartition, replaced: Set<Original>, atMost left: Int) async throws
        -> Int
    {
        let rate = options.executes ? options.rate : nil
        var outcomes = try await requestRedrive(of: letters.map(\.original), in: origin, replaced: replaced, isDryRun: true)
        func copy(_ index: Int) -> ProducerRecord? { outcomes[index] == .expired ? self.copy(of: letters[index].record) : nil }
        let due = outcomes.indices.filter { outcomes[$0] == .redriven || copy($0) != nil }
        let allowed = min(left, rate.map { max(1, $0 / 10) } ?? .max)
        outcomes = Array(outcomes.prefix(due.count > allowed ? due[allowed] : .max))
        if options.executes, !due.isEmpty {
            try await Task.sleep(until: nextChunkAt)
            if let rate { nextChunkAt = .now + .seconds(min(due.count, allowed)) / rate }
            let originals = letters.prefix(outcomes.count).map(\.original)
            outcomes = try await requestRedrive(of: originals, in: origin, replaced: replaced, isDryRun: false)
        }
        let copies = outcomes.indices.compactMap(copy)
        tally.redriven += outcomes.count { $0 == .redriven }
        tally.unfinished += outcomes.count { $0 == .unfinished }
        tally.notFailed += outcomes.count { $0 == .notFailed }
        tally.rejected += outcomes.count { $0 == .stateFull }
        tally.expired += outcomes.count { $0 == .expired } - copies.count
        if options.executes { try await producer.send(copies) }
        tally.copied += copies.count
        return outcomes.count
    }

    /// Nil if copies are not wanted, or the dead letter has no payload.
    private func copy(of letter: ConsumerRecord) -> ProducerRecord? {
        guard let topic = options.copyTopic, letter.key != nil || letter.value != nil else { return nil }
        let headers = letter.headers.filter { !$0.name.readableBytesView.starts(with: Self.headerPrefix.utf8) }
        return ProducerRecord(topic: topic, key: letter.key, value: letter.value, headers: headers)
    }
}
