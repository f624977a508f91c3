import ArgumentParser
import Foundation
import HTTPFetch
import TransportSecurity

/// How a pod reaches the Kubernetes API.
struct KubernetesOptions: ParsableArguments {
    @Option(help: "The API server's host.") var host: String
    @Option(help: "The API server's port.") var port: UInt16
    @Option(help: "The directory with a service account's token and ca.crt.") var credentials: String

    /// A request with the service account's token.
    func request(_ target: String) throws -> HTTPCall {
        let token = try String(contentsOfFile: "\(credentials)/token", encoding: .utf8).trimmingCharacters(in: .whitespacesAndNewlines)
        let tls = try TLSDialler(authorities: "\(credentials)/ca.crt")
        var request = HTTPCall(target, host: host, port: Int(port), tls: tls, timeout: .seconds(20))
        request.headers.add(name: "Authorization", value: "Bearer \(token)")
        return request
    }
}
