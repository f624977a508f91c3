import ClusterMetadata
import Environment
import Foundation
import Node
import NodeConfig

/// Reports to the program that started a node that it serves clients, and on which ports (`ready-file`). The report is one line of JSON.
struct ReadyFile {
    private struct Report: Encodable {
        struct Listener: Encodable {
            var name: String
            var securityProtocol: String
            /// The bind address.
            var host: String
            var port: UInt16
            var advertised: String
        }

        var nodeID: Int32
        var clusterID: String
        var pid: Int32
        /// The advertised address of the first listener.
        var bootstrap: String
        var listeners: [Listener]
        /// The URL of the admin port.
        var admin: String
        /// The address advertised to other nodes; nil without peers.
        var peer: String?
        /// The URL of the schema registry; nil if it is off.
        var schemaRegistry: String?
    }

    private static let standardOutput = "-"

    private let path: String

    /// Removes the report of an earlier run, so that nobody takes it for this node's.
    init(_ path: String) throws {
        self.path = path
        try remove()
    }

    /// The file appears with its whole content.
    func write(_ options: ServeOptions, _ node: Node) throws {
        let image = node.gateway.metadata.current
        func advertised(_ listener: String) -> String? {
            image.nodes[node.configuration.id]?.endpoint(listener: listener).map { HostPort(host: $0.host, port: $0.port).description }
        }
        let listeners = options.listeners.map { listener -> Report.Listener in
            let transport = listener.security == .plaintext ? "PLAINTEXT" : "SSL"
            return Report.Listener(
                name: listener.name, securityProtocol: listener.login == nil ? transport : "SASL_\(transport)", host: listener.address.host,
                port: listener.address.port, advertised: advertised(listener.name) ?? listener.address.description)
        }
        let report = Report(
            nodeID: node.configuration.id.rawValue, clusterID: "\(image.clusterID)", pid: getpid(), bootstrap: listeners[0].advertised,
            listeners: listeners, admin: "\(options.admin.tls == nil ? "http" : "https")://\(options.admin.listen)",
            peer: advertised(Endpoint.peers), schemaRegistry: options.registry?.url)
        let encoder = JSONEncoder()
        encoder.outputFormatting = [.sortedKeys, .withoutEscapingSlashes]
        let line = try encoder.encode(report) + Data("\n".utf8)
        do {
            if path == Self.standardOutput {
                try FileHandle.standardOutput.write(contentsOf: line)
            } else {
                try line.write(to: URL(fileURLWithPath: path), options: .atomic)
            }
        } catch {
            throw problem("cannot be written: \(error.localizedDescription)")
        }
    }

    /// Call it when the node stops serving clients.
    func remove() throws {
        var figures = stat()
        guard path != Self.standardOutput, lstat(path, &figures) == 0 else { return }
        guard figures.st_mode & S_IFMT == S_IFREG else { throw problem("is not a regular file: for standard output, use -") }
        guard unlink(path) == 0 || errno == ENOENT else { throw problem("cannot be removed: \(String(cString: strerror(errno)))") }
    }

    private func problem(_ text: String) -> ConfigurationError { ConfigurationError("\(OwnKey.readyFile.rawValue)=\(path) \(text)") }
}
