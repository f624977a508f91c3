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
        var drain = DrainCheck(client, group: group, topics: topics, notesLag: outcome != .release)
        let wanted = printer.left
        // These are released at the end. Otherwise they would come back at once, and fail at the delivery limit.
        var held: [ShareRecord] = []
        do {
            while !isDone, !isInterrupted.load(ordering: .relaxed) {
                let records = try await consumer.poll(wait: .milliseconds(200), limit: isLimited ? printer.left : nil)
                if records.isEmpty {
                    if follows { continue }
                    let idle = ContinuousClock.now - max(lastRecord, await consumer.throttledUntil)
                    if idle > .zero { isDone = try await drain.isDrained(await consumer.assignment, idle: idle) }
                    continue
                }
                try await printer.print(records.map(\.record))
                if outcome == .release { held += records } else { await consumer.acknowledge(records, as: outcome) }
                isDone = printer.left == 0
                do throws(KafkaClientError) { try await consumer.commit() } catch {
                    let problem = "some printed records may be delivered again: \(error)"
                    if isDone { throw KafkaClientError.invalid(problem) }
                    Console.note(problem)
                }
                lastRecord = .now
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
}
