import ArchiveService
import Mirror
import MirrorLinks
package import Node
import Publishing
import RegistryService
import ShareGroups

/// The features of a node. Their services are created, and get their turns, in this order. Changing it changes the simulator's runs.
package let allFeatures: [any NodeFeature.Type] = [
    ShareGroupFeature.self,
    ArchiveFeature.self,
    PublishingFeature.self,
    RecoveryPointFeature.self,
    RegistryFeature.self,
    MirrorFeature.self,
    LinkFeature.self,
]
