import DequeModule

/// Limits one client's concurrent searches by timestamp on a core. Confined to its core.
///
/// A search may decompress a large batch on the threads that also read for fetches. Without a limit, one client could queue thousands of
/// searches there ahead of all other clients' reads.
final class SearchSlots {
    /// Gets a function to call when the search has ended.
    typealias Search = (_ ended: @escaping () -> Void) -> Void

    private struct Client {
        var running = 0
        var waiting: Deque<Search> = []
        var isStarting = false
    }

    static let runningMax = 8

    private var clients: [ClientKey: Client] = [:]

    /// Starts a search now, or when one of the client's earlier searches has ended.
    func run(for client: ClientKey, _ search: @escaping Search) {
        clients[client, default: Client()].waiting.append(search)
        startWaiting(of: client)
    }

    private func startWaiting(of client: ClientKey) {
        // A search may end synchronously and call this again. Let the outer loop continue instead of recursing.
        guard clients[client]?.isStarting == false else { return }
        clients[client]?.isStarting = true
        while (clients[client]?.running ?? 0) < Self.runningMax, let search = clients[client]?.waiting.popFirst() {
            clients[client]?.running += 1
            search { [self] in
                clients[client]?.running -= 1
                startWaiting(of: client)
            }
        }
        clients[client]?.isStarting = false
        if clients[client]?.running == 0 { clients[client] = nil }
    }
}
