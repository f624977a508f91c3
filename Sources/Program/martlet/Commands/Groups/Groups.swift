import ArgumentParser

struct Groups: ParsableCommand {
    static let configuration = CommandConfiguration(
        abstract: "Inspect and configure consumer groups and share groups, change their offsets, and redrive dead letters.",
        discussion: """
            All subcommands except `explain`, `history`, `undo-reset`, `unfinished` and `redrive` work with any server that \
            speaks the Kafka protocol.

            EXAMPLES
              martlet groups list --lag
              martlet groups describe orders-app
              martlet groups explain orders-app
              martlet groups reset-offsets orders-app --topic orders --to-earliest --execute
              martlet groups reset-offsets orders-v2 --to-group orders-app --create --execute
              martlet groups delete-offsets orders-app --topic old-orders --execute
              martlet groups history orders-app
              martlet groups undo-reset orders-app --execute
              martlet groups export orders-app --format csv > offsets.csv
              martlet groups import offsets.csv --bootstrap other:9092 --execute
              martlet groups delete old-app
            """,
        subcommands: [
            ListGroups.self, DescribeGroups.self, ExplainGroup.self, DeleteGroups.self, ResetOffsets.self, DeleteOffsets.self,
            ShowOffsetHistory.self, UndoReset.self, ExportOffsets.self, ImportOffsets.self, ConfigureGroup.self, ListUnfinished.self,
            RedriveGroup.self,
        ], aliases: ["group"])
}
