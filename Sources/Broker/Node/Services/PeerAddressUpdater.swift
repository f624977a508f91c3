package import ClusterMetadata
package import Environment
import PeerCalls
import Replication
import Synchronization

/// The peer address of each other member that this node may dial: its registered one, or else the one in `peers`. A copy of a cluster has
/// the original's addresses in its metadata, so nothing may take them from there.
package final class DialableAddresses: Sendable {
    private let addresses = Mutex<[NodeID: Endpoint]>([:])

    package var all: [NodeID: Endpoint] { addresses.withLock { $0 } }

    fileprivate func replace(with latest: [NodeID: Endpoint]) { addresses.withLock { $0 = latest } }
}

/// Passes the registered addresses of the other nodes, and the cluster's feature level, to the peer network. Runs on the home core.
final class PeerAddressUpdater: CoreService {
    /// The file exists only on a node that has been started at new addresses. Earlier releases ignore it.
    private static let path = "former-addresses"
    private static let bytesMax = 1 << 20

    private let node: Node
    private let own: Endpoint?
    private var former: FormerAddresses

    init(_ node: Node) {
        self.node = node
        let own = node.configuration.endpoints.first { $0.listener == Endpoint.peers }
        self.own = own
        former = FormerAddresses(
            node: node.configuration.id, own: own, configured: node.configuration.peers, text: own == nil ? "" : Self.read(node.environment)
        )
        // A configured address may be newer than the checkpoint's.
        if let image = node.metadataCheckpoint?.image { passAddresses(of: image, to: node.peers.learnIfUnknown) }
    }

    func metadataChanged(_ delta: MetadataDelta, _ image: MetadataImage) {
        guard delta.nodesChanged else { return }
        node.peers.agreed(featureLevel: image.featureLevel)
        passAddresses(of: image, to: node.peers.learn)
    }

    /// The addresses that a new node may dial, sorted.
    var members: [MemberAddress] {
        var all = node.dialableAddresses.all
        all[node.configuration.id] = own
        return all.sorted { $0.key < $1.key }.map { MemberAddress(node: $0.key, endpoint: $0.value) }
    }

    /// The commands with which a copy's controller erases the original's addresses, before a node that starts empty can learn them. A
    /// node that is connected corrects its own, and one that is only down registers again when it returns.
    func removalOfFormerAddresses(in image: MetadataImage) -> [MetadataCommand] {
        // The latest changes may not have reached this service yet.
        var current = former
        let trusted = current.review(Self.addresses(in: image))
        guard !current.isEmpty else { return [] }
        let present = node.acquaintances
        return image.nodesInOrder.compactMap { record in
            guard record.id != node.configuration.id, record.endpoint(listener: Endpoint.peers) != nil, trusted[record.id] == nil,
                !present.contains(VoterID(node: record.id, directory: record.directory))
            else { return nil }
            var record = record
            record.endpoints.removeAll { $0.listener == Endpoint.peers }
            return .registerNode(record)
        }
    }

    private static func addresses(in image: MetadataImage) -> [NodeID: Endpoint] {
        image.nodes.compactMapValues { $0.endpoint(listener: Endpoint.peers) }
    }

    private func passAddresses(of image: MetadataImage, to learn: (NodeID, _ host: String, _ port: Int) -> Void) {
        let before = former
        let usable = former.review(Self.addresses(in: image))
        if former != before { save(isFirst: before.isEmpty) }
        node.dialableAddresses.replace(with: node.configuration.peers.filter { image.nodes[$0.key] != nil }.merging(usable) { $1 })
        for (other, endpoint) in usable.sorted(by: { $0.key < $1.key }) { learn(other, endpoint.host, Int(endpoint.port)) }
    }

    private static func read(_ environment: any NodeEnvironment) -> String {
        do throws(DiskError) {
            guard try environment.disk.exists(path) else { return "" }
            return String(decoding: try environment.disk.contents(path, max: bytesMax) ?? [], as: UTF8.self)
        } catch {
            environment.log(.warning, "cannot read the file `\(path)`, so this node dials all registered addresses: \(error)")
            return ""
        }
    }

    /// Blocks the core, because the file must be on disk before the node registers its new address. That happens only after a move.
    private func save(isFirst: Bool) {
        let environment = node.environment
        if isFirst {
            environment.log(
                .warning,
                "this node has a new peer address, and no node in its peers is at its registered one. It may be a copy, so it does not "
                    + "dial the registered addresses. If only this node has moved, add a running node to its peers")
        }
        do throws(DiskError) {
            if former.isEmpty {
                try environment.disk.removeIfThere(Self.path)
            } else {
                try environment.disk.replace(Self.path, with: Array(former.text.utf8))
            }
        } catch {
            guard error.kind != .syncFailed else { return environment.crash(error.description) }
            environment.log(.warning, "cannot write the file `\(Self.path)`, so a restart dials all registered addresses: \(error)")
        }
    }
}
