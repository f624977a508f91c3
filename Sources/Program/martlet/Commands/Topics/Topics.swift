import ArgumentParser

struct Topics: ParsableCommand {
    static let configuration = CommandConfiguration(
        abstract: "Create, list, describe, alter, reassign and delete topics.",
        discussion: """
            EXAMPLES
              martlet topics create orders --partitions 6 --config retention.ms=1d
              martlet topics list
              martlet topics describe orders --output json
              martlet topics alter orders --partitions 12
              martlet topics reassign orders:0 --replicas 2,3,4
              martlet topics delete-records orders --before-time 2026-11-22T10:00:00Z --execute
              martlet topics delete orders
            """,
        subcommands: [
            CreateTopics.self, ListTopics.self, DescribeTopics.self, AlterTopic.self, ReassignPartitions.self, ListReassignments.self,
            TopicPublishing.self, CheckMove.self, DeleteRecords.self, DeleteTopics.self,
        ], aliases: ["topic"])
}
