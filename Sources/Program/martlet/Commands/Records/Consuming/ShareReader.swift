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

    /// A pipe's reader that takes a poll's records within this time gets twice as many next.
    private static let quickReading: Duration = .seconds(1)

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
        let isolation = try await GroupConfigAdmin(client, group: group).isolationLevel()
        if isolation != "read_committed" {
            Console.note(
                "this share group \(isolation == nil ? "may deliver" : "delivers") aborted records too. "
                    + "`martlet groups configure GROUP --config share.isolation.level=read_committed` leaves them out")
        }
        let consumer = try KafkaShareConsumer(client, group: group, topics: topics, options: options)
        var isDone = false
        var lastRecord = ContinuousClock.now
        var drain = DrainCheck(client, group: group, topics: topics, notesLag: outcome != .release)
        let wanted = printer.left
        // These are released at the end. Otherwise they would come back at once, and fail at the delivery limit.
        var held: [ShareRecord] = []
        let pipe = OutputPipe()
        // A pipe's reader may be slow or want only a few records, and every record that is acquired for it counts as delivered.
        var appetite = pipe == nil ? Int.max : 1
        do {
            while !isDone, !isInterrupted.load(ordering: .relaxed) {
                try pipe?.requireOpen()
                // Without a limit, the consumer acquires records ahead, and nothing would renew their locks.
                let limit = isLimited || pipe != nil ? min(appetite, printer.left) : nil
                let records = try await consumer.poll(wait: .milliseconds(200), limit: limit)
                if records.isEmpty {
                    if follows { continue }
                    let idle = ContinuousClock.now - max(lastRecord, await consumer.throttledUntil)
                    if idle > .zero { isDone = try await drain.isDrained(await consumer.assignment, idle: idle) }
                    continue
                }
                let start = ContinuousClock.now
                var locked = start
                var unsettled = records[...]
                func settle(leaving unprinted: Int) async {
                    let printed = Array(unsettled.dropLast(unprinted))
                    unsettled.removeFirst(printed.count)
                    if outcome == .release { held += printed } else { await consumer.acknowledge(printed, as: outcome) }
                }
                _ = try await printer.print(records.map(\.record), through: pipe) { unprinted in
                    await settle(leaving: unprinted.count)
                    if let duration = await consumer.lockDuration, ContinuousClock.now - locked > duration / 3 {
                        await consumer.acknowledge(Array(unsettled), as: .renew)
                        locked = .now
                    }
                    try await commit(consumer, isLast: false)
                    if isInterrupted.load(ordering: .relaxed) { throw CancellationError() }
                    return true
                }
                await settle(leaving: 0)
                isDone = printer.left == 0
                try await commit(consumer, isLast: isDone)
                lastRecord = .now
                if pipe != nil { appetite = lastRecord - start < Self.quickReading ? max(appetite, 2 * records.count) : 1 }
            }
            if !held.isEmpty {
                await consumer.acknowledge(held, as: .release)
                try await consumer.commit()
            }
        } catch {
            guard error is CancellationError else {
                await consumer.close()
                throw error
            }
        }
        await consumer.close()
        if isNew, printer.left == wanted {
            Console.note("a new share group starts at the end by default; `martlet groups reset-offsets --to-earliest` moves it back")
        }
        if !isDone, !follows { throw ExitCode(130) }
    }

    private func commit(_ consumer: KafkaShareConsumer, isLast: Bool) async throws {
        do throws(KafkaClientError) { try await consumer.commit() } catch {
            let problem = "some printed records may be delivered again: \(error)"
            if isLast { throw KafkaClientError.invalid(problem) }
            Console.note(problem)
        }
    }
}
