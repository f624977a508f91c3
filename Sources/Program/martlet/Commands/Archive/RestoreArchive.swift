import ArchiveRestore
import ArgumentParser
import ClusterTools
import DisplayText
import Platform

struct RestoreArchive: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "restore",
        abstract: "Recreate lost topics in a cluster from the archive, with their settings and committed offsets.",
        discussion: """
            The cluster's nodes must be configured with the same archive. The cluster becomes the archive's owner. The command checks \
            everything first, and changes nothing if the present owner is running or if something would be lost. Records stay in the \
            archive, at their original offsets. Consumers wait until their offsets are restored. The schema registry comes with \
            any topic.

            Topics and offsets are restored to the latest recovery point, so that no transaction is incomplete and no group is past \
            records that are lost. Without topic names, cluster-wide settings, users, ACLs and quotas are restored too. Whatever \
            exists is left unchanged, so you can interrupt the command and run it again.

            EXAMPLES
              martlet archive restore --dry-run
              martlet archive restore --bootstrap new-cluster:9092 --archive s3://records/production
              martlet archive restore orders --as orders-copy --read-only
            """)

    @OptionGroup var cluster: ClusterOptions
    @OptionGroup var place: ArchivePlaceOptions
    @Argument(help: "Topic names or ids. Default: all.") var topics: [String] = []
    @Option(name: .customLong("as"), help: ArgumentHelp("Restore one topic under this name.", valueName: "name")) var newName: String?
    @OptionGroup var confirmation: Confirmation
    @Flag(help: "For a rehearsal: the archive keeps its owner, and the restored topics never write to it or delete from it.")
    var readOnly = false
    @Flag(help: "Take the archive even if its owner is running. That cluster then stops archiving.") var takeOver = false
    @Flag(help: "Restore what is left although records, schemas, offsets or replicas would be lost.") var acceptLoss = false

    // The command names each of these when it applies, and --help-hidden lists them.
    @Option(help: ArgumentHelp("Default: the topic's former one, or the cluster's default if that is higher.", visibility: .hidden))
    var replicationFactor: Int16?
    @Flag(help: ArgumentHelp("Ignore the recovery point: keep every record, although transactions may be incomplete.", visibility: .hidden))
    var latest = false
    @Option(help: ArgumentHelp("Use the archive as this earlier owner left it.", valueName: "epoch", visibility: .hidden))
    var ownerEpoch: UInt32?

    func validate() throws {
        if newName != nil, topics.count != 1 { throw ValidationError("--as needs exactly one topic") }
    }

    private var request: RestoreRequest {
        var request = RestoreRequest()
        request.topics = topics
        request.newName = newName
        request.replicationFactor = replicationFactor
        request.ownerEpoch = ownerEpoch
        request.isDryRun = confirmation.dryRun
        request.isReadOnly = readOnly
        request.isLatest = latest
        request.takesOver = takeOver
        request.acceptsLoss = acceptLoss
        return request
    }

    func run() async throws {
        if !readOnly { try confirmation.require("Restore, and make this cluster the owner of the archive?") }
        try await place.withStore { store in
            try await cluster.withClient { client in
                let failures = try await ProcedureDriver(store, client, clock: MachineClock(), report: Console.line).restore(request)
                guard failures.isEmpty else {
                    let what = confirmation.dryRun ? "the restore would be incomplete" : "the restore is incomplete"
                    throw ArchiveProblem(
                        "\(what):\n" + failures.map { "  \($0.plain())\n" }.joined() + "Remove the cause, and run the command again")
                }
                if confirmation.dryRun { Console.line("nothing was changed: omit --dry-run to restore") }
            }
        }
    }
}
