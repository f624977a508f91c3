import ArgumentParser
import ClusterTools
import KafkaClient

struct DeleteOffsets: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "delete-offsets", abstract: "Delete a group's committed offsets of some topics.",
        discussion: """
            Without --execute the command only shows what it would do. The group may keep running, provided that no member subscribes \
            to these topics. Afterwards the topics no longer count towards its lag, and a consumer that subscribes again starts where \
            its auto.offset.reset says. `martlet groups undo-reset` brings the offsets back.

            EXAMPLES
              martlet groups delete-offsets orders-app --topic old-orders
              martlet groups delete-offsets orders-app --topic old-orders --topic payments:0,1 --execute
            """)

    @OptionGroup var cluster: ClusterOptions

    @Argument(help: "The group's name.") var group: String

    @Option(name: .customLong("topic"), help: ArgumentHelp("The topic; may be repeated.", valueName: "topic[:p,...]"))
    var topics: [TopicSelection]

    @OptionGroup var mode: ExecutionFlags

    @Option(name: .shortAndLong, help: "table or json.") var output: OutputFormat = .table

    func run() async throws {
        try await cluster.withClient { client in
            let deletion = try await OffsetDeletion(of: group, topics: topics, client)
            if deletion.isShare { Console.note(GroupPositions.shareWarning) }
            if let warning = await UndoCheck(of: group, client).resetWarning { Console.note(warning) }
            if mode.execute { try await deletion.apply(client) }
            switch output {
            case .json: try Console.json(ResetOffsets.Line(group: group, executed: mode.execute, partitions: deletion.plan))
            case .table: ResetOffsets.show(deletion.plan, executed: mode.execute)
            }
        }
    }
}
