package import Node

#if WITH_MIRROR
    import Mirror
    import MirrorLinks
#endif
#if WITH_OFFSETSTOPIC
    import OffsetsExport
#endif
#if WITH_REGISTRY
    import RegistryService
#endif
#if WITH_SEAWEEDMQ
    import Publishing
#endif
#if WITH_SHAREGROUPS
    import ShareGroups
#endif
#if WITH_TIEREDSTORAGE
    import ArchiveService
#endif

/// The features that Package.swift lists. Their services are created, and get their turns, in this order. Changing it changes the
/// simulator's runs.
package let allFeatures: [any NodeFeature.Type] = {
    var features: [any NodeFeature.Type] = []
    #if WITH_SHAREGROUPS
        features.append(ShareGroupFeature.self)
    #endif
    #if WITH_TIEREDSTORAGE
        features.append(ArchiveFeature.self)
    #endif
    #if WITH_SEAWEEDMQ
        features.append(PublishingFeature.self)
    #endif
    #if WITH_TIEREDSTORAGE
        features.append(RecoveryPointFeature.self)
    #endif
    #if WITH_REGISTRY
        features.append(RegistryFeature.self)
    #endif
    #if WITH_MIRROR
        features.append(MirrorFeature.self)
        features.append(LinkFeature.self)
    #endif
    #if WITH_OFFSETSTOPIC
        features.append(OffsetsTopicFeature.self)
    #endif
    return features
}()
