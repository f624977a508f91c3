package import Environment
import KafkaProtocol

/// A Fetch or ShareFetch request that waits for records.
package protocol LongPoll: AnyObject {
    /// Responds soon, with what the request has.
    func endLongPoll()
    /// Ends the request without a response, because its connection has closed.
    func abandon()
}

/// Finds the waiting fetches of one core: by ticket when a partition changes, and by connection when a long poll must end early.
package final class FetchWaits {
    /// Identifies a ``PartitionWait`` to other cores, which must not hold the object itself.
    struct Ticket: Hashable, Sendable {
        fileprivate var number: UInt64
    }

    private var waits: [Ticket: PartitionWait] = [:]
    private var lastTicket = Ticket(number: 0)
    /// The fetches that have waited for records or for another node, and have not responded yet.
    private var longPolls: [ConnectionID: [any LongPoll]] = [:]

    var isEmpty: Bool { waits.isEmpty && longPolls.isEmpty }

    // MARK: - By ticket

    func issueTicket(for wait: PartitionWait) -> Ticket {
        lastTicket.number += 1
        waits[lastTicket] = wait
        return lastTicket
    }

    func dropTicket(_ ticket: Ticket) { waits[ticket] = nil }

    /// Handles a partition's notification. The ticket is unknown if its wait was cancelled in the meantime.
    func wakeWait(with ticket: Ticket, from owner: Int) { waits[ticket]?.wakeWaiter(from: owner) }

    /// Handles a fetch session's notification.
    func wakeWait(with ticket: Ticket) { waits[ticket]?.wakeWaiter() }

    // MARK: - By connection

    package func addLongPoll(_ fetch: any LongPoll, on connection: ConnectionID) { longPolls[connection, default: []].append(fetch) }

    package func removeLongPoll(_ fetch: any LongPoll, on connection: ConnectionID) {
        longPolls[connection]?.removeAll { $0 === fetch }
        if longPolls[connection]?.isEmpty ?? false { longPolls[connection] = nil }
    }

    /// Ends the long polls that would delay a request, because responses leave in request order.
    ///
    /// librdkafka looks up coordinators on a connection that also fetches, and some clients send their heartbeats on it. Another Fetch
    /// ends no long poll, because some clients pipeline their fetches.
    func endLongPolls(before request: Request) {
        guard request.apiKey != .fetch else { return }
        request.connection.fetches.noteOtherRequest(in: request.slot)
        guard !longPolls.isEmpty, let fetches = longPolls[request.connection.id] else { return }
        for fetch in fetches { fetch.endLongPoll() }
    }

    /// Ends the long polls of a client that has hung up. A fetch that is still reading will not begin to wait.
    func endLongPolls(of connection: Connection) {
        for fetch in longPolls[connection.id] ?? [] { fetch.endLongPoll() }
    }

    func endAllLongPolls() {
        for (_, fetches) in longPolls.sorted(by: { $0.key < $1.key }) { for fetch in fetches { fetch.endLongPoll() } }
    }

    /// Makes every client that fetches from this core refresh its metadata. Called when another node becomes unresponsive.
    ///
    /// The clients of that node would otherwise wait 30 to 60 s for a timeout. The protocol cannot push metadata, but a consumer requests
    /// it after NOT_LEADER_OR_FOLLOWER. It then moves to the new leaders, and librdkafka also looks up its coordinator again.
    package func forceMetadataRefresh(on connections: CoreConnections) {
        // The metadata of a single-address listener does not change.
        for connection in connections.all where connection.forwarding == nil && !connection.isForwarded {
            connection.fetches.requireMetadataRefresh()
        }
        endAllLongPolls()
    }

    /// Drops the long polls of a closed connection.
    func abandonFetches(of connection: Connection) {
        for fetch in longPolls.removeValue(forKey: connection.id) ?? [] { fetch.abandon() }
    }
}
