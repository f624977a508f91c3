import ClusterHealth
import ClusterMetadata
import Environment
import Gateway

/// Logs when the cluster begins or ends to enforce ACLs, and how this node's security settings differ from the others'. On the home core.
struct SecurityLog {
    private var enforcesAcls = false
    private var logged: [NodeReport.Problem] = []
    private var hasLoggedFirstUser = false

    mutating func look(at image: MetadataImage, on node: Node) {
        if enforcesAcls != image.security.enforcesAcls {
            enforcesAcls.toggle()
            if enforcesAcls {
                node.environment.log(.info, "the cluster enforces ACLs: a node that would not enforce them serves no client")
            } else {
                node.environment.log(.warning, "the cluster no longer enforces ACLs: every client may do everything")
            }
        }
        let id = node.configuration.id
        // An older registration describes the settings before the restart.
        guard image.security.nodes[id] == node.gateway.security else { return }
        let problems = SecurityFindings(image).problems(of: id)
        for problem in problems where !logged.contains(problem) {
            node.environment.log(problem.kind == .servesNoClient ? .error : .warning, "node \(id): \(problem.text); \(problem.remedy)")
        }
        logged = problems
    }

    /// Logs once what became of `first-user`.
    mutating func lookAtFirstUser(of node: Node) {
        guard !hasLoggedFirstUser, let user = node.configuration.firstUser, node.hasCaughtUp, !node.awaitsFirstUser else { return }
        hasLoggedFirstUser = true
        let image = node.gateway.metadata.current
        if !user.exists(in: image) {
            node.environment.log(
                .warning,
                "the first user \(user.name) does not exist and is not created, because the cluster has had SCRAM users: "
                    + "create it with `martlet users set`, or remove the `first-user` settings (docs/security.md)")
        } else if user.wasCreatedHere(in: image) {
            node.environment.log(.info, "created the first user \(user.name)")
        }
    }

    /// Starts from the checkpoint's state, so that a restart without the authorizer logs the change.
    init(_ image: MetadataImage?) { enforcesAcls = image?.security.enforcesAcls ?? false }
}
