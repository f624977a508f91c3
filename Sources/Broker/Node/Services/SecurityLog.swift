import ClusterHealth
import ClusterMetadata
import Environment
import Gateway

/// Logs when the cluster starts or stops enforcing ACLs, and how this node's security settings differ from the others'. On the home core.
final class SecurityLog: CoreService {
    private let node: Node
    private var enforcesAcls: Bool
    private var logged: [NodeProblem] = []

    /// Starts from the checkpoint's state, so that a restart without the authorizer logs the change.
    init(_ node: Node) {
        self.node = node
        enforcesAcls = node.metadataCheckpoint?.image.security.enforcesAcls ?? false
    }

    func metadataChanged(_ delta: MetadataDelta, _ image: MetadataImage) {
        guard delta.nodesChanged || delta.brokersConfigured else { return }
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
        guard image.security.nodes[id] == node.gateway.localNode.security else { return }
        let problems = SecurityFindings(image).problems(of: id)
        for problem in problems where !logged.contains(problem) {
            node.environment.log(problem.kind == .servesNoClient ? .error : .warning, "node \(id): \(problem.text); \(problem.remedy)")
        }
        logged = problems
    }
}

/// Logs once whether the first users were created, or that no client can authenticate yet. Runs on the home core.
final class FirstUserLog: CoreService {
    private let node: Node
    private var hasLogged = false

    init(_ node: Node) { self.node = node }

    func turn(at now: Instant) -> Instant? {
        guard !hasLogged, node.hasCaughtUp, !node.awaitsFirstUser else { return nil }
        hasLogged = true
        let image = node.gateway.metadata.current
        for user in node.configuration.firstUsers {
            if !user.exists(in: image) {
                node.environment.log(
                    .warning,
                    "the first user \(user.name) does not exist and is not created, because the cluster has had SCRAM users: "
                        + "create it with `martlet users set`, or remove the `first-user` settings (docs/operate/security.md)")
            } else if user.wasCreatedHere(in: image) {
                node.environment.log(.info, "created the first user \(user.name)")
            }
        }
        let logins = node.configuration.logins.values
        if image.users.isEmpty, !logins.isEmpty, logins.allSatisfy({ $0.passwords.isEmpty && $0.tokens == nil }) {
            node.environment.log(
                .warning,
                "the cluster has no SCRAM user, so no client can authenticate with SASL: set first-user.name and first-user.password-file, "
                    + "or run `martlet users set` through another listener")
        }
        return nil
    }
}
