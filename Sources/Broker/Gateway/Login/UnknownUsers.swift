import Authentication
import ClusterMetadata
import Environment

/// Creates fake SCRAM credentials for unknown names, so that the server's first message does not reveal which users exist.
///
/// The salt must be the same on all nodes and after restarts, and a client must not be able to compute it. Its key is therefore derived
/// from the random ids of the cluster's first data directories. The metadata keeps them permanently, and reading them requires Describe on
/// the cluster, which also allows listing the users. Stored credentials are not used: a salt derived from one would let anybody test
/// guesses of that password offline.
struct UnknownUsers: Sendable {
    private let secret: String

    /// - Parameter settings: the node's static settings. The secret of delegation tokens, if there is one, strengthens the key.
    init(_ metadata: MetadataImage, settings: [String: String]) {
        let first = metadata.directories.values.compactMap(\.first)
        let earliest = first.map(\.since).min()
        let ids = first.filter { $0.since == earliest }.map(\.directory).sorted()
        let key = BrokerConfigs.delegationTokenSecretKey.value(in: settings)
        secret = "\(metadata.clusterID) \(ids.map { String($0) }.joined(separator: ",")) \(key)"
    }

    func credential(of user: String, _ mechanism: ScramMechanism) -> ScramCredential { .ofNobody(user, mechanism, secret: secret) }
}
