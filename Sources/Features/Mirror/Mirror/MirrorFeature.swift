package import ClusterMetadata
import Environment
package import FeatureInterfaces
package import Gateway
package import Node
import Raft
package import Storage

/// Copies the partitions of mirrored topics.
package struct MirrorFeature: NodeFeature, ImportingFeature {
    package static var partitionSection: (any FeatureSection.Type)? { MirrorSection.self }
    package static var metrics: (any FeatureMetrics.Type)? { MirrorMetrics.self }
    package static var importer: any ImportServer.Type { ImportSource.self }

    private let rates = MirrorRates()
    private let memory: MirrorMemory

    package init(_ localNode: LocalNode) { memory = MirrorMemory(localNode.limits.memory, cores: localNode.coreCount) }

    package static func configure(
        _ partition: inout PartitionSettings, of topic: TopicRecord, _ settings: TopicSettings, in image: MetadataImage
    ) {
        guard let mirror = image.mirrors[topic.id] else { return }
        partition.copyEpochMin = mirror.epochMin
        let isMirror = mirror.phase.followsSource || mirror.phase.isPromoted
        partition.features[.mirroring] = PartitionLink(mirroredSince: isMirror ? mirror.mirroredSince : 0)
    }

    package func makeServices(_ context: CoreContext) -> [(any CoreService)?] { [MirrorStarter(context, rates: rates, memory: memory)] }
}

private struct PartitionLink: FeatureSettings {
    let mirroredSince: UInt64
    let needsTurns = false
}

extension PartitionSettings {
    /// Whether the topic is or was part of a link to another cluster.
    var isLinked: Bool { features[.mirroring] != nil }
    /// The serial of the state with which the topic last became a mirror; 0 if it is none.
    var mirroredSince: UInt64 { features[.mirroring].flatMap { $0 as? PartitionLink }?.mirroredSince ?? 0 }
}

/// Creates a core's ``MirrorHost`` when the cluster first has a mirrored topic.
private final class MirrorStarter: FeatureObserver {
    private let context: CoreContext
    private let rates: MirrorRates
    private let memory: MirrorMemory
    private(set) var host: MirrorHost?

    init(_ context: CoreContext, rates: MirrorRates, memory: MirrorMemory) {
        self.context = context
        self.rates = rates
        self.memory = memory
        context.engine.observeRoles(for: MirrorSection.slot) { [unowned self] in start().roleChanged($0) }
    }

    func metadataChanged(_ delta: MetadataDelta, _ image: MetadataImage) {
        (delta.topicsMirrored.isEmpty ? host : start())?.metadataChanged(delta)
    }

    func firstTerm(of topic: TopicRecord, in image: MetadataImage) -> Term? {
        image.mirrors[topic.id].map { Term(UInt64(MirrorHost.firstEpoch(of: $0))) }
    }

    var metrics: (any Sendable)? { host.map { MirrorCoreMetrics(partitions: $0.reports, traffic: $0.traffic) } }

    private func start() -> MirrorHost {
        if let host { return host }
        let started = MirrorHost(
            node: context.nodeID, gateway: context.gateway, engine: context.engine, connector: context.configuration.sourceConnector,
            rates: rates, memory: memory, limits: context.limits)
        host = started
        return started
    }
}

private struct MirrorCoreMetrics {
    var partitions: [MirroredPartitionReport]
    var traffic: [String: MirrorTraffic]
}

extension CoreReport {
    var mirrors: [MirroredPartitionReport] { metrics(MirrorCoreMetrics.self)?.partitions ?? [] }
    var mirrorTraffic: [String: MirrorTraffic] { metrics(MirrorCoreMetrics.self)?.traffic ?? [:] }
}

extension NodeCore {
    /// Nil until the cluster has a mirrored topic.
    package var mirrors: MirrorHost? { service(MirrorStarter.self).host }
}
