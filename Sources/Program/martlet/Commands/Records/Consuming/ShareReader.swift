import ArgumentParser
import Glibc
import KafkaClient
import NodeServer
import Synchronization

/// Reads as a member of a share group. It acknowledges records only after they are printed, so each is printed at least once.
final class ShareReader: Sendable {
    enum Outcome: String, ExpressibleByArgument, CaseIterable {
        case accept, release, reject
    }

    /// How long to wait for unfinished records that may be deliverable, such as those held back by an open transaction or a blocked key.
    /// It is longer than the 5 s for which a node skips tiered storage after a failed read.
    private static let patience: Duration = .seconds(6)

    private let client: KafkaClient
    private let group: String
    private let outcome: AcknowledgeType
    private let isInterrupted = Atomic(false)

    init(_ client: KafkaClient, group: String, outcome: Outcome) {
        self.client = client
        self.group = group
        self.outcome =
            switch outcome {
            case .accept: .accept
            case .release: .release
            case .reject: .reject
            }
    }

    /// - Parameter isLimited: whether the printer has a maximum. No more records are acquired then, because each delivery counts.
    func read(_ topics: [String], follows: Bool, isLimited: Bool, into printer: RecordPrinter) async throws {
        // A closed pipe must not end the process before it has released its records.
        signal(SIGPIPE, SIG_IGN)
        let signals = Task {
            await Signals.termination()
            if !Task.isCancelled { isInterrupted.store(true, ordering: .relaxed) }
        }
        defer { signals.cancel() }
        var options = ShareConsumerOptions()
        options.retryTimeout = client.options.retryTimeout
        let isNew = try await client.describeGroups([group]).first?.exists == false
        let consumer = try KafkaShareConsumer(client, group: group, topics: topics, options: options)
        var isDone = false
        var lastRecord = ContinuousClock.now
        var readableSince: ContinuousClock.Instant?
        let wanted = printer.left
        // These are released at the end. Otherwise they would come back at once, and fail at the delivery limit.
        var held: [ShareRecord] = []
        do {
            while !isDone, !isInterrupted.load(ordering: .relaxed) {
                let records = try await consumer.poll(wait: .milliseconds(200), limit: isLimited ? printer.left : nil)
                if records.isEmpty {
                    if follows { continue }
                    isDone = try await isDrained(await consumer.assignment, of: topics, idle: .now - lastRecord, &readableSince)
                    continue
                }
                try await printer.print(records.map(\.record))
                if outcome == .release { held += records } else { await consumer.acknowledge(records, as: outcome) }
                isDone = printer.left == 0
                lastRecord = .now
                readableSince = nil
                do throws(KafkaClientError) { try await consumer.commit() } catch {
                    let problem = "some printed records may be delivered again: \(error)"
                    if isDone { throw KafkaClientError.invalid(problem) }
                    Console.note(problem)
                }
            }
            if !held.isEmpty {
                await consumer.acknowledge(held, as: .release)
                try await consumer.commit()
            }
        } catch {
            await consumer.close()
            throw error
        }
        await consumer.close()
        if isNew, printer.left == wanted {
            Console.note("a new share group starts at the end by default; `martlet groups reset-offsets --to-earliest` moves it back")
        }
        if !isDone, !follows { throw ExitCode(130) }
    }

    /// Whether this member can expect no more records for now. It says what remains.
    ///
    /// - Parameter readableSince: since when the undelivered records are known to be readable.
    /// - Throws: if records have been out of reach for the whole timeout.
    private func isDrained(
        _ assigned: [TopicPartition], of topics: [String], idle: Duration, _ readableSince: inout ContinuousClock.Instant?
    )
        async throws -> Bool
    {
        let all = try await ShareGroupAdmin(client, group: group).partitions().filter { topics.contains($0.topic) }
        if assigned.isEmpty || all.outage != nil {
            guard idle > client.options.retryTimeout else { return false }
            throw KafkaClientError.invalid("records may be missing: \(all.outage ?? "group \(group) has assigned no partitions")")
        }
        if all.contains(where: \.mayHaveUndelivered) {
            // Probe when the wait begins, and again when it ends.
            guard readableSince.map({ .now - $0 > Self.patience }) ?? (idle > .seconds(1)) else { return false }
            if let obstacle = try await BacklogProbe(client: client, group: group).obstacle(in: assigned) {
                readableSince = nil
                guard idle > client.options.retryTimeout else { return false }
                throw KafkaClientError.invalid("records are missing: \(obstacle)")
            }
            guard readableSince != nil else {
                readableSince = .now
                return false
            }
        }
        // A fetch of this member may have acquired them a moment ago.
        if all.contains(where: { $0.acquired > 0 }), idle < .seconds(1) { return false }
        if let lag = all.lag, lag > 0, outcome != .release {
            Console.note("the group's lag is still \(lag): those records wait, or belong to other members")
        }
        return true
    }
}
