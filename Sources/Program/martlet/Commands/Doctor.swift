import ArgumentParser
import ClusterTools
import KafkaClient

struct Doctor: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        abstract: "Connect as a client does, and diagnose problems.",
        discussion: """
            Run it where the clients run. It connects to the given addresses, then to each node at its advertised address, and \
            checks names, ports, TLS, authentication and clocks. It also lists every problem that martlet cluster status does. It \
            changes nothing. It waits at most 5 seconds for each response, or less with --timeout. Exits with status 0 if all is \
            well, with 1 if something needs attention, and with 3 if it found nothing but could not check everything.

            It works with any server that speaks the Kafka protocol. Only Martlet's nodes report their problems, clocks and \
            connections, so the best status for another server is 3.

            EXAMPLES
              martlet doctor
              martlet doctor --bootstrap broker1.example.com:9092,broker2.example.com:9092
              martlet doctor --bootstrap SSL://broker1.example.com:9093 --tls-ca ca.pem
              martlet doctor --output json --bootstrap broker1.example.com:9092
            """)

    @OptionGroup var cluster: ClusterOptions

    @Option(name: .shortAndLong, help: "table (text) or json.") var output: OutputFormat = .table

    private struct Page: Encodable {
        var isWell: Bool
        var isComplete: Bool
        var note: String?
        var clusterID: String?
        var nodes: [Diagnosis.Node]
        var findings: [Finding]
    }

    func run() async throws {
        var options = try await cluster.settledClient()
        let patience = min(options.requestTimeout, .seconds(5))
        options.connectTimeout = patience
        options.requestTimeout = patience
        options.retryTimeout = patience
        let examination = Examination(addresses: try cluster.addresses(), options: options)
        var facts = await examination.facts()
        facts.lostMajority = await examination.lostMajority(facts)
        let diagnosis = Diagnosis(facts)
        switch output {
        case .json:
            try Console.json(
                Page(
                    isWell: diagnosis.isWell, isComplete: !diagnosis.nodes.isEmpty && diagnosis.note == nil, note: diagnosis.note,
                    clusterID: diagnosis.clusterID, nodes: diagnosis.nodes, findings: diagnosis.findings))
        case .table: for line in diagnosis.lines { Console.line(line) }
        }
        if !diagnosis.isWell { throw diagnosis.findings.isEmpty ? ClusterStatus.incomplete : ExitCode(1) }
    }
}
