import ArgumentParser
import Authorization
import DisplayText
import Foundation
import KafkaClient

struct RefusedAccess: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "refused", abstract: "List operations that were recently denied to clients.",
        discussion: """
            With authorizer.trial=true a denied operation is listed but still carried out, so you can test ACLs before you enforce \
            them. Each node keeps up to 1,000 different denials since it started. Beyond that it drops the oldest ones of the \
            principals that have the most, and this command says how many.

            EXAMPLES
              martlet acls refused
            """)

    @OptionGroup var cluster: ClusterOptions

    @Option(name: .shortAndLong, help: "table or json.") var output: OutputFormat = .table

    private struct Line: Encodable {
        var node: Int32
        var principal: String
        var host: String
        var operation: String
        var resource: String
        var times: Int
        var last: String
        var isTrial: Bool
    }

    func run() async throws {
        let lines = try await cluster.withClient { client in
            try await NodeAccount.all(from: client).flatMap { node, account in
                if account.refusalsDropped > 0 {
                    Console.note(
                        "node \(node) has dropped \(account.refusalsDropped) older entries, of the principals with the most denials")
                }
                return account.refusals.map { refusal in
                    let last = LogTime.text(seconds: Int(refusal.last.milliseconds / 1000))
                    return Line(
                        node: node, principal: refusal.principal, host: refusal.address, operation: "\(refusal.operation)",
                        resource: "\(refusal.resource)", times: refusal.times, last: last, isTrial: refusal.isTrial)
                }
            }
        }
        switch output {
        case .json: try Console.json(lines)
        case .table:
            Console.table(
                ["NODE", "PRINCIPAL", "HOST", "OPERATION", "RESOURCE", "TIMES", "LAST"],
                lines.map {
                    [
                        "\($0.node)", $0.principal, $0.host, $0.operation, $0.resource, "\($0.times)",
                        $0.last + ($0.isTrial ? " (not enforced)" : ""),
                    ]
                })
        }
    }
}
