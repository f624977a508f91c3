import ArgumentParser
import ClusterTools
import KafkaClient

struct UpgradeCluster: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "upgrade",
        abstract: "Run a rolling upgrade or rolling restart: restart one node at a time while clients keep working.",
        discussion: """
            The command drains each node, restarts it, waits until any node may stop again, activates the node and watches it. If a \
            step fails, it stops, prints the reason and exits with status 1. You can interrupt it at any time: the same command \
            resumes the upgrade.

            {id} is replaced by a node's id, and {host} by the host that it advertises.

            At the end it compares the nodes' releases, and exits with status 1 if a restarted node was left behind.

            You can roll back until the feature level rises, which it does a day after the last node was upgraded. --finalize raises \
            it at once. To keep the level for longer, start the nodes with MARTLET_FEATURE_LEVEL_MAX.

            EXAMPLES
              martlet cluster upgrade --ssh 'root@{host}' --install 'apt-get install -y /tmp/martlet.deb'
              martlet cluster upgrade --ssh 'admin@kafka-{id}' --sudo --node 1 --dry-run
              martlet cluster upgrade --compose compose.yaml --bootstrap SSL://127.0.0.1:9093 --tls-ca ca.pem
              martlet cluster upgrade --command 'cluster/stop {id}; cluster/start {id}'
              martlet cluster upgrade --finalize
            """)

    @OptionGroup var cluster: ClusterOptions

    @OptionGroup var restart: RestartOptions

    @Option(
        name: .customLong("node"), help: ArgumentHelp("Only this node; may be repeated, and sets the order.", valueName: "id"))
    var nodes: [Int32] = []

    @Option(help: ArgumentHelp("How long a node may take to drain, and to restart and catch up.", valueName: "seconds"))
    var patience = 300

    @Option(help: ArgumentHelp("How long to watch a node before restarting the next one.", valueName: "seconds")) var settle = 10

    @Flag(help: "Continue even if clients will see an outage: with fewer than three nodes, or a topic that needs all its replicas.")
    var allowOutage = false

    @Option(help: ArgumentHelp("The file that records progress until the upgrade is complete.", valueName: "file"), completion: .file())
    var stateFile = "martlet-upgrade.state"

    @Flag(help: "Also restart the nodes that an unfinished upgrade has already restarted.") var fromStart = false

    @Flag(help: "Skip the check of the running nodes' security settings, because you have changed them as it asked.")
    var settingsFixed = false

    @Flag(help: "Check the cluster and print the commands; change nothing.") var dryRun = false

    @Flag(help: "Raise the feature level now, which ends the possibility of a rollback. With a way to restart nodes, after the last one.")
    var finalize = false

    func validate() throws {
        guard restart.methodCount == 1 || finalize else { throw RestartOptions.missingMethod }
        guard restart.methodCount == 1 || nodes.isEmpty else { throw ValidationError("--node needs --ssh, --compose or --command") }
        for (name, seconds) in [("--patience", patience), ("--settle", settle)] where !(1...86_400).contains(seconds) {
            throw ValidationError("\(name) \(seconds): expected 1 to 86400 seconds")
        }
        guard Set(nodes).count == nodes.count else { throw ValidationError("--node names a node twice") }
    }

    func run() async throws {
        if restart.methodCount == 1 { try await restartNodes() }
        guard finalize, !dryRun || restart.methodCount == 0 else { return }
        try await cluster.withClient { client in Console.line(try await FeatureLevelRise(client).finalize(isDryRun: dryRun)) }
    }

    private func restartNodes() async throws {
        try await cluster.withClient { client in
            let view = try await client.retrying { () async throws(KafkaClientError) in try await client.wholeCluster() }
            try view.requireDirectListener()
            try await client.requireAllTopics()
            try await FeatureLevelRise(client).requireRollingUpgrade()
            let all = view.brokers.map(\.id)
            if let stranger = nodes.first(where: { !all.contains($0) }) {
                throw ValidationError("--node \(stranger): the cluster has nodes \(UpgradeRun.list(all))")
            }
            let chosen = nodes.isEmpty ? all : nodes
            if !settingsFixed { try await UpgradeSettingsCheck(client, note: Console.note).requireStartable(chosen) }
            let lines = try restart.lines(for: chosen.compactMap(view.broker))
            let file = dryRun ? nil : try UpgradeFile(locking: stateFile)
            var entry = UpgradeFile.Entry(clusterID: view.clusterID, command: restart.template)
            if let earlier = try UpgradeFile.read(stateFile) {
                try entry.resume(earlier, chosen: chosen, all: all, fromStart: fromStart)
                Console.line("resuming the upgrade in \(stateFile); nodes done: \(UpgradeRun.list(entry.progress.done))")
            }
            if !restart.compose.isEmpty, !dryRun {
                let services = chosen.compactMap(view.broker).map(restart.service(of:))
                try ComposeSetup(files: restart.compose).run(for: services, show: Console.line)
            }
            let rules = UpgradeCourse.Rules(patience: .seconds(patience), settleTime: .seconds(settle), allowsOutage: allowOutage)
            var run = UpgradeRun(
                UpgradeCourse(nodes: chosen, progress: entry.progress, rules: rules), entry: entry, lines: lines, view: view,
                client: client, finalizes: finalize, show: Console.line, note: Console.note)
            let isDone = if let file { try await run.carryOut(file) } else { await run.preview() }
            await run.close()
            if !isDone { throw ExitCode(1) }
        }
    }
}
