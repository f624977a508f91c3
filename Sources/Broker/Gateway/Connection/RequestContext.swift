import Environment

/// The principal, the listener and the budgets of one request. They are fixed when the request is read, so re-authentication does not
/// affect earlier requests. Confined to the connection's core.
package final class RequestContext {
    package let principal: Principal
    package let listener: ListenerName
    /// Add the authorization errors of a partly denied request to its response, and record a change in the audit log.
    var additions: [any ResponseAddition] = []
    /// Nil if no quota applies to the client.
    var quotas: ClientQuotas?
    /// The throttle time that the response reports.
    var throttle = Duration.zero
    /// Whether the request exceeded its work limit.
    private(set) var hasRefusedWork = false
    var refusedNames = RefusedNames()
    /// Whether a part of the request may have taken effect although its error code says that this node does not lead.
    var isInDoubt = false
    private let workMax: Int
    private var workLeft: Int
    private var responseBytesLeft: Int
    /// Set while the request may be forwarded if it misses its coordinator or leader.
    var relay: CoordinatorRelay?

    init(principal: Principal, listener: ListenerName, limits: ConnectionLimits) {
        self.principal = principal
        self.listener = listener
        workMax = limits.requestWorkMax
        workLeft = workMax
        responseBytesLeft = limits.requestAnswerBytesMax
    }

    /// Charges work to the request's budget. Call it before doing the work.
    /// - Parameter work: the number of names to look up.
    /// - Returns: false if too little is left, and the work must not be done. A smaller amount may still succeed.
    package func take(work: Int) -> Bool {
        guard work <= workLeft else {
            hasRefusedWork = true
            refusedNames.count += work
            return false
        }
        workLeft -= work
        return true
    }

    /// Refuses all work of a request that has a list of more names than it may look up, so that they need not be authorized.
    /// - Returns: true if every call of ``take(work:)`` fails. False if the list is within the limit, or work was granted already.
    func refusesAll(names: Int) -> Bool {
        guard names > workMax, workLeft == workMax else { return false }
        workLeft = -1
        return true
    }

    /// Charges a part of the response to the request's budget. Call it before adding that part.
    /// - Returns: false if too little is left. The handler must then return an error in place of that part.
    package func take(answerBytes: Int) -> Bool {
        guard answerBytes <= responseBytesLeft else { return false }
        responseBytesLeft -= answerBytes
        return true
    }

    /// The bytes left for the response, as a limit for a part that is collected elsewhere and charged when it arrives.
    package var answerBytesMax: Int { responseBytesLeft }
}

/// The name of a listener in the node's configuration, as Kafka's `listeners` and `advertised.listeners` pair them.
package struct ListenerName: Hashable, Sendable, CustomStringConvertible {
    package var rawValue: String

    package init(_ rawValue: String) { self.rawValue = rawValue }

    package var description: String { rawValue }
}
