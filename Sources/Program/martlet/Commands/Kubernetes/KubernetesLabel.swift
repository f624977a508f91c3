import ArgumentParser
import Foundation
import HTTPFetch

/// The Helm chart sets racks with it. Before Kubernetes 1.35, a pod can learn its zone only from the API.
struct KubernetesLabel: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "kubernetes-label", abstract: "Print a label of a Kubernetes node, or nothing if it lacks the label.",
        discussion: """
            EXAMPLES
              martlet kubernetes-label worker-1 topology.kubernetes.io/zone --host kubernetes.default.svc --port 443 --credentials /api
            """,
        shouldDisplay: false)

    @Argument(help: "The Kubernetes node's name.") var machine: String
    @Argument(help: "The label's key.") var label: String
    @OptionGroup var api: KubernetesOptions

    private struct Resource: Decodable {
        struct Metadata: Decodable {
            var labels: [String: String]?
        }

        var metadata: Metadata
    }

    func run() async throws {
        let request = try api.request("/api/v1/nodes/\(machine)")
        let response: HTTPCall.Response
        do throws(HTTPCall.Failure) {
            response = try await request.send()
            guard response.status == 200 else { throw .other("status \(response.status): \(response.text)") }
        } catch {
            throw HTTPCall.Failure.other("cannot get Kubernetes node \(machine): \(error). To do without racks, set rack.enabled=false")
        }
        guard let value = try JSONDecoder().decode(Resource.self, from: Data(response.text.utf8)).metadata.labels?[label] else {
            return Console.note("Kubernetes node \(machine) has no label \(label)")
        }
        Console.line(value)
    }
}
