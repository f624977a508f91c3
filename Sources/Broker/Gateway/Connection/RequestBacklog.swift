import DequeModule
import Environment
import KafkaProtocol
import NIOCore

/// The requests that a connection has read while a worker thread validates an earlier Produce request. Confined to its core.
///
/// They start in order, so the sequence numbers of an idempotent producer reach each partition in order. The connection keeps reading
/// Produce requests, because a producer with acks=0 may close it at any time and expects what it sent to be appended.
///
/// A request is charged to its quotas when it is read. Throttling stops the reading, but never delays a request that holds memory here.
final class RequestBacklog {
    private let connection: Connection
    private unowned let starter: any RequestStarter
    private var requests: Deque<Request> = []
    /// Bytes of the request that the others wait for; nil: there is none.
    private var blockingBytes: Int?
    /// The part of the budget that the backlog holds after its connection has closed.
    private var charged: (share: ClientShare, bytes: Int)?

    private init(_ connection: Connection, starter: any RequestStarter) {
        self.connection = connection
        self.starter = starter
    }

    /// Makes the later requests of the connection wait until ``unblock()``.
    static func block(after request: Request, starter: any RequestStarter) -> RequestBacklog {
        let backlog = request.connection.produces.backlog ?? RequestBacklog(request.connection, starter: starter)
        backlog.blockingBytes = request.body.readableBytes
        request.connection.produces.backlog = backlog
        return backlog
    }

    /// Whether the connection may read another request. Any request but Produce may change the principal, or how later requests are read. A
    /// client that holds a quarter of the budget is not read ahead, so that its backlogs leave memory for others.
    var acceptsMore: Bool {
        if let last = requests.last, last.apiKey != .produce { return false }
        return !connection.memory.holdsQuarterOfBudget
    }

    func add(_ request: Request) { requests.append(request) }

    /// Drops the waiting requests of a closed connection.
    func discard() { requests.removeAll() }

    /// Starts the waiting requests. Call it when the blocking request has passed all its batches to their partitions.
    func unblock() {
        blockingBytes = nil
        while blockingBytes == nil, let request = requests.first {
            requests.removeFirst()
            if connection.isOpen || request.apiKey == .produce { starter.start(request, isCharged: true) }
        }
        guard blockingBytes == nil else { return }
        connection.produces.backlog = nil
        connection.resumeIfRelieved()
        if let (share, bytes) = charged.take() {
            connection.coreConnections.budget.give(bytes, for: share)
            connection.coreConnections.budget.leave(share)
        }
    }

    /// The connection has released its memory, but these requests still hold theirs.
    func connectionClosed() {
        let budget = connection.coreConnections.budget
        let share = budget.join(connection.memory.share.key)
        let bytes = requests.reduce(blockingBytes ?? 0) { $0 + $1.body.readableBytes }
        budget.take(bytes, for: share)
        charged = (share, bytes)
    }
}
