import ArchiveRestore
import ArgumentParser
import ClusterTools
import KafkaClient

struct FlushArchiveCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "flush", abstract: "Upload everything that is waiting for the archive, and wait until it is there.",
        discussion: """
            When the command succeeds, the archive has every record that was committed before it began, with the committed offsets \
            and the settings. Read-only topics, and those with remote.log.copy.disable=true, upload nothing. \
            It needs Alter on the cluster, and no credentials for the object store. Exits with status 1 if uploads \
            fail, if a partition has no leader, or if they do not finish in time.

            EXAMPLES
              martlet archive flush
              martlet archive flush --wait 3600
            """)

    @OptionGroup var cluster: ClusterOptions
    @Option(help: ArgumentHelp("How long to wait for the uploads.", valueName: "seconds")) var wait: UInt32 = 300

    func run() async throws {
        let (topics, losses) = try await cluster.withClient { client in try await ClusterFlush.run(client, within: .seconds(Int64(wait))) }
        if let loss = losses.first {
            throw ArchiveProblem("everything is uploaded, but the archive is incomplete: \(loss). Run `martlet archive verify`")
        }
        Console.line(
            topics == 0
                ? "no topic is archived: tiered storage needs remote.storage.enable=true, and read-only topics upload nothing"
                : "the archive is up to date with \(topics) topic\(topics == 1 ? "" : "s")")
    }
}
