package import KafkaClient
import KafkaMessages
import KafkaProtocol
import KafkaRecords

/// Measures lag in time: the age of the first unread record of each backlog.
///
/// The Kafka protocol returns the timestamp at an offset only in a fetch, which transfers a whole batch. A budget therefore limits each
/// measurement, and timestamps are cached for the next one.
package actor RecordAges {
    /// The limits of one measurement. When one is reached, the remaining ages stay unknown.
    package struct Budget: Sendable {
        var fetches: Int
        var bytes: Int
        var time: Duration
        /// How long a fetch waits for records that must come from tiered storage. With 0 it waits until they are there.
        var waitMs: Int32

        /// For a page of the console, which is refreshed every few seconds.
        package static let page = Budget(fetches: 128, bytes: 8 << 20, time: .milliseconds(300), waitMs: 100)
        package static let command = Budget(fetches: 1024, bytes: 64 << 20, time: .seconds(3), waitMs: 1000)
        package static let unlimited = Budget(fetches: .max, bytes: .max, time: .seconds(86_400), waitMs: 0)
    }

    package struct Measurement: Sendable {
        fileprivate var ages: [Position: Int64] = [:]
        /// Whether the budget ran out before all timestamps were read.
        package fileprivate(set) var isOverBudget = false
        /// The topics that the client is not authorized to read, sorted.
        package fileprivate(set) var forbidden: [String] = []
        /// The error that ended the measurement early.
        package fileprivate(set) var failure: KafkaClientError?

        /// In milliseconds, and 0 without lag. Nil if it was not measured, or the record has no timestamp.
        package func age(of backlog: Backlog) -> Int64? { backlog.records == 0 ? 0 : ages[Position(backlog)] }

        /// The age of the oldest unread record. It is partial if some ages are unknown, so that an older record may exist.
        package func oldest(of backlogs: [Backlog]) -> (ageMs: Int64, isPartial: Bool)? {
            let lagging = backlogs.filter { $0.records > 0 }
            let known = lagging.compactMap(age)
            if lagging.isEmpty { return backlogs.isEmpty ? nil : (0, false) }
            return known.max().map { ($0, known.count < lagging.count) }
        }

        /// A message about ``failure``.
        package var problem: String? { failure.map { "the age of some unread records is unknown: \($0)" } }
    }

    fileprivate struct Position: Hashable, Sendable {
        var place: TopicPartition
        var offset: Int64
        /// Whether the log ends after this offset.
        var isLast: Bool

        init(_ backlog: Backlog) {
            place = backlog.place
            offset = backlog.offset
            isLast = backlog.records == 1
        }
    }

    /// A record to look up. The topic id tells a topic from a deleted one of the same name.
    private struct Probe: Hashable, Sendable {
        var position: Position
        var topicID: KafkaUUID
        var leader: Int32
    }

    private struct Outcome: Sendable {
        /// -1 if the record has no timestamp; nil if no record was returned.
        var time: Int64?
        var cost: Int
        var isThrottled: Bool
    }

    /// The time of a backlog that has only transaction markers, which no consumer reads. Its age is 0.
    private static let onlyMarkers = Int64.max
    /// The bytes that are fetched after a marker. If they are all markers and the log goes on, the last of them supplies the time.
    private static let markerBytesMax: Int32 = 16 << 10
    private static let concurrentFetches = 8
    /// The cache is emptied when it has more timestamps.
    private static let cachedMax = 20_000
    /// The cost in bytes of a fetch that returns no record. It has usually started a download from tiered storage.
    private static let emptyFetchCost = 4 << 20
    /// The bit of the operation Read among a topic's authorized operations (KIP-430).
    private static let readBit: Int32 = 1 << 3

    private let budget: Budget
    private let wallTime: @Sendable () -> Int64
    private var times: [Probe: Int64] = [:]

    /// - Parameter wallTime: returns the milliseconds since the epoch.
    package init(_ budget: Budget, wallTime: @escaping @Sendable () -> Int64) {
        self.budget = budget
        self.wallTime = wallTime
    }

    /// - Parameter groups: the backlogs of each group. The groups share the budget evenly, and each begins with its largest backlog.
    package func measure(_ groups: [[Backlog]], _ client: KafkaClient) async -> Measurement {
        var measurement = Measurement()
        var found: [Position: Int64] = [:]
        do throws(KafkaClientError) {
            let (probes, forbidden) = try await Self.locate(Self.inTurn(groups), client)
            measurement.forbidden = forbidden
            for probe in probes { found[probe.position] = times[probe] }
            var open = probes.filter { found[$0.position] == nil }[...]
            var left = budget
            var isThrottled = false
            let deadline = ContinuousClock.now + budget.time
            while !open.isEmpty, left.fetches > 0, left.bytes > 0, ContinuousClock.now < deadline {
                // Further fetches would delay the client's other requests.
                if isThrottled, budget.fetches < .max { break }
                let wave = open.prefix(min(Self.concurrentFetches, left.fetches))
                open = open.dropFirst(wave.count)
                left.fetches -= wave.count
                for (probe, result) in await Self.fetch(Array(wave), waitMs: budget.waitMs, client) {
                    let outcome = try result.get()
                    if outcome.time == nil, budget.waitMs > 0 { measurement.isOverBudget = true }
                    left.bytes -= outcome.cost
                    isThrottled = isThrottled || outcome.isThrottled
                    if times.count >= Self.cachedMax { times = [:] }
                    found[probe.position] = outcome.time
                    times[probe] = outcome.time
                    // Records may follow the markers later.
                    if outcome.time == Self.onlyMarkers, !probe.position.isLast { times[probe] = nil }
                }
            }
            if !open.isEmpty { measurement.isOverBudget = true }
        } catch {
            measurement.failure = error
        }
        // A producer's clock may be ahead.
        let now = wallTime()
        measurement.ages = found.compactMapValues { $0 < 0 ? nil : max(0, now - $0) }
        return measurement
    }

    /// Each group's largest backlog, then each group's second largest, and so on. No position is repeated.
    private static func inTurn(_ groups: [[Backlog]]) -> [Position] {
        var rounds: [[Position]] = []
        for backlogs in groups {
            for (round, backlog) in backlogs.filter({ $0.records > 0 }).sorted(by: { $0.records > $1.records }).enumerated() {
                if round == rounds.count { rounds.append([]) }
                rounds[round].append(Position(backlog))
            }
        }
        var seen: Set<Position> = []
        return rounds.joined().filter { seen.insert($0).inserted }
    }

    /// Finds the leaders. It also checks the client's permissions, because a rejected fetch would be logged as an access violation.
    private static func locate(_ positions: [Position], _ client: KafkaClient) async throws(KafkaClientError) -> (
        probes: [Probe], forbidden: [String]
    ) {
        guard !positions.isEmpty else { return ([], []) }
        var request = MetadataRequest()
        request.topics = Set(positions.map(\.place.topic)).sorted().map { name in .with { $0.name = name } }
        request.allowAutoTopicCreation = false
        request.includeTopicAuthorizedOperations = try await client.version(of: MetadataRequest.self, at: .any) ?? 0 >= 8
        var leaders: [TopicPartition: (topicID: KafkaUUID, leader: Int32)] = [:]
        var forbidden: [String] = []
        for topic in try await client.send(request, to: .any).topics where topic.errorCode.isNone {
            let name = topic.name ?? ""
            let operations = topic.topicAuthorizedOperations
            guard operations == .min || operations & readBit != 0 else {
                forbidden.append(name)
                continue
            }
            for partition in topic.partitions where partition.leaderId >= 0 {
                leaders[TopicPartition(name, partition.partitionIndex)] = (topic.topicId, partition.leaderId)
            }
        }
        let probes = positions.compactMap { position in
            leaders[position.place].map { Probe(position: position, topicID: $0.topicID, leader: $0.leader) }
        }
        return (probes, forbidden.sorted())
    }

    private static func fetch(_ probes: [Probe], waitMs: Int32, _ client: KafkaClient) async -> [(Probe, Result<Outcome, KafkaClientError>)]
    {
        await withTaskGroup(of: (Probe, Result<Outcome, KafkaClientError>).self) { tasks in
            for probe in probes {
                tasks.addTask {
                    do throws(KafkaClientError) {
                        return (probe, .success(try await fetch(probe, waitMs: waitMs, client)))
                    } catch {
                        return (probe, .failure(error))
                    }
                }
            }
            var results: [(Probe, Result<Outcome, KafkaClientError>)] = []
            for await result in tasks { results.append(result) }
            return results
        }
    }

    /// Only the first partition of a fetch gets a batch that exceeds the size limit, so each probe needs its own request.
    private static func fetch(_ probe: Probe, afterMarker next: Int64? = nil, waitMs: Int32, _ client: KafkaClient)
        async throws(KafkaClientError) -> Outcome
    {
        let place = probe.position.place
        let offset = next ?? probe.position.offset
        let bytesMax = next == nil ? 1 : markerBytesMax
        var topic = FetchRequest.FetchTopic()
        topic.topic = place.topic
        topic.topicId = probe.topicID
        topic.partitions = [
            .with {
                $0.partition = place.partition
                $0.fetchOffset = offset
                $0.partitionMaxBytes = bytesMax
            }
        ]
        var request = FetchRequest()
        request.topics = [topic]
        request.minBytes = 1
        request.maxBytes = bytesMax
        request.maxWaitMs = waitMs
        let response = try await client.send(
            request, to: .node(probe.leader), timeout: client.options.requestTimeout + .milliseconds(waitMs))
        let data = response.responses.first?.partitions.first
        let code = data?.errorCode ?? response.errorCode
        // Retention or a change of leader may have come in between. That says nothing about the other partitions.
        guard code.isNone || code.retriable || code == .offsetOutOfRange else {
            throw .refused(code, about: "partition \(place)", detail: nil)
        }
        var outcome = Outcome(cost: emptyFetchCost, isThrottled: response.throttleTimeMs > 0)
        guard var bytes = data?.records?.buffer, bytes.readableBytes > 0 else { return outcome }
        outcome.cost = bytes.readableBytes
        var header: RecordBatchHeader
        do throws(RecordsError) {
            header = try RecordBatchHeader(parsing: bytes)
            while header.isControl, bytes.readableBytes >= header.sizeInBytes + RecordBatchHeader.byteCount {
                bytes.moveReaderIndex(forwardBy: header.sizeInBytes)
                header = try RecordBatchHeader(parsing: bytes)
            }
        } catch {
            // The message formats from before Kafka 0.11 have no batch header.
            outcome.time = -1
            return outcome
        }
        let isAtEnd = probe.position.isLast || header.nextOffset >= data?.highWatermark ?? 0
        if header.isControl, !isAtEnd, next == nil { return try await fetch(probe, afterMarker: header.nextOffset, waitMs: waitMs, client) }
        outcome.time = header.isControl && isAtEnd ? onlyMarkers : header.timestamp(near: offset)
        return outcome
    }
}

extension RecordBatchHeader {
    /// The header has only the first and the largest timestamp. Compaction may have replaced the first with a delete horizon.
    fileprivate func timestamp(near offset: Int64) -> Int64 {
        offset <= baseOffset && timestampType == .createTime && !hasDeleteHorizon ? baseTimestamp : maxTimestamp
    }
}
