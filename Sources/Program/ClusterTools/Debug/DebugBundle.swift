import DisplayText
import Environment
import Foundation
import HTTPFetch
import KafkaClient
import NIOCore
import NIOHTTP1
package import NodeConfig
package import TransportSecurity

/// The content of `martlet debug bundle`: the cluster's status, and pages of every node's admin port.
package struct DebugBundle {
    /// How to request pages from the admin ports.
    package struct Access: Sendable {
        /// None, one for all addresses, or one for each.
        let tokens: [String]
        let tls: TLSDialler?
        let timeout: Duration

        package init(tokens: [String], tls: TLSDialler?, timeout: Duration) {
            self.tokens = tokens
            self.tls = tls
            self.timeout = timeout
        }
    }

    private struct Page: Sendable {
        let file: String
        let path: String
        /// How long the node needs for it.
        var seconds = 0
        /// Whether it can have the URLs of settings. Releases up to 0.5.0 do not hide their queries.
        var hasURLs = false
        /// Whether it describes the whole cluster, so that one node's is enough.
        var isShared = false
    }

    private typealias Fetched = (page: Page, result: Result<ByteBuffer, HTTPCall.Failure>)

    private struct NodeStatus: Decodable { let node: Int32 }

    /// What the bundle lacks, and why.
    package private(set) var problems: [String] = []
    private var archive = TarArchive(time: Int(Date().timeIntervalSince1970))
    /// The cluster's nodes, with the hosts that they advertise.
    private var hosts: [(node: Int32, host: String?)] = []

    package init() {}

    /// The default admin port of each node, at the host that the node advertises.
    package var defaultAddresses: [HostPort] { hosts.compactMap(\.host).map { HostPort(host: $0, port: NodeDefaults.adminPort) } }

    package mutating func add(_ report: ClusterReport) {
        hosts = report.nodes.map { ($0.id, HostPort($0.address)?.host) }
        add("cluster-status.txt", ByteBuffer(string: report.lines.joined(separator: "\n") + "\n"))
    }

    package mutating func noteMissingReport(_ error: any Error) { problems.append("the cluster's status is missing: \(error)") }

    /// Collects from all nodes at once, so that their profiles cover the same time.
    package mutating func addNodes(at addresses: [HostPort], seconds: Int, _ access: Access) async {
        let pages = [
            Page(file: "status.json", path: "/status"), Page(file: "settings.txt", path: "/debug/settings", hasURLs: true),
            Page(file: "dynamic-settings.txt", path: "/debug/configs", isShared: true),
            Page(file: "log.txt", path: "/debug/logs", hasURLs: true),
            Page(file: "metrics.txt", path: "/metrics"), Page(file: "raft.json", path: "/debug/raft"),
            Page(file: "cpu.pprof", path: "/debug/pprof/profile?seconds=\(seconds)", seconds: seconds),
            Page(file: "memory.pprof", path: "/debug/pprof/heap?seconds=\(seconds)", seconds: seconds),
        ]
        var seen: Set<HostPort> = []
        let requests = addresses.enumerated().filter { seen.insert($0.element).inserted }.map { index, address in
            let token = access.tokens.count > 1 ? access.tokens[index] : access.tokens.first
            return (address, pages.map { page in Task { () -> Fetched in (page, await Self.fetch(page, from: address, token, access)) } })
        }
        var shared: Set<String> = []
        for task in requests.flatMap({ $0.1 }) {
            if case (let page, .success) = await task.value, page.isShared { shared.insert(page.file) }
        }
        var collected: Set<Int32> = []
        for (position, (address, tasks)) in requests.enumerated() {
            var fetched: [Fetched] = []
            for task in tasks { fetched.append(await task.value) }
            fetched.removeAll { if case .failure = $0.result { shared.contains($0.page.file) } else { false } }
            let node = Self.node(in: fetched[0].result)
            // A node that is still starting has no status, but its log shows why.
            let isNamed = node.map { collected.insert($0).inserted } ?? false
            add(fetched, from: address, into: isNamed ? "node-\(node ?? 0)" : "address-\(position + 1)")
        }
        for (node, _) in hosts where !collected.contains(node) {
            problems.append("node \(node) is missing: give the address of its admin port in --admin")
        }
    }

    /// The file, which also lists the problems.
    package mutating func finish() throws -> [UInt8] {
        if !problems.isEmpty { add("problems.txt", ByteBuffer(string: problems.joined(separator: "\n") + "\n")) }
        return Array(buffer: try archive.compressed())
    }

    private mutating func add(_ path: String, _ content: ByteBuffer) { archive.add("martlet-bundle/\(path)", content) }

    private mutating func add(_ fetched: [Fetched], from address: HostPort, into folder: String) {
        var missing: [String: [String]] = [:]
        for (page, result) in fetched {
            switch result {
            case .success(let content): add("\(folder)/\(page.file)", content)
            case .failure(let failure): missing[failure.description, default: []].append(page.file)
            }
        }
        for (reason, files) in missing.sorted(by: { $0.key < $1.key }) {
            let what = files.count == fetched.count ? "nothing" : "no " + files.joined(separator: ", ")
            problems.append("the admin port at \(address) returned \(what): \(reason)")
        }
    }

    /// Nil if the page is missing, or is not the status of a node.
    private static func node(in status: Result<ByteBuffer, HTTPCall.Failure>) -> Int32? {
        do { return try JSONDecoder().decode(NodeStatus.self, from: Data(try status.get().readableBytesView)).node } catch { return nil }
    }

    private static func fetch(_ page: Page, from address: HostPort, _ token: String?, _ access: Access) async -> Result<
        ByteBuffer, HTTPCall.Failure
    > {
        var request = HTTPCall(
            page.path, host: address.host, port: Int(address.port), tls: access.tls, timeout: access.timeout + .seconds(page.seconds))
        if let token { request.headers.add(name: "Authorization", value: "Bearer \(token)") }
        let response: HTTPCall.Response
        do throws(HTTPCall.Failure) { response = try await request.send() } catch { return .failure(error) }
        switch response.status {
        case 200 where page.hasURLs: return .success(ByteBuffer(string: String(buffer: response.body).hidingURLSecrets))
        case 200: return .success(response.body)
        case 401:
            let source = "the setting admin.token, or else the file \(AdminToken.generatedFile) in its data directory"
            return .failure(.other("it requires its token, from \(source): pass that with --admin-token-file"))
        case 404: return .failure(.other("its release has no such page"))
        default: return .failure(.other("HTTP status \(response.status): \(response.text.prefix(300))"))
        }
    }
}
