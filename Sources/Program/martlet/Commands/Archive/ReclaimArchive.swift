import ArgumentParser
import ClusterTools
import Platform

struct ReclaimArchive: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "reclaim", abstract: "Give the archive back to a cluster that has lost it, which undoes a restore.",
        discussion: """
            Run it on the cluster that is to continue: one whose archive was restored elsewhere, one that was started from a backup, \
            or one whose prefix is empty. The archive then follows that cluster's topics and offsets. What the previous owner has \
            archived can be restored for 7 more days.

            EXAMPLES
              martlet archive reclaim --bootstrap production:9092 --config /etc/martlet/martlet.yaml
            """)

    @OptionGroup var cluster: ClusterOptions
    @OptionGroup var place: ArchivePlaceOptions
    @Flag(help: "Take the archive even if its owner is running. That cluster then stops archiving.") var takeOver = false
    @Flag(help: "Go on although the prefix is empty, or records that this cluster archived are gone.") var acceptLoss = false
    @OptionGroup var confirmation: Confirmation

    func run() async throws {
        try confirmation.require("Make this cluster the owner of the archive?")
        try await place.withStore { store in
            try await cluster.withClient { client in
                let driver = ProcedureDriver(store, client, clock: MachineClock(), report: Console.line)
                try await driver.reclaim(takesOver: takeOver, acceptsLoss: acceptLoss, isDryRun: confirmation.dryRun)
            }
        }
    }
}
