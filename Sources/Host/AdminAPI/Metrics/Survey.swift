import ClusterMetadata
import Environment
import Node
import Storage

/// The data for one metrics page, gathered from the cores and from other nodes.
struct Survey: Sendable {
    private static let groupNameBytesMax = 512

    let node: Node
    let version: String
    let isReady: Bool
    let image: MetadataImage
    let cores: [CoreReport]
    /// Consumer groups that are coordinated here, the most active first.
    let groups: [GroupFigures]
    /// Groups that get no series of their own, because each series would repeat a very long name.
    let groupsWithLongNames: [GroupFigures]
    /// Read after the committed offsets in ``groups``.
    var partitions: [RaftGroupID: PartitionReport] = [:]
    /// Measured after ``partitions``.
    var lags: Lags

    init(node: Node, version: String, isReady: Bool, cores: [CoreReport], seriesMax: Int) {
        self.node = node
        self.version = version
        self.isReady = isReady
        image = node.gateway.metadata.current
        self.cores = cores
        let all = GroupFigures.all(cores)
        groups = all.filter { $0.name.utf8.count <= Self.groupNameBytesMax }
        groupsWithLongNames = all.filter { $0.name.utf8.count > Self.groupNameBytesMax }
        lags = Lags(of: groups, image, max: seriesMax)
    }

    func replicas(of topic: String) -> [PartitionReport] { (image.topics[topic]?.partitions ?? []).compactMap { partitions[$0.group] } }

    func with(_ lags: Lags) -> Survey {
        var survey = self
        survey.lags = lags
        return survey
    }
}
