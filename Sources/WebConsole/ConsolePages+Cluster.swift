import Authentication
import Authorization
import Browsing
import ClusterTools
import Environment
import KafkaClient
import KafkaMessages
import KafkaProtocol

// The pages about the whole cluster: its nodes, transactions, users and ACLs.

extension ConsolePages {
    struct ClusterPage: Encodable {
        struct Disk: Encodable {
            var node: Int32
            var totalBytes: Int64
            var freeBytes: Int64
            var recordBytes: Int64
        }

        struct Lack: Encodable {
            var what: String
            var place: ClusterReport.Partition
        }

        /// Without its lists of partitions. `lacking` holds one page of those.
        var report: ClusterReport
        var isWell: Bool
        var isComplete: Bool
        var findings: [Finding]
        var disks: [Disk]
        var lacking: [Lack]
        var paging: Paging
        var notes: [String]
    }

    func cluster() async throws -> ClusterPage {
        var report = try await client.report()
        // The report does not reconnect after a connection has closed. Use a new client next time, because the node may be back.
        if report.nodes.contains(where: { $0.problem != nil }) { await guest.viewer.replace(client) }
        var notes: [String] = []
        var disks: [ClusterPage.Disk] = []
        let brokers = report.singleAddress == nil ? report.nodes.filter { $0.problem == nil }.map(\.id) : [NodeID.singleAddress.rawValue]
        for broker in brokers {
            disks += await part("disk usage of node \(broker) is unavailable", &notes) { try await self.disks(of: broker) } ?? []
        }
        let findings = await guest.viewer.findings(given: report, client)
        let isWell = report.isWell && findings.isEmpty
        let kinds = [("a leader", report.withoutLeader), ("a majority", report.withoutMajority), ("a replica", report.underReplicated)]
        let lacking = kinds.flatMap { what, places in places.map { ClusterPage.Lack(what: what, place: $0) } }
        (report.withoutLeader, report.withoutMajority, report.underReplicated) = ([], [], [])
        let paging = try Paging(query, total: lacking.count)
        return ClusterPage(
            report: report, isWell: isWell, isComplete: report.isComplete, findings: findings, disks: disks,
            lacking: paging.rows(of: lacking), paging: paging, notes: notes)
    }

    /// Empty if the user lacks Describe on the cluster.
    private func disks(of broker: Int32) async throws -> [ClusterPage.Disk] {
        let directories = try await client.send(DescribeLogDirsRequest.with { $0.topics = nil }, to: .node(broker)).results
        return directories.filter(\.errorCode.isNone).map { directory in
            // The broker of a single-address listener has the directories of all nodes, as in `node-2:/var/lib/martlet`.
            let named = broker == NodeID.singleAddress.rawValue ? Int32(directory.logDir.dropFirst(5).prefix { $0 != ":" }) : nil
            let node = named ?? broker
            let bytes = directory.topics.reduce(Int64(0)) { $1.partitions.reduce($0) { $0 + $1.partitionSize } }
            return ClusterPage.Disk(node: node, totalBytes: directory.totalBytes, freeBytes: directory.usableBytes, recordBytes: bytes)
        }
    }

    struct SettingRow: Encodable {
        var name: String
        /// Nil if the setting has no value, or is a secret.
        var value: String?
        /// Kafka's number for the config source (KIP-226).
        var source: Int8

        init(_ config: DescribeConfigsResponse.DescribeConfigsResourceResult) {
            (name, value, source) = (config.name, config.value, config.configSource)
        }
    }

    struct NodePage: Encodable {
        struct Led: Encodable {
            var topic: String
            var partitions: [Int32]
        }

        var leads: [Led]
        var paging: Paging
        var settings: [SettingRow]?
        var notes: [String]
    }

    func node() async throws -> NodePage {
        let view = try await client.wholeCluster()
        guard let id = try query.index("name"), view.broker(id) != nil else {
            if view.isSingleAddress { throw ConsoleProblem(.notFound, "the console uses a single-address listener, which hides the nodes") }
            throw ConsoleProblem(.notFound, "the cluster has no node \(try query.text("name"))")
        }
        let leads = view.topics.map { NodePage.Led(topic: $0.name, partitions: $0.partitions.filter { $0.leader == id }.map(\.index)) }
            .filter { !$0.partitions.isEmpty }
        let paging = try Paging(query, total: leads.count)
        var notes: [String] = []
        let settings = await part("settings are not shown", &notes) { try await client.nodeConfigs(id).map(SettingRow.init) }
        return NodePage(leads: paging.rows(of: leads), paging: paging, settings: settings, notes: notes)
    }

    struct TransactionsPage: Encodable {
        /// The oldest first.
        var open: [TransactionLine]
        var paging: Paging
        var heldBack: [HeldBack]
        var notes: [String]
    }

    func transactions() async throws -> TransactionsPage {
        let topics = try await client.cluster(topics: nil).topics
        let open = try await client.openTransactions().sorted { $0.startedAtMs ?? .max < $1.startedAtMs ?? .max }
        let paging = try Paging(query, total: open.count)
        var notes: [String] = []
        // Query all partitions, because a transaction that no coordinator knows also blocks consumers.
        let places = topics.flatMap { topic in topic.partitions.filter { $0.leader >= 0 }.map { TopicPartition(topic.name, $0.index) } }
        let held = await part("blocked consumers cannot be shown", &notes) {
            try await client.heldBack(in: client.offsets(of: .latest, in: places))
        }
        return TransactionsPage(open: paging.rows(of: open).map { TransactionLine($0) }, paging: paging, heldBack: held ?? [], notes: notes)
    }

    struct AccessPage: Encodable {
        struct User: Encodable {
            var name: String
            var mechanisms: [String]
        }

        struct Rule: Encodable {
            var principal: String
            var allows: Bool
            var operation: String
            var resource: String
            var host: String
        }

        /// Only the requested one of `users` and `rules` is set.
        var users: [User]?
        var rules: [Rule]?
        var paging: Paging
    }

    func access() async throws -> AccessPage {
        let needle = Needle(query["search"] ?? "")
        if try query.choice("tab", of: "users", "rules") == "users" {
            let users = try await client.users().filter { needle.isIn($0.name) }
            let paging = try Paging(query, total: users.count)
            let rows = paging.rows(of: users).map { AccessPage.User(name: $0.name, mechanisms: $0.mechanisms.map(\.mechanism.name)) }
            return AccessPage(users: rows, paging: paging)
        }
        let rules = try await client.rules().filter { needle.isIn($0.principal.text) || needle.isIn($0.resource.name.text) }
        let paging = try Paging(query, total: rules.count)
        let rows = paging.rows(of: rules).map { rule in
            AccessPage.Rule(
                principal: rule.principal.text, allows: rule.permission == .allow, operation: "\(rule.operation)",
                resource: "\(rule.resource)", host: rule.host.text)
        }
        return AccessPage(rules: rows, paging: paging)
    }
}
