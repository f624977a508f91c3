import ClusterMetadata
import Environment
import KafkaProtocol

/// Sends the parts of one connection's requests to their leaders, and retries them after a leader change. Confined to its core.
///
/// Each partition and coordinator shard has a queue, whose parts in flight are all on one channel and so are served in order. After a part
/// has missed the leader, or the leader has changed, the queue sends nothing until all of those have returned. Then it sends the retries
/// first.
final class DestinationQueues {
    private struct Part {
        let request: any AnyForwardedRequest
        /// The request's number on the connection.
        let number: UInt64
        let position: Int
        let retry: RetryRule
        var isRetry = false

        /// The request, if this is a batch without a producer id that its client sends again after a failure.
        var resentRequest: Request? { retry == .ifRejected ? request.acknowledgedProduce : nil }
    }

    private enum Key: Hashable, Comparable {
        case group(RaftGroupID)
        case node(NodeID)
    }

    private final class Queue {
        let key: Key
        let destination: Destination
        /// The parts that have missed the leader, in order. They precede those in flight, which precede `unsent`.
        var retries: [Part] = []
        var inFlight = 0
        var unsent: [Part] = []
        /// The node that got the latest attempt.
        var node: NodeID?
        /// Since when no attempt has been served.
        var failingSince: Instant?
        /// The batches without a producer id of the requests up to this number follow one that has failed.
        var failedThrough: UInt64 = 0

        init(_ key: Key, _ destination: Destination) {
            self.key = key
            self.destination = destination
        }
    }

    private static let pauseMin: Duration = .milliseconds(5)
    private static let pauseMax: Duration = .milliseconds(50)

    private unowned let forwarder: Forwarder
    /// Called when parts have found no leader in time.
    private let didGiveUp: () -> Void
    /// Called when parts were dropped because they are no longer wanted. They get no response.
    private let didDrop: () -> Void
    private var queues: [Key: Queue] = [:]
    private var fences: [Key: ResendFence] = [:]
    private var lastNumber: UInt64 = 0
    private var isTimerSet = false

    init(_ forwarder: Forwarder, didGiveUp: @escaping () -> Void, didDrop: @escaping () -> Void) {
        self.forwarder = forwarder
        self.didGiveUp = didGiveUp
        self.didDrop = didDrop
    }

    func add(_ request: any AnyForwardedRequest, parts: [(destination: Destination, retry: RetryRule)]) {
        lastNumber += 1
        var touched: [Queue] = []
        for (position, part) in parts.enumerated() {
            let key = key(of: part.destination)
            if !fences.isEmpty, part.retry == .ifRejected, request.acknowledgedProduce != nil {
                if fences[key]?.rejectsBatch(at: forwarder.runtime.now) ?? false {
                    request.finishPart()
                    continue
                }
                fences[key] = nil
            }
            let queue = queues[key] ?? Queue(key, part.destination)
            queues[key] = queue
            if queue.unsent.last?.number != lastNumber { touched.append(queue) }
            queue.unsent.append(Part(request: request, number: lastNumber, position: position, retry: part.retry))
        }
        advance(touched, isPauseOver: false)
    }

    func hasParts(for shard: RaftGroupID) -> Bool { queues[.group(shard)] != nil }

    /// Drops all parts, because the connection has closed.
    func removeAll() {
        for queue in queues.values {
            queue.retries = []
            queue.unsent = []
        }
        queues = [:]
        fences = [:]
    }

    private func key(of destination: Destination) -> Key {
        switch destination {
        case .partition(let partition): .group(partition.group)
        case .shard(let shard): .group(shard)
        case .node(let node): .node(node)
        }
    }

    // MARK: - Sending

    /// Sends what these queues may send now, in one request for each client request and node.
    private func advance(_ touched: [Queue], isPauseOver: Bool) {
        var ready: [(part: Part, queue: Queue, node: NodeID)] = []
        var abandoned: [Part] = []
        var lacksLeader = false
        var hasDropped = false
        for queue in touched {
            defer { if queue.inFlight == 0, queue.retries.isEmpty, queue.unsent.isEmpty { queues[queue.key] = nil } }
            guard !queue.retries.isEmpty || !queue.unsent.isEmpty else { continue }
            let leader = forwarder.server(of: queue.destination)
            if queue.inFlight > 0 {
                guard queue.retries.isEmpty, leader == queue.node else { continue }
            } else if leader == nil || !queue.retries.isEmpty {
                if hasFailedTooLong(queue) {
                    let waiting = takeWaiting(queue)
                    if let first = waiting.compactMap(\.resentRequest).first { raiseFence(after: first, in: queue) }
                    abandoned += waiting
                    if queue.failingSince != nil { lacksLeader = true }
                    continue
                }
                // A new leader gets the retries at once.
                guard leader != nil, isPauseOver || leader != queue.node else {
                    setTimer(for: queue)
                    continue
                }
            }
            guard let leader else { continue }
            queue.node = leader
            for part in takeWaiting(queue) {
                guard part.request.isWanted else {
                    hasDropped = true
                    continue
                }
                guard queue.failingSince == nil || part.request.mayBeRetried else {
                    abandoned.append(part)
                    continue
                }
                queue.inFlight += 1
                ready.append((part, queue, leader))
            }
        }
        send(ready)
        for part in abandoned { part.request.finishPart() }
        if lacksLeader { didGiveUp() }
        if hasDropped { didDrop() }
    }

    private func takeWaiting(_ queue: Queue) -> [Part] {
        defer {
            queue.retries = []
            queue.unsent = []
        }
        return queue.retries + queue.unsent
    }

    private func hasFailedTooLong(_ queue: Queue) -> Bool {
        // No other node can take a node's place.
        if case .node = queue.destination { return true }
        let now = forwarder.runtime.now
        let retryMax = forwarder.localNode.limits.forwarding.retryMax
        let since = queue.failingSince ?? now
        queue.failingSince = since
        // This node will not learn of a leader, and the client's next connection may land on one that does.
        if forwarder.cluster.isOfNoUse { return true }
        return now - since >= min(retryMax, (queue.retries.first ?? queue.unsent.first)?.request.patience ?? retryMax)
    }

    private func send(_ parts: [(part: Part, queue: Queue, node: NodeID)]) {
        var rest = parts.sorted { ($0.part.number, $0.node, $0.part.position) < ($1.part.number, $1.node, $1.part.position) }[...]
        while let first = rest.first {
            let batch = Array(rest.prefix { $0.part.number == first.part.number && $0.node == first.node })
            rest = rest.dropFirst(batch.count)
            first.part.request.attempt(batch.map(\.part.position), on: first.node, isRetry: first.part.isRetry) { [self] results in
                var finished: [Part] = []
                for (sent, result) in zip(batch, results) { completePart(sent.part, in: sent.queue, result, finished: &finished) }
                advance(batch.map(\.queue), isPauseOver: false)
                for part in finished { part.request.finishPart() }
            }
        }
    }

    /// The pause grows with the time for which the queue has failed.
    private func setTimer(for queue: Queue) {
        guard !isTimerSet else { return }
        isTimerSet = true
        let now = forwarder.runtime.now
        let pause = min(max((now - (queue.failingSince ?? now)) / 4, Self.pauseMin), Self.pauseMax)
        _ = forwarder.runtime.setTimer(at: now + pause) { [weak self] in
            guard let self else { return }
            isTimerSet = false
            advance(queues.values.sorted { $0.key < $1.key }, isPauseOver: true)
        }
    }

    // MARK: - Results

    private func raiseFence(after request: Request, in queue: Queue) {
        queue.failedThrough = lastNumber
        if request.connection.isOpen { fences[queue.key] = ResendFence(after: request, at: forwarder.runtime.now) }
    }

    private func completePart(_ part: Part, in queue: Queue, _ result: AttemptResult, finished: inout [Part]) {
        queue.inFlight -= 1
        let isRetried =
            switch result {
            case .missed where part.number <= queue.failedThrough && part.resentRequest != nil: false
            case .missed(let isInDoubt): !isInDoubt || part.retry != .ifRejected
            // The partition has rejected an idempotent batch because it lacks an earlier one, which is about to be retried.
            case .served(let code):
                !queue.retries.isEmpty && part.retry == .always && (code == .outOfOrderSequenceNumber || code == .notEnoughReplicas)
            }
        if isRetried {
            var again = part
            again.isRetry = true
            return queue.retries.append(again)
        }
        finished.append(part)
        if case .missed = result, let request = part.resentRequest {
            raiseFence(after: request, in: queue)
            finished += queue.unsent.filter { $0.resentRequest != nil }
            queue.unsent.removeAll { $0.resentRequest != nil }
        }
        guard !queue.retries.isEmpty else { return queue.failingSince = nil }
        // This part may have taken effect. Retrying an earlier one would reorder them, so its client gets the error instead.
        finished += queue.retries.filter { $0.retry != .always }
        queue.retries.removeAll { $0.retry != .always }
    }
}
