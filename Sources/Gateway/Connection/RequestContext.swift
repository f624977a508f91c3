import Environment

/// What a request is admitted with: who asks, through which listener, and what it may cost. Fixed when it is admitted: who logs in anew on the
/// connection changes nothing for the requests before. Confined to the connection's core.
public final class RequestContext {
    public let principal: Principal
    public let listener: ListenerName
    /// What its client may not have, to be added to the answer.
    var additions: [any AnswerAddition] = []
    /// nil: its client may use as much as it likes.
    var quotas: ClientQuotas?
    /// For how long its client is to rest, as the answer tells it.
    var throttle = Duration.zero
    /// Whether the request asked for more work than it may.
    private(set) var hasRefusedWork = false
    var refusedNames = RefusedNames()
    private let workMax: Int
    private var workLeft: Int
    private var answerBytesLeft: Int

    init(principal: Principal, listener: ListenerName, limits: ConnectionLimits) {
        self.principal = principal
        self.listener = listener
        workMax = limits.requestWorkMax
        workLeft = workMax
        answerBytesLeft = limits.requestAnswerBytesMax
    }

    /// Takes work from the budget, before it is done.
    /// - Parameter work: names to be looked up.
    /// - Returns: false if there is not so much left: the work is not to be done. What needs less may still be.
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

    /// Takes a part of the answer from the budget, before it is added.
    /// - Returns: false if there is not so much left: the part is to be left out, and the client told.
    package func take(answerBytes: Int) -> Bool {
        guard answerBytes <= answerBytesLeft else { return false }
        answerBytesLeft -= answerBytes
        return true
    }

    /// For who collects a part elsewhere, and takes it when it comes.
    package var answerBytesMax: Int { answerBytesLeft }
}

/// The name of a listener in the node's configuration, as Kafka's `listeners` and `advertised.listeners` pair them.
public struct ListenerName: Hashable, Sendable, CustomStringConvertible {
    public var rawValue: String

    public init(_ rawValue: String) { self.rawValue = rawValue }

    public var description: String { rawValue }
}
