import ArgumentParser

struct Cluster: ParsableCommand {
    static let configuration = CommandConfiguration(
        abstract: "Show a cluster's status, manage its nodes and change their settings.",
        discussion: """
            EXAMPLES
              martlet cluster status
              martlet cluster status --output json --bootstrap broker.example.com:9092
              martlet cluster init --data-dir /var/lib/martlet
              martlet cluster nodes
              martlet cluster drain 2
              martlet cluster transfer --to 3 --topic orders
              martlet cluster add-node 4
              martlet cluster remove-node 1
              martlet cluster balance --dry-run
              martlet cluster upgrade --ssh 'root@{host}'
              martlet cluster recover
              martlet cluster configure log.retention.ms=86400000
            """,
        subcommands: [
            InitCluster.self, ClusterStatus.self, ClusterNodes.self, DrainNode.self, ActivateNode.self, TransferLeaders.self, AddNode.self,
            RemoveNode.self,
            BalanceNodes.self, CheckBackup.self, RecoverGroups.self, ConfigureCluster.self, UpgradeCluster.self,
        ])
}

/// The JSON output of a command that changes a node's state.
struct NodeChange: Encodable, Equatable {
    var node: Int32
    var state: String

    /// Prints the change in the requested format.
    func report(_ output: OutputFormat, _ text: String) throws {
        switch output {
        case .json: try Console.json(self)
        case .table: Console.line(text)
        }
    }
}
