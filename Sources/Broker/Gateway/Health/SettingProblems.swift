import Authorization
import ClusterHealth
import ClusterMetadata
import Environment
import KafkaProtocol
import Quotas

/// The features' problems, and those that follow from comparing the node's settings and limits with the metadata and the disk.
struct SettingProblems: ProblemSource {
    let localNode: LocalNode
    let liveCluster: LiveCluster
    let featureParts: [any SharedPart]

    func problems(given inputs: HealthInputs) -> [NodeProblem] {
        let image = inputs.image
        var problems = featureParts.flatMap { $0.localProblems(in: image) }
        if let warning = localNode.security.flatMap({ SecurityFindings.anonymousSuperUser($0, in: image) }) { problems.append(warning) }
        if let diskRoomBytes = inputs.diskRoomBytes, diskRoomBytes < NodeHealth.diskRoomMin {
            let reserve = roundedSize(localNode.limits.journal.freeBytesReserve)
            problems.append(
                .init(
                    .diskFull,
                    "its disk is full except for the reserve of \(reserve), so it rejects records and offset commits: "
                        + "writes fail unless a majority of their replicas has space",
                    remedy: "enlarge the disk, delete topics or shorten their retention; the node resumes by itself"))
        }
        if localNode.hasSingleAddressListeners, !ClusterState.expects(.forwarding, in: image) {
            problems.append(
                .init(
                    .listenerWaiting,
                    "its single-address listeners serve no client until all nodes run a release with feature level \(FeatureLevel.forwarding)",
                    remedy: "upgrade the other nodes, which `martlet cluster status` names; until then, use a direct listener"))
        }
        // Every node has the same metadata, so one of them reports its problems.
        if liveCluster.leader(of: .metadata)?.node == localNode.id {
            problems += metadataLimits(image)
            problems += featureParts.flatMap { $0.problems(in: image) }
        }
        return problems
    }

    private func metadataLimits(_ image: MetadataImage) -> [NodeProblem] {
        let now = localNode.environment.clock.wallTime
        // Expired tokens make room for new ones.
        let tokens = image.tokens.count < MetadataImage.tokensMax ? 0 : image.tokens.inOrder.count { $0.value.expires >= now }
        let partitions = localNode.limits.metadata.partitionLimit(at: image.featureLevel)
        let tables: [(what: String, count: Int, max: Int, remedy: String)] = [
            ("partitions", image.partitionCount, partitions.count, "delete unused topics, or \(partitions.remedy)"),
            ("ACLs", image.acls.count, MetadataImage.aclsMax, "delete unused ACLs, or replace them with prefixed ones"),
            ("users", image.users.count, MetadataImage.usersMax, "delete unused users"),
            ("quota entities", image.quotas.count, MetadataImage.quotasMax, "delete unused quotas, or replace them with a default"),
            ("delegation tokens", tokens, MetadataImage.tokensMax, "expire unused tokens"),
            (
                "groups with their own settings", image.groupConfigs.count, localNode.limits.metadata.configuredGroupsMax,
                "delete the settings of unused groups"
            ),
        ]
        return tables.filter { $0.count >= $0.max }.map {
            .init(.limitReached, "it rejects new \($0.what): the cluster has reached its limit of \($0.max)", remedy: $0.remedy)
        }
    }
}
