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
        guard cluster.metadata.featureLevel >= .mirrors else {
            if case .status(link: "", _) = operation { return respond(MirrorReply()) }
            let code: ErrorCode = cluster.expects(.mirrors) ? .notController : .unsupportedVersion
            return respond(MirrorReply(code, "links can be used once every node is upgraded (martlet cluster status)"))
        }
        if case .promoteDespiteDifferences = operation, cluster.metadata.featureLevel < .gatewayImports {
            let code: ErrorCode = cluster.expects(.gatewayImports) ? .notController : .unsupportedVersion
            return respond(MirrorReply(code, "--accept-differences can be used once every node is upgraded (martlet cluster status)"))
        }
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
