package import ClusterMetadata
import Environment
import GroupCoordinator
package import KafkaProtocol

/// Declares that a ``RequestHandler`` or an ``AdminHandler`` has no audit event, because it makes no administrative change.
package protocol Unaudited {}

/// How a request appears in the audit log.
package struct AuditedChange<Reply> {
    fileprivate let describe: (Reply?, inout ChangeEvent) -> Void
    /// Whether applications send the same request in their ordinary work.
    fileprivate var isOfApplicationsToo = false

    /// - Parameter describe: adds the request's resources, with their results in the reply. It gets nil if the request has ended without
    ///   one. It must not capture the ``Request``, which owns it.
    package init(_ describe: @escaping (Reply?, inout ChangeEvent) -> Void) { self.describe = describe }

    /// The same, with a rate limit unless it comes from an administrator's tool.
    var ofApplicationsToo: Self {
        var change = self
        change.isOfApplicationsToo = true
        return change
    }
}

/// What a handler may know when it describes a request.
package struct AuditScope {
    struct Committer: Hashable {
        var connection: ConnectionID
        /// A hash, because a group's name may be long.
        var group: Int
    }

    package let version: Int16
    /// From before the change.
    package let metadata: MetadataImage
    let connection: Connection
    fileprivate let clientID: String
    fileprivate let log: AuditLog

    fileprivate var sender: ClientRole { ClientRole(clientID: clientID) }

    /// A commit by a non-member. The protocol does not tell a reset from the commit of a consumer that assigns its own partitions, but such
    /// a consumer commits again and again on one connection.
    /// - Returns: nil for such a repetition.
    func reset<Reply>(of group: String, _ describe: @escaping (Reply?, inout ChangeEvent) -> Void) -> AuditedChange<Reply>? {
        let committer = Committer(connection: connection.id, group: Name(group).hashValue)
        let now = connection.coreConnections.environment.clock.now
        // With a full table, `admit` would reject a first commit too.
        if log.commits.isExhausted(committer, at: now), !ClientRole.mayResetRepeatedly(clientID) {
            log.skipRepetition()
            return nil
        }
        return AuditedChange { [log] reply, change in
            describe(reply, &change)
            if change.event.outcome?.mayHaveEffect == true { _ = log.commits.admit(committer, at: now) }
        }.ofApplicationsToo
    }
}

/// The event of a change, whose outcomes are Kafka's error codes.
package struct ChangeEvent {
    /// After these, a client sends the request again by itself, and that attempt is the one that is logged.
    private static let redirections: Set<ErrorCode> = [
        .notController, .notCoordinator, .notLeaderOrFollower, .coordinatorLoadInProgress, .coordinatorNotAvailable,
        .concurrentTransactions, .throttlingQuotaExceeded,
    ]
    private static let denials: Set<ErrorCode> = [
        .topicAuthorizationFailed, .groupAuthorizationFailed, .clusterAuthorizationFailed, .transactionalIdAuthorizationFailed,
        .delegationTokenAuthorizationFailed, .delegationTokenOwnerMismatch, .delegationTokenRequestNotAllowed,
    ]

    /// For an outcome that no error code expresses, and for a more precise action than the name of the API.
    package var event: AuditEvent
    fileprivate let isInDoubt: Bool

    /// - Parameter code: nil if the result is not known.
    package mutating func add(_ type: String, _ name: String, _ code: ErrorCode?, _ details: @autoclosure () -> [String] = []) {
        guard let code else { return event.add(type, name, .unknown, details()) }
        guard !code.isNone else { return event.add(type, name, .succeeded, details()) }
        let isRedirection = Self.redirections.contains(code)
        guard isInDoubt || !isRedirection else { return }
        let outcome: AuditEvent.Outcome =
            isRedirection || code == .requestTimedOut ? .unknown : Self.denials.contains(code) ? .denied : .failed
        event.add(type, name, outcome, error: code.name, details())
    }
}

/// The error codes of a response, by a resource's name and a number, such as its partition.
package struct ResultCodes {
    private struct Key: Hashable {
        var name: Name
        var number: Int32
    }

    private var codes: [Key: ErrorCode] = [:]
    /// For a resource that the response does not list.
    private var otherwise: ErrorCode?

    /// - Parameter whole: the error code of the whole response, if it has one.
    package init<Entry>(_ entries: [Entry]?, whole: ErrorCode? = nil, _ results: (Entry) -> [(String, Int32, ErrorCode)]) {
        if whole?.isNone == false { otherwise = whole }
        for (name, number, code) in (entries ?? []).lazy.flatMap(results) {
            let key = Key(name: Name(name), number: number)
            // A duplicate must not hide a success.
            if codes[key]?.isNone != true { codes[key] = code }
            if otherwise == nil, !code.isNone { otherwise = code }
        }
    }

    package init<Entry>(_ entries: [Entry]?, whole: ErrorCode? = nil, name: (Entry) -> String, code: (Entry) -> ErrorCode) {
        self.init(entries, whole: whole) { [(name($0), 0 as Int32, code($0))] }
    }

    package subscript(name: String, number: Int32 = 0) -> ErrorCode? { codes[Key(name: Name(name), number: number)] ?? otherwise }
}

/// The event of a request in progress. It is recorded exactly once: with the reply, or else when the request is dropped. Confined to the
/// connection's core.
final class PendingChange<Reply>: ResponseAddition {
    private let log: AuditLog
    private let event: AuditEvent
    private let change: AuditedChange<Reply>
    private weak var context: RequestContext?
    /// What is recorded if no reply comes; nil for nothing.
    var unanswered: AuditedChange<Reply>?

    init(_ change: AuditedChange<Reply>, action: String, of request: Request, _ scope: AuditScope, accessControl: AccessControl) {
        log = scope.log
        var event = AuditEvent(.change, action, by: .init(of: request))
        if change.isOfApplicationsToo, scope.sender != .tool || !accessControl.access(of: request).hasOnCluster(.alter) {
            event.routineSender = scope.sender
        }
        self.event = event
        self.change = change
        context = request.context
        unanswered = change
    }

    deinit { if let unanswered { record(unanswered, nil) } }

    func finish(with reply: Reply) {
        unanswered = nil
        record(change, reply)
    }

    /// Records the whole request as denied.
    func deny() {
        unanswered = nil
        var denied = event
        denied.add("cluster", "", .denied, error: ErrorCode.clusterAuthorizationFailed.name)
        log.record(denied)
    }

    func completed<Message: ResponseMessage>(_ message: Message) -> Message {
        if let reply = message as? Reply { finish(with: reply) }
        return message
    }

    var isAudit: Bool { true }

    private func record(_ change: AuditedChange<Reply>, _ reply: Reply?) {
        var described = ChangeEvent(event: event, isInDoubt: context?.isInDoubt ?? false)
        change.describe(reply, &described)
        log.record(described.event)
    }
}

extension AccessControl {
    /// Nil if this node logs no change of the request. The entry node logs a forwarded one, because only it sees all parts and retries.
    func auditScope(of request: Request) -> AuditScope? {
        guard let log = localNode.audit, log.records(.change), !request.connection.isForwarded else { return nil }
        return AuditScope(
            version: request.version, metadata: cluster.metadata, connection: request.connection, clientID: request.clientID ?? "", log: log
        )
    }
}

extension RequestHandler {
    /// Nil if the request has no event.
    static func beginAudit(of message: Message, _ request: Request, accessControl: AccessControl) -> PendingChange<Answer>? {
        guard let scope = accessControl.auditScope(of: request), let change = change(in: message, scope) else { return nil }
        return PendingChange(change, action: "\(request.apiKey)", of: request, scope, accessControl: accessControl)
    }

    /// If the client hangs up, the entry node never learns the result. It then logs only what the ACLs allow, so that a client cannot pass
    /// off a flood of denials as changes.
    static func auditForwarded(_ message: any RequestMessage, _ request: Request, accessControl: AccessControl) {
        // A relay takes over a request that has begun here.
        guard !request.context.additions.contains(where: \.isAudit), var message = message as? Message else { return }
        guard let pending = beginAudit(of: message, request, accessControl: accessControl) else { return }
        request.context.additions.append(pending)
        guard accessControl.isEnabled else { return }
        switch admit(&message, for: accessControl.access(of: request).unrecorded) {
        case .served: break
        case .refused: pending.unanswered = nil
        case .partly: pending.unanswered = accessControl.auditScope(of: request).flatMap { change(in: message, $0) }
        }
        // A list above the work limit has not been authorized, and will be rejected.
        if !request.context.take(work: 0) { pending.unanswered = nil }
    }
}
