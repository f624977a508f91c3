import ArgumentParser
import KafkaClient
import NodeConfig

/// How to restart a node. Every method results in one shell command.
struct RestartOptions: ParsableArguments {
    @Option(help: ArgumentHelp("Restart with systemd over ssh, for example root@{host} or kafka-{id}.", valueName: "destination"))
    var ssh: String?

    @Option(help: ArgumentHelp("With --ssh: the systemd unit. Default: martlet.", valueName: "name")) var unit: String?

    @Option(help: ArgumentHelp("With --ssh: a command to run on the host before the restart, to install the release.", valueName: "line"))
    var install: String?

    @Flag(help: "With --ssh: run both through sudo, which must not ask for a password.") var sudo = false

    @Option(
        help: ArgumentHelp("Restart with Docker Compose, using this file; may be repeated.", valueName: "file"), completion: .file())
    var compose: [String] = []

    @Option(help: ArgumentHelp("With --compose: a node's service. Default: martlet-{id}.", valueName: "name")) var service: String?

    @Option(help: ArgumentHelp("Restart with this command, which sh runs on this machine.", valueName: "line")) var command: String?

    static let missingMethod = ValidationError("choose how to restart a node: give exactly one of --ssh, --compose and --command")

    var methodCount: Int { [ssh, compose.first, command].count { $0 != nil } }

    func validate() throws {
        guard methodCount <= 1 else { throw Self.missingMethod }
        if [ssh, unit, install, service, command].contains("") {
            throw ValidationError("--ssh, --unit, --install, --service and --command cannot be empty")
        }
        if ssh == nil, unit != nil || install != nil || sudo { throw ValidationError("--unit, --install and --sudo need --ssh") }
        if compose.isEmpty, service != nil { throw ValidationError("--service needs --compose") }
        for file in compose {
            if let problem = FileProblem(file) { throw ValidationError("--compose \(file): \(problem)") }
        }
    }

    private var serviceTemplate: String { service ?? "martlet-{id}" }

    /// The Compose service of a node.
    func service(of node: ClusterView.Broker) -> String {
        serviceTemplate.replacing("{id}", with: "\(node.id)").replacing("{host}", with: node.address.host)
    }

    /// The shell command, with the placeholders `{id}` and `{host}`.
    var template: String {
        if let command { return command }
        guard let ssh else {
            // Without --force-recreate a container whose image and settings are the same would stay as it is.
            let up = ["up", "--detach", "--no-deps", "--force-recreate", serviceTemplate]
            return Self.line(["docker", "compose"] + compose.flatMap { ["--file", $0] } + up)
        }
        let steps = (install.map { [["sh", "-c", $0]] } ?? []) + [["systemctl", "restart", unit ?? "martlet"]]
        let remote = steps.map { Self.line((sudo ? ["sudo", "-n"] : []) + $0) }.joined(separator: " && ")
        return Self.line(["ssh", "-o", "BatchMode=yes", "--", ssh, remote])
    }

    /// The shell command for each node.
    func lines(for nodes: [ClusterView.Broker]) throws(KafkaClientError) -> [Int32: String] {
        var lines: [Int32: String] = [:]
        for node in nodes {
            let host = node.address.host
            // The host comes from the network and is passed to a shell, so it must be validated.
            guard !template.contains("{host}") || (Self.isPlain(host, besides: ".-_:") && !host.hasPrefix("-")) else {
                throw .invalid("node \(node.id) advertises '\(host)', which is not a valid host name to substitute for {host}")
            }
            let line = template.replacing("{id}", with: "\(node.id)").replacing("{host}", with: host)
            if let other = lines.first(where: { $0.value == line })?.key {
                throw .invalid(
                    "nodes \(other) and \(node.id) would be restarted by the same command; use {id} to distinguish them: \(line)")
            }
            lines[node.id] = line
        }
        return lines
    }

    private static func line(_ words: [String]) -> String {
        words.map { isPlain($0, besides: ".-_:/@={}") ? $0 : "'" + $0.replacing("'", with: #"'\''"#) + "'" }.joined(separator: " ")
    }

    private static func isPlain(_ word: String, besides marks: String) -> Bool {
        !word.isEmpty && word.allSatisfy { $0.isASCII && ($0.isLetter || $0.isNumber || marks.contains($0)) }
    }
}
