import ArgumentParser
import ClusterTools
import KafkaClient
import KafkaProtocol

struct DeleteGroups: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "delete", abstract: "Delete groups and their committed offsets.",
        discussion: """
            On a Martlet cluster, `martlet groups undo-reset` brings the offsets back while the group's offset history is \
            retained. If the history has no room for them, the command warns and prints them. With other servers, first save them \
            with `martlet groups export`. On a terminal the command asks for confirmation, unless you give --execute. \
            The deletion of a share group cannot be undone.

            EXAMPLES
              martlet groups delete old-app
              martlet groups delete old-app older-app --if-exists --execute
              martlet groups delete stuck-app --force
            """)

    @OptionGroup var cluster: ClusterOptions

    @Argument(help: "Group names.") var names: [String]

    @Flag(help: "Do not fail if a group does not exist.") var ifExists = false

    @Flag(help: "Remove the members first. Consumers that are still running rejoin and recreate the group.") var force = false

    @OptionGroup var confirmation: Confirmation

    @Option(name: .shortAndLong, help: "table or json.") var output: OutputFormat = .table

    private struct Line: Encodable {
        var group: String
        var deleted: Bool
        var removedMembers: Int
        /// Only in a dry run.
        var wouldDelete: Bool?
    }

    func run() async throws {
        try await cluster.withClient { client in
            let groups = try await client.describeGroups(names)
            for group in groups {
                if !ifExists { try GroupMessages.requireExists(group) }
                if group.isShare { try GroupMessages.requireNoMembers(group, to: "deleting a share group") }
                // LeaveGroup does not remove the members of a streams group.
                if group.isStreams { try GroupMessages.requireNoMembers(group, to: "deleting a streams group") }
                if !force, !group.members.isEmpty {
                    throw KafkaClientError.refused(
                        .nonEmptyGroup, about: "group \(group.id)",
                        detail: "it has members: \(GroupMessages.names(of: group.members)). Stop them first, or give --force")
                }
            }
            for group in groups {
                if let note = group.streamsStateNote { Console.note("\(group.id): \(note)") }
            }
            if confirmation.dryRun { return try preview(groups) }
            let existing = groups.filter(\.exists).map(\.id)
            // Releases have asked here even if the output is redirected, and users rely on that.
            if !existing.isEmpty, confirmation.mayAsk {
                try confirmation.ask("Delete \(existing.joined(separator: ", ")) and all committed offsets?")
            }
            for group in groups {
                var removed = 0
                var wasThere = true
                let check = await UndoCheck(of: group.id, client)
                do throws(KafkaClientError) {
                    if !group.members.isEmpty {
                        removed = try await client.removeMembers(group.members, from: group.id, reason: "martlet groups delete --force")
                    }
                    try await client.deleteGroup(group.id)
                } catch {
                    guard ifExists, error.code == .groupIdNotFound else {
                        throw removed == 0 ? error : KafkaClientError.invalid("\(error). Already changed: \(removed) members were removed")
                    }
                    wasThere = false
                }
                switch output {
                case .json: try Console.json(Line(group: group.id, deleted: wasThere, removedMembers: removed))
                case .table:
                    let members = removed > 0 ? ", \(removed) members removed" : ""
                    Console.line(wasThere ? "\(group.id) deleted\(members)" : "\(group.id) does not exist")
                }
                if wasThere, let warning = await check.deletionWarning(client) {
                    Console.note(warning.text + (warning.offsets.isEmpty ? "" : ". Save these lines for `reset-offsets --from-file`:"))
                    for line in warning.offsets { Console.note(line) }
                }
            }
        }
    }

    private func preview(_ groups: [GroupDescription]) throws {
        for group in groups {
            switch output {
            case .json: try Console.json(Line(group: group.id, deleted: false, removedMembers: 0, wouldDelete: group.exists))
            case .table: Console.line(group.exists ? "\(group.id) would be deleted" : "\(group.id) does not exist")
            }
        }
    }
}
