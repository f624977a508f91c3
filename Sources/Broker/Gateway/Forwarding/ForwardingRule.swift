import Environment
import KafkaMessages
import KafkaProtocol

/// How a single-address listener forwards the requests of one API. Each ``RequestHandler`` declares its rule.
package struct ForwardingRule: Sendable {
    typealias Audit = @Sendable (any RequestMessage, Request, AccessControl) -> Void

    /// Whether the requests show that members of consumer groups use the connection.
    let carriesMembers: Bool
    /// Returns false if this node's own handler is to serve the request.
    let forward: (@Sendable (ForwardingPlanner) -> Bool)?
    /// Begins the audit event of a request that is forwarded; nil for an ``Unaudited`` API. Its ``Route`` sets it.
    var audit: Audit?

    package init(carriesMembers: Bool = false, _ forward: (@Sendable (ForwardingPlanner) -> Bool)?) {
        self.carriesMembers = carriesMembers
        self.forward = forward
    }

    /// Every node can serve the API on any listener.
    package static let never = ForwardingRule(nil)

    /// The rule of DescribeLogDirs, whose handler is in a module that cannot see the plans.
    package static let logDirsOfAllNodes = ForwardingRule { planner in
        planner.start { (message: DescribeLogDirsRequest) in planner.partitions.describeLogDirs(message, from: planner.servingNodes) }
    }
}

/// One request, and the plans from which its ``ForwardingRule`` chooses.
package struct ForwardingPlanner {
    let forwarder: Forwarder
    let request: Request
    let session: ForwardingSession
    let audit: ForwardingRule.Audit?
    let partitions: PartitionPlans
    package let coordinators: CoordinatorPlans

    var servingNodes: [NodeID] { forwarder.servingNodes }

    /// Decodes the request, and forwards it as planned.
    /// - Returns: false if this node's own handler is to serve the request.
    package func start<Message, Outcome>(_ makePlan: (Message) -> RequestPlan<Message, Outcome>?) -> Bool {
        forwarder.start(request, in: session, audit: audit, makePlan)
    }
}
