import AdminProtocol
import Authorization
import ClusterMetadata
import Coordination
import Environment
import Gateway
import KafkaMessages
import KafkaProtocol
import NIOCore
import PeerCalls
import Replication

/// Authorizes the operations on links, and passes them to the controller.
struct ManageLinksHandler: AdminHandler {
    static let access = OperationAccess.checkedByHandler
    /// Enough for certificates, and for the names of many topics.
    private static let bytesMax = 4 << 20

    let runtime: CoreRuntime
    let cluster: ClusterState
    let liveCluster: LiveCluster
    let peerClient: any PeerClient
    let accessControl: AccessControl
    let limits: LinkLimits

    func change(in message: ManageLinks) -> AuditedChange<ManageLinksReply>? {
        // `handle` rejects what is not decoded here.
        guard message.mirrorOperation.readableBytes <= Self.bytesMax,
            case .success(let operation) = Result(catching: { try MirrorOperation.decodeValue(message.mirrorOperation) }),
            let (action, link, details) = operation.audited
        else { return nil }
        return AuditedChange { encoded, change in
            var reply: MirrorReply?
            if let encoded, case .success(let decoded) = Result(catching: { try MirrorReply.decodeValue(encoded.mirrorReply) }) {
                reply = decoded
            }
            change.event.action = action
            guard let reply, reply.hasTakenEffect else { return change.add("link", link, reply?.code, details) }
            change.event.add("link", link, reply.code.isNone ? .succeeded : .partial, details)
            for topic in reply.topics { change.event.add("topic", topic, .succeeded) }
        }
    }

    func handle(_ message: ManageLinks, _ request: Request, respond deliver: @escaping (ManageLinksReply) -> Void) {
        func respond(_ reply: MirrorReply) { deliver(.with { $0.mirrorReply = reply.encodedValue() }) }
        let bytes = message.mirrorOperation
        let access = accessControl.access(of: request)
        let denial = MirrorReply(.clusterAuthorizationFailed, "viewing a link needs Describe on the cluster, and changing one needs Alter")
        guard access.allowsOnCluster(.describe) else { return respond(denial) }
        guard bytes.readableBytes <= Self.bytesMax else { return respond(MirrorReply(.invalidRequest, "the request is too large")) }
        let operation: MirrorOperation
        do throws(EntryCodingError) {
            operation = try MirrorOperation.decodeValue(bytes)
        } catch {
            return respond(MirrorReply(.invalidRequest, "the request cannot be decoded: \(error)"))
        }
        guard operation.isReadOnly || access.allowsOnCluster(.alter) else { return respond(denial) }
        guard let controller = liveCluster.leader(of: .metadata)?.node else {
            return respond(MirrorReply(.notController, "the cluster has no controller"))
        }
        let call = MirrorAdminCall(operation: operation, principal: "\(request.context.principal)")
        let timeout = operation.isReadOnly ? limits.requestTimeout * 2 : limits.operationWaitMax + limits.requestTimeout * 4
        forward(call, to: controller, until: runtime.now + timeout, respond: respond)
    }

    /// Gives up early if another node becomes the controller, so that the command repeats its request there.
    private func forward(_ call: MirrorAdminCall, to controller: NodeID, until deadline: Instant, respond: @escaping (MirrorReply) -> Void)
    {
        let silence = MirrorReply(.requestTimedOut, "the controller has not responded; the operation may still take effect")
        var timer: Timers.ID?
        let cancel = runtime.ask {
            peerClient.send(call, to: controller, done: $0)
        } done: { (reply: MirrorReply?) in
            if let timer { runtime.cancelTimer(timer) }
            respond(reply ?? silence)
        }
        func watch() {
            guard runtime.now < deadline, (liveCluster.leader(of: .metadata)?.node ?? controller) == controller else {
                cancel()
                return respond(silence)
            }
            timer = runtime.setTimer(at: min(deadline, runtime.now + limits.holdMax), watch)
        }
        watch()
    }
}

extension MirrorOperation {
    /// How the audit log shows a change; nil for a query and a dry run. It never has the credentials for a source.
    fileprivate var audited: (action: String, link: String, details: [String])? {
        func each(_ name: String, _ values: [some Any]?) -> [String] { (values ?? []).map { "\(name)=\($0)" } }
        func details(_ settings: LinkSettings) -> [String] {
            each("source", settings.bootstrap) + each("topics", settings.topics) + each("excluded-topics", settings.excludedTopics)
                + each("groups", settings.groups) + each("excluded-groups", settings.excludedGroups)
                + ["acls=\(settings.copiesAcls)", "quotas=\(settings.copiesQuotas)", "forward-writes=\(settings.forwardsWrites)"]
        }
        switch self {
        case .status: return nil
        case .create(let link, let settings, let isDryRun): return isDryRun ? nil : ("CreateLink", link, details(settings))
        case .update(let link, let changes):
            let lists = [
                each("source", changes.bootstrap), each("topics", changes.topics), each("excluded-topics", changes.excludedTopics),
                each("groups", changes.groups), each("excluded-groups", changes.excludedGroups),
            ]
            let values: [String?] = [
                changes.security.map { _ in "security=[hidden]" }, changes.copiesAcls.map { "acls=\($0)" },
                changes.copiesQuotas.map { "quotas=\($0)" }, changes.forwardsWrites.map { "forward-writes=\($0)" },
                changes.bytesPerSecond.map { "bytes-per-second=\($0)" },
            ]
            return ("UpdateLink", link, lists.flatMap(\.self) + values.compactMap(\.self))
        case .promote(let link, let topics, let options), .promoteDespiteDifferences(let link, let topics, let options):
            let accepts = if case .promote = self { false } else { true }
            let flags = ["force=\(options.isForced)", "ignore-clients=\(options.ignoresClients)", "accept-differences=\(accepts)"]
            return options.isDryRun ? nil : ("PromoteLink", link, flags + each("topics", topics))
        case .revert(let link, let cancels, let isDryRun): return isDryRun ? nil : ("RevertLink", link, ["cancel=\(cancels)"])
        case .reverse(let link, let topics, _, _, let isDryRun): return isDryRun ? nil : ("ReverseLink", link, each("topics", topics))
        case .moveGroups(let link, let groups): return ("MoveGroups", link, each("group", groups))
        case .recopy(let link, let topics, let isDryRun): return isDryRun ? nil : ("RecopyTopics", link, each("topics", topics))
        case .fenceSource(let link, let topics, let isDryRun): return isDryRun ? nil : ("FenceSource", link, each("topics", topics))
        case .delete(let link, let deletesTopics, let isDryRun):
            return isDryRun ? nil : ("DeleteLink", link, ["delete-topics=\(deletesTopics)"])
        case .yield(let link, let cluster, let settings, let topics, let isDryRun):
            return isDryRun ? nil : ("YieldTopics", link, ["cluster=\(cluster)"] + details(settings) + each("topic", topics.map(\.name)))
        case .handOver(let cluster, let topics, let step):
            return isReadOnly ? nil : ("HandOverTopics", "", ["cluster=\(cluster)", "step=\(step)"] + each("topic", topics.map(\.name)))
        }
    }
}
