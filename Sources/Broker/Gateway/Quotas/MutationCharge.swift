package import ClusterMetadata
import Environment
import Quotas

/// Charges one request to its client's `controller_mutation_rate` (KIP-599). Confined to the connection's core.
///
/// As in Kafka, only valid changes count. They are reserved before the controller decides, so that concurrent requests cannot exceed the
/// quota together, and settled when the result is known.
package final class MutationCharge {
    private let request: Request
    private let quotas: QuotaEnforcer
    /// Nil: the client has no quota, or the request changes nothing.
    private let limit: QuotaLimit?
    /// Whether the client knows THROTTLING_QUOTA_EXCEEDED. Older clients are served, and their next requests wait.
    private let isStrict: Bool
    private var reserved = 0

    package init(_ request: Request, quotas: QuotaEnforcer, strictSince version: Int16, validateOnly: Bool = false) {
        self.request = request
        self.quotas = quotas
        limit = validateOnly ? nil : request.context.quotas?[.partitionChanges]
        isStrict = request.version >= version
    }

    /// Reserves the quota for the elements of a request, and removes those that exceed it.
    /// - Parameter partitions: how many an element would create or delete; 0 if the controller will reject it.
    /// - Returns: the removed elements.
    package func reserve<Element>(_ list: inout [Element], partitions: (Element) -> Int) -> [Element] {
        guard let limit else { return [] }
        guard isStrict else {
            reserved = list.reduce(0) { $0 + partitions($1) }
            if reserved > 0 { quotas.throttle(request, for: quotas.meter.charge(Double(reserved), to: limit, at: quotas.runtime.now)) }
            return []
        }
        var exceeding: [Element] = []
        list.removeAll { element in
            let count = partitions(element)
            guard count > 0 else { return false }
            // The last change that begins within the quota may exceed it.
            guard let wait = quotas.meter.take(Double(count), of: limit, ifSaved: .zero, at: quotas.runtime.now) else {
                reserved += count
                return false
            }
            quotas.throttle(request, for: wait)
            exceeding.append(element)
            return true
        }
        return exceeding
    }

    /// Replaces the reservation with what the controller has changed. Call it once, before the response.
    package func settle<Change>(_ result: Result<[Result<Change, OperationError>], MetadataError>, partitions: (Change) -> Int) {
        guard let limit else { return }
        var changed = 0
        switch result {
        case .success(let outcomes): for case .success(let change) in outcomes { changed += partitions(change) }
        case .failure(.outcomeUnknown): changed = reserved
        case .failure: break
        }
        if changed < reserved {
            quotas.meter.refund(Double(reserved - changed), to: limit, at: quotas.runtime.now)
            quotas.shortenThrottle(of: request)
        } else if changed > reserved {
            let owed = quotas.meter.charge(Double(changed - reserved), to: limit, at: quotas.runtime.now)
            if !isStrict { quotas.throttle(request, for: owed) }
        }
    }
}
