import Environment
import KafkaProtocol

// Fetches that wait: found again by a ticket when a partition has news, and dropped with their connection.

final class FetchWaits {
    var fetchesByTicket: [UInt64: PendingFetch] = [:]
    var nextFetchTicket: UInt64 = 0
    var waitingFetches: [ConnectionID: [PendingFetch]] = [:]

    func fetchTicket(for fetch: PendingFetch) -> UInt64 {
        nextFetchTicket += 1
        fetchesByTicket[nextFetchTicket] = fetch
        return nextFetchTicket
    }

    func dropFetchTicket(_ ticket: UInt64) { fetchesByTicket[ticket] = nil }

    /// From whichever core owns the partition. A ticket that is gone belonged to a wait that has ended.
    func fetchNews(_ ticket: UInt64) { fetchesByTicket[ticket]?.news() }

    func noteWaiting(_ fetch: PendingFetch, on connection: Connection) { waitingFetches[connection.id, default: []].append(fetch) }

    func noteDone(_ fetch: PendingFetch, on connection: Connection) {
        waitingFetches[connection.id]?.removeAll { $0 === fetch }
        if waitingFetches[connection.id]?.isEmpty ?? false { waitingFetches[connection.id] = nil }
    }

    /// Answers leave in the order of requests, so what comes behind a fetch that waits for records would wait with it: for half a second with librdkafka, which asks
    /// for a new coordinator over such a connection, and with every heartbeat of clients that have one connection for all. The fetch is answered with what there
    /// is instead; its client asks again. Further fetches may wait: some clients have several on their way.
    func endLongPolls(before request: Request) {
        guard request.apiKey != .fetch else { return }
        request.connection.newestBesideFetches = request.slot
        guard !waitingFetches.isEmpty, let fetches = waitingFetches[request.connection.id] else { return }
        for fetch in fetches { fetch.answerNow() }
    }

    /// A node has fallen silent. Its clients wait for its answers until a time-out, 30 to 60 s later, unless they hear that it is away: librdkafka then looks
    /// for its coordinator at once, and every consumer goes on reading where others lead now. Nobody can tell them unasked; but whoever fetches here asks for
    /// metadata when a partition is said to be led elsewhere.
    func haveClientsAskAnew(_ all: [Connection]) {
        for connection in all where connection.hasFetched { connection.isToAskAnew = true }
        for (_, fetches) in waitingFetches.sorted(by: { $0.key < $1.key }) { for fetch in fetches { fetch.answerNow() } }
    }

    func abandonFetches(of connection: Connection) {
        for fetch in waitingFetches.removeValue(forKey: connection.id) ?? [] { fetch.abandon() }
    }

    func answerAll() {
        for (_, fetches) in waitingFetches.sorted(by: { $0.key < $1.key }) { for fetch in fetches { fetch.answerNow() } }
    }
}
