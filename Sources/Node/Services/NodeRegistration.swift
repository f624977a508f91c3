import ClusterMetadata
import Environment

/// What a node has to put into the metadata besides its record: its security settings, and the first user.
struct Registration {
    private let node: NodeID
    private let security: NodeSecurity?
    private let firstUser: FirstUser?

    init(of node: Node) {
        self.node = node.configuration.id
        security = node.gateway.security
        firstUser = node.awaitsFirstUser ? node.configuration.firstUser : nil
    }

    /// The commands that are still missing from the image.
    func commands(for image: MetadataImage) -> [MetadataCommand] {
        guard image.nodes[node] != nil else { return [] }
        let registration = security.flatMap { image.registration(of: $0, on: node) }
        return (registration.map { [$0] } ?? []) + (firstUser?.creation(in: image) ?? [])
    }
}
