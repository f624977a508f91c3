import Environment
import Testing

@testable import ClusterMetadata

struct MetadataContractTests {
    private static let partitions = [ConfigUpdate(name: "num.partitions", value: "3")]
    private static let commands: [MetadataCommand] = [
        .setBrokerConfigs(node: MetadataImage.clusterDefaults, partitions),
        .setBrokerConfigs(node: NodeID(1), partitions),
        .setGroupConfigs(group: "workers", [ConfigUpdate(name: "share.auto.offset.reset", value: "earliest")]),
        .allocateProducerIDs(node: NodeID(1), next: 1000),
        .raiseFeatureLevel(FeatureLevel.recoveryNotices),
    ]

    @Test(arguments: commands.indices) func aCommandChangesTheArchivesManifestOnlyIfItsContractSaysSo(index: Int) {
        let (command, broker) = (Self.commands[index], BrokerSettings(staticConfigs: [:]))
        var image = MetadataImage()
        let before = ClusterManifest(of: image, broker: broker)
        image.replay(command)
        let isArchived: Bool = ClusterManifest(of: image, broker: broker) != before
        let isPromised: Bool = command.state?.contract.archiving == ReplicatedState.Archiving.clusterManifest
        #expect(isArchived == isPromised)
    }
}
