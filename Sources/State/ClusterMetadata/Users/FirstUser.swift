package import Authentication
import Environment

/// The SCRAM user that a node creates in a cluster that has none, as `kafka-storage.sh format --add-scram` does.
package struct FirstUser: Sendable {
    package var name: String
    package var credentials: [ScramMechanism: ScramCredential]

    package init(name: String, credentials: [ScramMechanism: ScramCredential]) {
        self.name = name
        self.credentials = credentials
    }

    /// The commands that create the user. None if the cluster has had a user, so a changed password or a deleted user is not restored.
    package func creation(in image: MetadataImage) -> [MetadataCommand] {
        guard image.users.isEmpty, !image.security.hasHadUsers else { return [] }
        return credentials.sorted { $0.key.rawValue < $1.key.rawValue }.map { .setCredential(user: name, $0.key, $0.value) }
    }

    package func exists(in image: MetadataImage) -> Bool { image.users[name] != nil }

    /// Whether the cluster has these very credentials. Their salt is random, so no other process has made them.
    package func wasCreatedHere(in image: MetadataImage) -> Bool { image.users[name] == credentials }
}
