import ClusterMetadata
import Environment
import Quotas

/// What one request pays of its client's `controller_mutation_rate` (KIP-599). Confined to the connection's core.
///
/// As in Kafka, only valid changes count. They are reserved before the controller decides, so that concurrent requests cannot exceed the quota
/// together, and settled when the result is known.
final class MutationCharge {
    private let request: Request
    private unowned let core: GatewayCore
    /// Nil: the client has no quota, or the request changes nothing.
    private let limit: QuotaLimit?
    /// Whether the client knows THROTTLING_QUOTA_EXCEEDED. Older clients are served, and their next requests wait.
    private let isStrict: Bool
    private var reserved = 0

    init(_ request: Request, on core: GatewayCore, strictSince version: Int16, validateOnly: Bool = false) {
        self.request = request
        self.core = core
        limit = validateOnly ? nil : request.context.quotas?[.partitionChanges]
        isStrict = request.version >= version
    }

    /// Reserves the quota for the elements of a request, and removes those that exceed it.
    /// - Parameter partitions: how many an element would create or delete; 0 if the controller will reject it.
    /// - Returns: the removed elements.
    func reserve<Element>(_ list: inout [Element], partitions: (Element) -> Int) -> [Element] {
        guard let limit else { return [] }
        guard isStrict else {
            reserved = list.reduce(0) { $0 + partitions($1) }
            if reserved > 0 { core.throttle(request, for: core.shared.quotas.charge(Double(reserved), to: limit, at: core.now)) }
            return []
        }
        var exceeding: [Element] = []
        list.removeAll { element in
            let count = partitions(element)
            guard count > 0 else { return false }
            // The last change that begins within the quota may exceed it.
            guard let wait = core.shared.quotas.take(Double(count), of: limit, ifSaved: .zero, at: core.now) else {
                reserved += count
                return false
            }
            core.throttle(request, for: wait)
            exceeding.append(element)
            return true
        }
        return exceeding
    }

    /// Replaces the reservation with what the controller has changed. Call it once, before the response.
    func settle<Change>(_ result: Result<[Result<Change, OperationError>], MetadataError>, partitions: (Change) -> Int) {
        guard let limit else { return }
        var changed = 0
        switch result {
        case .success(let outcomes): for case .success(let change) in outcomes { changed += partitions(change) }
        case .failure(.outcomeUnknown): changed = reserved
        case .failure: break
        }
        if changed < reserved {
            core.shared.quotas.refund(Double(reserved - changed), to: limit, at: core.now)
            core.shortenThrottle(of: request)
        } else if changed > reserved {
            let owed = core.shared.quotas.charge(Double(changed - reserved), to: limit, at: core.now)
            if !isStrict { core.throttle(request, for: owed) }
        }
    }
}
