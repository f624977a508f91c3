import Environment
import KafkaProtocol
import NIOCore

/// What an attempt has shown about one part of a request.
enum AttemptResult {
    /// The destination has served the part, with this error code.
    case served(ErrorCode)
    /// The node does not lead, or has not responded.
    case missed(isInDoubt: Bool)
}

/// A client's request while its parts are forwarded, for code that does not depend on its API.
protocol AnyForwardedRequest: AnyObject {
    /// False once nobody needs the request to be served, or its client may have repeated it through another node.
    var isWanted: Bool { get }
    /// False once its client has hung up. A retry could then overtake what the client has since sent through another node.
    var mayBeRetried: Bool { get }
    var patience: Duration? { get }
    /// The request, if it is a Produce request whose client learns of failures.
    var acknowledgedProduce: Request? { get }

    /// Sends the parts at these positions to a node, in one request. `done` gets a result for each.
    func attempt(_ positions: [Int], on node: NodeID, isRetry: Bool, done: @escaping ([AttemptResult]) -> Void)

    /// Makes the latest outcome of a part final. Call once for each part. The last call responds to the client.
    func finishPart()
}

/// Collects the outcomes of a request's parts, and responds to the client. Confined to its core.
final class ForwardedRequest<Message: RequestMessage, Outcome>: AnyForwardedRequest {
    private let request: Request
    private let plan: RequestPlan<Message, Outcome>
    private let session: ForwardingSession
    private var outcomes: [Outcome?]
    private var open: Int
    /// The parts of which an earlier attempt may have taken effect.
    private var doubtful: Set<Int> = []

    init(_ request: Request, _ plan: RequestPlan<Message, Outcome>, in session: ForwardingSession) {
        self.request = request
        self.plan = plan
        self.session = session
        outcomes = Array(repeating: nil, count: plan.parts.count)
        open = plan.parts.count
        if plan.outlivesConnection {
            session.beginLingering(request)
            request.connection.servesAfterClose = true
        }
    }

    var isWanted: Bool { plan.outlivesConnection || request.connection.isOpen && (session.survivesPauses || !session.wasPaused) }

    var mayBeRetried: Bool { plan.outlivesConnection || request.connection.isAwaited }

    var patience: Duration? { plan.patience }

    var acknowledgedProduce: Request? { request.apiKey == .produce && !plan.outlivesConnection ? request : nil }

    func attempt(_ positions: [Int], on node: NodeID, isRetry: Bool, done: @escaping ([AttemptResult]) -> Void) {
        let channel = session.channel(to: node)
        channel.send(plan.compose(positions, isRetry), version: request.version, clientID: request.clientID) { [self] reply in
            let found = reply.response.map { plan.extract($0, positions) } ?? positions.map { _ in nil }
            // A part that a response omits may have taken effect too.
            done(zip(positions, found).map { store($1, at: $0, isInDoubt: reply.isInDoubt || $1 == nil && reply.response != nil) })
        }
        if request.apiKey == .heartbeat || request.apiKey == .consumerGroupHeartbeat {
            // A retry may have been held once already.
            session.sentHeartbeat(on: channel, mayBeHeld: !isRetry && request.connection.requestsInFlight == 1)
        }
    }

    private func store(_ outcome: Outcome?, at position: Int, isInDoubt: Bool) -> AttemptResult {
        outcomes[position] = outcome
        guard let code = outcome.map(plan.code), code != .notLeaderOrFollower, code != .notCoordinator else {
            if isInDoubt {
                doubtful.insert(position)
                request.context.isInDoubt = true
            }
            if let codeInDoubt = plan.codeInDoubt, doubtful.contains(position) { outcomes[position] = plan.failure(position, codeInDoubt) }
            return .missed(isInDoubt: isInDoubt)
        }
        // The retry's error would tell the client that nothing has happened. Report an unknown outcome instead.
        if !code.isNone, plan.parts[position].retry == .inOrder, doubtful.contains(position) { outcomes[position] = nil }
        return .served(code)
    }

    func finishPart() {
        open -= 1
        guard open == 0 else { return }
        let all = outcomes.indices.map { outcomes[$0] ?? plan.failure($0, plan.parts[$0].destination.unreachableCode) }
        plan.respond(request, plan.assemble(all))
        if plan.outlivesConnection { session.endLingering(request) }
    }
}
