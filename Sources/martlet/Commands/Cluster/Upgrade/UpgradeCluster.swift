import ArgumentParser
import KafkaClient

struct UpgradeCluster: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "upgrade", abstract: "Restart one node after the other, into another release or other settings, while clients go on.",
        discussion: """
            Each node is drained, restarted, waited for until the cluster is whole, activated and watched. At the first doubt it stops, says why, \
            and ends with status 1. It may be ended at any time: the same command goes on where it was.

            {id} stands for a node's id, {host} for the host that it advertises.

            When the last node has a new release, the feature level rises and there is no way back. To keep it, leave a node out with --node, or \
            start the nodes with MARTLET_FEATURE_LEVEL_MAX.

            EXAMPLES
              martlet cluster upgrade --ssh 'root@{host}' --install 'apt-get install -y /tmp/martlet.deb'
              martlet cluster upgrade --ssh 'admin@kafka-{id}' --sudo --node 1 --dry-run
              martlet cluster upgrade --compose docker/compose.yaml --bootstrap SSL://127.0.0.1:9093 --tls-ca ca.pem
              martlet cluster upgrade --command 'cluster/stop {id}; cluster/start {id}'
            """)

    @OptionGroup var cluster: ClusterOptions

    @OptionGroup var restart: RestartOptions

    @Option(
        name: .customLong("node"), help: ArgumentHelp("Only this node; may stand more than once, and gives the order.", valueName: "id"))
    var nodes: [Int32] = []

    @Option(help: ArgumentHelp("How long a node may take to be drained, and to restart and catch up.", valueName: "seconds"))
    var patience = 300

    @Option(help: ArgumentHelp("How long a node is watched before the next one's turn.", valueName: "seconds")) var settle = 10

    @Flag(help: "Go on although clients must wait: with fewer than three nodes, or topics with fewer than three replicas.")
    var allowOutage = false

    @Option(help: ArgumentHelp("Where the progress is kept until all is done.", valueName: "file"), completion: .file())
    var stateFile = "martlet-upgrade.state"

    @Flag(help: "Restart also the nodes that an unfinished upgrade has done.") var fromStart = false

    @Flag(help: "Check the cluster and print the commands; change nothing.") var dryRun = false

    func validate() throws {
        for (name, seconds) in [("--patience", patience), ("--settle", settle)] where !(1...86_400).contains(seconds) {
            throw ValidationError("\(name) \(seconds): expected 1 to 86400 seconds")
        }
        guard Set(nodes).count == nodes.count else { throw ValidationError("--node names a node twice") }
    }

    func run() async throws {
        try await cluster.withClient { client in
            let view = try await client.retrying { () async throws(KafkaClientError) in try await client.wholeCluster() }
            let all = view.brokers.map(\.id)
            if let stranger = nodes.first(where: { !all.contains($0) }) {
                throw ValidationError("--node \(stranger): the cluster has nodes \(UpgradeRun.list(all))")
            }
            let chosen = nodes.isEmpty ? all : nodes
            let lines = try restart.lines(for: chosen.compactMap(view.broker))
            let file = dryRun ? nil : try UpgradeFile(locking: stateFile)
            var entry = UpgradeFile.Entry(clusterID: view.clusterID, command: restart.template)
            if let earlier = try UpgradeFile.read(stateFile) {
                try entry.resume(earlier, chosen: chosen, all: all, fromStart: fromStart)
                Console.line("going on with the upgrade in \(stateFile); nodes done: \(UpgradeRun.list(entry.progress.done))")
            }
            let rules = UpgradeCourse.Rules(patience: .seconds(patience), settleTime: .seconds(settle), allowsOutage: allowOutage)
            var run = UpgradeRun(
                client: client, lines: lines, entry: entry, course: UpgradeCourse(nodes: chosen, progress: entry.progress, rules: rules),
                watch: UpgradeWatch(view, options: client.options))
            let isDone = if let file { try await run.carryOut(file) } else { await run.preview() }
            await run.watch.close()
            if !isDone { throw ExitCode(1) }
        }
    }
}
