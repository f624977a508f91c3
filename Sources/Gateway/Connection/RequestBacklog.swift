import DequeModule
import Environment
import KafkaProtocol
import NIOCore

/// The requests that a connection has read while a worker thread validates an earlier Produce request. Confined to its core.
///
/// They start in order, so the sequence numbers of an idempotent producer reach each partition in order. The connection keeps reading
/// Produce requests, because a producer with acks=0 may close it at any time and expects what it sent to be appended.
final class RequestBacklog {
    private let connection: Connection
    private unowned let core: GatewayCore
    private var requests: Deque<Request> = []
    /// Bytes of the request that the others wait for; nil: there is none.
    private var blockingBytes: Int?
    /// What the backlog of a closed connection holds of the budget.
    private var charged: (share: ClientShare, bytes: Int)?

    private init(_ connection: Connection, on core: GatewayCore) {
        self.connection = connection
        self.core = core
    }

    /// Makes the later requests of the connection wait until ``unblock()``.
    static func block(after request: Request, on core: GatewayCore) -> RequestBacklog {
        let backlog = request.connection.backlog ?? RequestBacklog(request.connection, on: core)
        backlog.blockingBytes = request.body.readableBytes
        request.connection.backlog = backlog
        return backlog
    }

    /// Whether the connection may read another request. Any but a Produce request may change how the next ones are read, or who sends them.
    var acceptsMore: Bool { requests.last.map { $0.apiKey == .produce } ?? true }

    func add(_ request: Request) { requests.append(request) }

    /// Drops the waiting requests of a closed connection.
    func discard() { requests.removeAll() }

    /// The blocking request has passed all its batches on.
    func unblock() {
        blockingBytes = nil
        while blockingBytes == nil, let request = requests.first {
            // A throttled client waits here as it would in its socket. The connection may close meanwhile, so look again each second.
            if connection.isOpen, let end = connection.restsUntil, end > core.now {
                _ = core.setTimer(at: min(end, core.now + .seconds(1))) { [self] in unblock() }
                return
            }
            requests.removeFirst()
            if connection.isOpen || request.apiKey == .produce { core.start(request) }
        }
        guard blockingBytes == nil else { return }
        connection.backlog = nil
        connection.resumeIfRelieved()
        if let (share, bytes) = charged.take() {
            connection.door.budget.give(bytes, for: share)
            connection.door.budget.leave(share)
        }
    }

    /// The connection has released its memory, but these requests still hold theirs.
    func connectionClosed() {
        let budget = connection.door.budget
        let share = budget.join(connection.memory.share.key)
        let bytes = requests.reduce(blockingBytes ?? 0) { $0 + $1.body.readableBytes }
        budget.take(bytes, for: share)
        charged = (share, bytes)
    }
}
