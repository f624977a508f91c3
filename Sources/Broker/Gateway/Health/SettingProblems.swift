import ClusterHealth
import ClusterMetadata
import Environment
import KafkaProtocol

/// The features' problems, and those that follow from comparing the node's settings with the metadata and the disk.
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
        // Every node has the same metadata, so one of them reports its problems.
        if liveCluster.leader(of: .metadata)?.node == localNode.id { problems += featureParts.flatMap { $0.problems(in: image) } }
        return problems
    }
}
