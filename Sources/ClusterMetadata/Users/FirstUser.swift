public import Authentication

/// The SCRAM user that a node creates in a cluster that has none, as `kafka-storage.sh format --add-scram` does.
public struct FirstUser: Sendable {
    public var name: String
    public var credentials: [ScramMechanism: ScramCredential]

    public init(name: String, credentials: [ScramMechanism: ScramCredential]) {
        self.name = name
        self.credentials = credentials
    }

    /// The commands that create the user. None if the cluster has any user, so a changed password or a deleted user is never restored.
    public func creation(in image: MetadataImage) -> [MetadataCommand] {
        guard image.featureLevel >= FeatureLevel.users, image.users.isEmpty else { return [] }
        return credentials.sorted { $0.key.rawValue < $1.key.rawValue }.map { .setCredential(user: name, $0.key, $0.value) }
    }
}
