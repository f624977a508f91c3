import KafkaMessages
import KafkaProtocol

/// A response that lists groups or transactional ids, of which a cluster may have very many.
protocol NameListResponse: ResponseMessage {
    associatedtype Entry

    var entries: [Entry] { get set }

    static func name(of entry: Entry) -> Name
}

extension ListGroupsResponse: NameListResponse {
    var entries: [ListedGroup] {
        get { groups }
        _modify { yield &groups }
    }

    static func name(of entry: ListedGroup) -> Name { Name(entry.groupId) }
}

extension ListTransactionsResponse: NameListResponse {
    var entries: [TransactionState] {
        get { transactionStates }
        _modify { yield &transactionStates }
    }

    static func name(of entry: TransactionState) -> Name { Name(entry.transactionalId) }
}

extension NameListResponse {
    /// A worker thread sorts and encodes a longer list, so that it does not delay the core's heartbeats.
    private static var inlineEntriesMax: Int { 1000 }

    /// Responds with the entries sorted by name. Of several with one name, only the first is kept.
    func sendSorted(to request: Request, on workers: RequestWorkers) {
        guard entries.count <= Self.inlineEntriesMax else { return request.respond(self, on: workers) { $0.sortAndRemoveRepeats() } }
        var response = self
        response.sortAndRemoveRepeats()
        request.respond(response)
    }

    private mutating func sortAndRemoveRepeats() {
        entries.sort { Self.name(of: $0) < Self.name(of: $1) }
        var previous: Name?
        entries = entries.filter { entry in
            defer { previous = Self.name(of: entry) }
            return Self.name(of: entry) != previous
        }
    }
}
