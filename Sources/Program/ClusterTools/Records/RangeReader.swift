import Browsing
package import KafkaClient

/// Reads ranges of offsets, without a group.
package final class RangeReader {
    /// Consecutive records of one partition.
    package struct Run {
        var place: TopicPartition
        package var records: [ConsumerRecord]
    }

    /// The responses of several leaders are gathered up to these limits, so that a small result has the same order every time.
    private static let roundMax = (records: 10_000, bytes: 8 << 20, time: Duration.seconds(1))

    private let client: KafkaClient
    private var options: ConsumerOptions
    private var ranges: [TopicPartition: ReadRange] = [:]
    /// Where each partition is fetched next.
    private var positions: [TopicPartition: Int64] = [:]
    /// The partitions that have not reached the end of their range.
    private var unfinished: Set<TopicPartition> = []
    private var consumer: KafkaConsumer?

    package init(_ client: KafkaClient, _ ranges: [TopicPartition: ReadRange], options: ConsumerOptions) {
        self.client = client
        self.options = options
        // Fail rather than skip records that retention deletes before they are read.
        self.options.start = nil
        add(ranges)
    }

    /// Passes the records to `take`, sorted by partition within each call, until the ranges end or `take` returns false.
    ///
    /// - Parameter watch: if present, reading continues past the ends, and includes new partitions.
    /// - Returns: the partitions that became unavailable before their end, and did not come back in time.
    package func read(following watch: NewPartitionWatch?, _ take: ([Run]) async throws -> Bool) async throws -> [TopicPartition] {
        var abandoned: [TopicPartition] = []
        do {
            while watch != nil || !unfinished.isEmpty {
                var gathered: [TopicPartition: [ConsumerRecord]] = [:]
                var failure: (any Error)?
                // Pass on the records that were read, even if an error follows.
                do { try await gather(into: &gathered, follows: watch != nil) } catch { failure = error }
                guard try await take(gathered.sorted { $0.key < $1.key }.map { Run(place: $0.key, records: $0.value) }) else { break }
                if let failure { throw failure }
                let stalled = await consumer?.stalled ?? []
                watch?.note(stalled: stalled)
                if watch == nil, unfinished.isSubset(of: stalled) {
                    abandoned = unfinished.sorted()
                    unfinished = []
                }
                guard let new = try await watch?.newRanges(client, committedOnly: options.readsCommitted), !new.isEmpty else { continue }
                add(new)
                await disconnect()
            }
        } catch {
            await disconnect()
            throw error
        }
        await disconnect()
        return abandoned
    }

    private func add(_ new: [TopicPartition: ReadRange]) {
        for (place, range) in new {
            ranges[place] = range
            // A fetch past the end would fail. Records before the start are dropped as they arrive.
            positions[place] = min(range.start, range.logEnd)
            if range.start < range.end { unfinished.insert(place) }
        }
    }

    private func connect(follows: Bool) async throws -> KafkaConsumer {
        if let consumer { return consumer }
        let wanted = positions.filter { follows || unfinished.contains($0.key) }
        let consumer = try KafkaConsumer(client, partitions: Array(wanted.keys), options: options)
        self.consumer = consumer
        for (place, offset) in wanted { try await consumer.seek(place, to: offset) }
        return consumer
    }

    private func disconnect() async {
        await consumer?.close()
        consumer = nil
    }

    private func gather(into gathered: inout [TopicPartition: [ConsumerRecord]], follows: Bool) async throws {
        let consumer = try await connect(follows: follows)
        let deadline = ContinuousClock.now + Self.roundMax.time
        var count = 0
        var bytes = 0
        repeat {
            let polled: [ConsumerRecord]
            do {
                polled = try await consumer.poll(wait: .milliseconds(unfinished.isEmpty ? 500 : 50))
            } catch {
                // The consumer still holds the records before a corrupt batch.
                if case .invalid = error { keep(try await consumer.poll(wait: .zero), in: &gathered, follows: follows) }
                throw error
            }
            keep(polled, in: &gathered, follows: follows)
            count += polled.count
            bytes += RecordRuns.valueBytes(of: polled[...])
            positions.merge(await consumer.positions) { $1 }
            for place in unfinished {
                guard let range = ranges[place], let position = positions[place], position >= range.end else { continue }
                unfinished.remove(place)
                // A consumer cannot pause a partition, so skip what is left of it.
                if !follows, position < range.logEnd { try await consumer.seek(place, to: range.logEnd) }
            }
        } while !unfinished.isEmpty && count < Self.roundMax.records && bytes < Self.roundMax.bytes && ContinuousClock.now < deadline
    }

    /// Adds the records that are within their ranges. A poll returns the records of each partition together.
    private func keep(_ polled: [ConsumerRecord], in gathered: inout [TopicPartition: [ConsumerRecord]], follows: Bool) {
        var rest = polled[...]
        while let place = rest.first?.partition {
            let run = RecordRuns.firstRun(of: rest)
            rest.removeFirst(run.count)
            guard let range = ranges[place] else { continue }
            let wanted = RecordRuns.part(of: run, from: range.start, to: follows ? .max : range.end)
            if !wanted.isEmpty { gathered[place, default: []] += wanted }
        }
    }
}
