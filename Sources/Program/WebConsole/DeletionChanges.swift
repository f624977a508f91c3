import ClusterTools
import KafkaClient
import KafkaProtocol

// Deleting records and committed offsets takes two steps: a preview, and then exactly what it has shown.

/// The preview of a deletion of records, which the browser sends back to confirm it.
struct RecordDeletionChange: ConsoleChange, Encodable {
    var topic: String
    /// Distinguishes the previewed topic from a later one with the same name.
    var topicID: String
    var partitions: [RecordDeletion.Partition]

    static func preview(_ query: ConsoleQuery, _ client: KafkaClient) async throws -> RecordDeletionChange {
        let bound: RecordDeletion.Bound =
            switch try query.choice("before", of: "all", "offset", "time") {
            case "offset": .offset(try query.number("at"))
            case "time": .time(try query.time("at"))
            default: .all
            }
        let topic = try await client.topic(query.text("name"))
        let places = (try query.index("partition").map { [$0] } ?? topic.partitions.map(\.index)).map { TopicPartition(topic.name, $0) }
        let deletion = try await RecordDeletion(of: places, before: bound, client)
        if let outage = deletion.outage { throw KafkaClientError.invalid("\(outage)") }
        return RecordDeletionChange(topic: topic.name, topicID: "\(topic.id)", partitions: deletion.partitions)
    }

    func make(_ client: KafkaClient) async throws -> String {
        guard "\(try await client.topic(topic).id)" == topicID, partitions.allSatisfy({ $0.topic == topic }) else {
            throw ConsoleProblem(.badRequest, "topic \(topic) is not the topic of the preview: preview again")
        }
        let planned = partitions.filter { $0.start >= 0 && $0.before > $0.start }
        guard !planned.isEmpty else { throw ConsoleProblem(.badRequest, "the preview has no records to delete") }
        var deletion = RecordDeletion(planned: planned)
        await deletion.apply(client)
        let done = deletion.partitions.filter { $0.error == nil }.map { "\($0.place) before offset \($0.before)" }
        let listed = done.prefix(5).joined(separator: ", ") + (done.count > 5 ? " and \(done.count - 5) more partitions" : "")
        guard let error = deletion.firstError, let cause = deletion.failures.first?.error else { return "deleted the records of \(listed)" }
        guard !done.isEmpty else { throw ConsoleProblem(ConsoleProblem(error).status, cause) }
        throw PartialChange(done: "deleted the records of \(listed)", cause: "\(deletion.failures.count) failed: \(cause)")
    }
}

struct OffsetDeletionChange: ConsoleChange {
    var group: String
    var topic: String
    var plan: [PlannedOffset]

    static func preview(_ query: ConsoleQuery, _ client: KafkaClient) async throws -> [PlannedOffset] {
        try await OffsetDeletion(of: query.text("name"), topics: [ConsoleQuery.selection(query.text("topic"))], client).plan
    }

    func make(_ client: KafkaClient) async throws -> String {
        let deletion = try await OffsetDeletion(of: group, topics: [ConsoleQuery.selection(topic)], client)
        guard deletion.plan == plan else {
            throw ConsoleProblem(.badRequest, "the group's offsets have changed since the preview: preview again")
        }
        try await deletion.apply(client)
        return "deleted \(plan.count == 1 ? "an offset" : "\(plan.count) offsets") of group \(group) for topic \(topic)"
    }
}
