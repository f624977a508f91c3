public import Authentication
import Replication

/// The SCRAM user that a node creates in a cluster that has none, as `kafka-storage.sh format --add-scram` does.
public struct FirstUser: Sendable {
    public var name: String
    public var credentials: [ScramMechanism: ScramCredential]

    public init(name: String, credentials: [ScramMechanism: ScramCredential]) {
        self.name = name
        self.credentials = credentials
    }

    /// The commands that create the user. None if the cluster has had a user, so a changed password or a deleted user is not restored.
    public func creation(in image: MetadataImage) -> [MetadataCommand] {
        guard image.featureLevel >= FeatureLevel.users, image.users.isEmpty, !image.security.hasHadUsers else { return [] }
        return credentials.sorted { $0.key.rawValue < $1.key.rawValue }.map { .setCredential(user: name, $0.key, $0.value) }
    }

    public func exists(in image: MetadataImage) -> Bool { image.users[name] != nil }

    /// Whether the cluster has these very credentials. Their salt is random, so no other process has made them.
    public func wasCreatedHere(in image: MetadataImage) -> Bool { image.users[name] == credentials }
}
