import ClusterTools
import Foundation
import KafkaClient
import NodeConfig

/// A change to the cluster, decoded from the JSON body of a console request.
protocol ConsoleAction: Decodable, Sendable {
    /// - Parameter client: connects with the guest's credentials.
    /// - Returns: a description of what was done, for the user and for the log.
    func make(_ client: KafkaClient, as guest: WebConsole.Guest) async throws -> String
}

/// An action that needs no schema registry.
protocol ConsoleChange: ConsoleAction {
    func make(_ client: KafkaClient) async throws -> String
}

extension ConsoleChange {
    func make(_ client: KafkaClient, as guest: WebConsole.Guest) async throws -> String { try await make(client) }
}

/// A change that was made only in part. The part that was made is logged, and the request fails.
struct PartialChange: Error, CustomStringConvertible {
    var done: String
    var cause: String

    var description: String { "\(done), but \(cause)" }
}

enum ConsoleChanges {
    static func read(_ name: String, _ body: Data) throws -> any ConsoleAction {
        let kind: any ConsoleAction.Type =
            switch name {
            case "create-topic": CreateTopic.self
            case "delete-topic": DeleteTopic.self
            case "add-partitions": AddPartitions.self
            case "configure-topic": ConfigureTopic.self
            case "produce": ProduceRecord.self
            case "resend": ResendRecord.self
            case "register-schema": SchemaChange.self
            case "reset-offsets": CommitPlan.self
            case "rewind-offsets": RewindChange.self
            case "redrive": RedriveChange.self
            case "delete-group": DeleteGroup.self
            case "abort-transaction": AbortTransaction.self
            case "delete-records": RecordDeletionChange.self
            case "delete-offsets": OffsetDeletionChange.self
            case "set-password": AccessChanges.SetPassword.self
            case "delete-user": AccessChanges.DeleteUser.self
            case "add-acls": AccessChanges.AddAcls.self
            case "delete-acl": AccessChanges.DeleteRule.self
            case "set-quotas": AccessChanges.SetQuotas.self
            case "delete-quotas": AccessChanges.DeleteQuotas.self
            default: throw ConsoleProblem(.notFound, "the console has no action \(name)")
            }
        return try JSONDecoder().decode(kind, from: body)
    }

    struct Pair: Decodable {
        var name: String
        var value: String
    }

    private struct CreateTopic: ConsoleChange {
        var topic: String
        var partitions: Int32?
        var replicas: Int16?
        var settings: [Pair]?

        func make(_ client: KafkaClient) async throws -> String {
            let configs = try (settings ?? []).map { ConfigChange(key: $0.name, value: try ValueWithUnit.plain($0.value, of: $0.name)) }
            try await client.createTopics([NewTopic(name: topic, partitions: partitions, replicationFactor: replicas, configs: configs)])
            return "created topic \(topic)"
        }
    }

    private struct DeleteTopic: ConsoleChange {
        var topic: String

        func make(_ client: KafkaClient) async throws -> String {
            try await client.deleteTopics([topic])
            return "deleted topic \(topic)"
        }
    }

    private struct AddPartitions: ConsoleChange {
        var topic: String
        var partitions: Int32

        func make(_ client: KafkaClient) async throws -> String {
            try await client.createPartitions(topic, count: partitions)
            return "raised topic \(topic) to \(partitions) partitions"
        }
    }

    private struct ConfigureTopic: ConsoleChange {
        var topic: String
        var name: String
        var value: String?

        func make(_ client: KafkaClient) async throws -> String {
            let plain = try value.map { try ValueWithUnit.plain($0, of: name) }
            try await client.alterTopicConfigs(topic, [ConfigChange(key: name, value: plain)])
            return "set \(name) of topic \(topic) to \(value ?? "its default")"
        }
    }

    /// Commits exactly the offsets that the preview showed, provided that the group's offsets have not changed since.
    private struct CommitPlan: ConsoleChange {
        var group: String
        var plan: [PlannedOffset]

        func make(_ client: KafkaClient) async throws -> String {
            let description = try await client.existingGroup(group)
            try GroupMessages.requireNoMembers(description, to: "resetting offsets")
            let positions = try GroupPositions(of: description, client)
            let committed = try await positions.current()
            var offsets: [TopicPartition: GroupOffset] = [:]
            for planned in plan {
                let place = TopicPartition(planned.topic, planned.partition)
                guard planned.new >= 0 else { throw ConsoleProblem(.badRequest, "the offset for \(place) must not be negative") }
                guard committed[place]?.offset == planned.committed else {
                    throw ConsoleProblem(
                        .badRequest, "the group has committed a different offset for \(place) since the preview: preview again")
                }
                offsets[place] = GroupOffset(offset: planned.new)
            }
            try await positions.move(to: offsets)
            return "reset \(offsets.count == 1 ? "an offset" : "\(offsets.count) offsets") of group \(group)"
        }
    }

    private struct DeleteGroup: ConsoleChange {
        var group: String

        func make(_ client: KafkaClient) async throws -> String {
            let check = await UndoCheck(of: group, client)
            try await client.deleteGroup(group)
            let warning = await check.deletionWarning(client)
            return "deleted group \(group)" + (warning.map { "; \($0.text)" } ?? "")
        }
    }

    private struct AbortTransaction: ConsoleChange {
        var id: String
        /// Distinguishes the transaction that was shown from a later one of the same producer.
        var startedAtMs: Int64

        func make(_ client: KafkaClient) async throws -> String {
            guard case let open?? = try await client.describeTransactions([id]).first, open.summary.isOpen, open.startedAtMs == startedAtMs
            else { throw ConsoleProblem(.badRequest, "that transaction of \(id) has already ended") }
            try await client.abortTransaction(of: id, timeoutMs: open.timeoutMs)
            return "aborted transaction \(id)"
        }
    }
}
