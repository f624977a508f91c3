import ClusterMetadata
import Environment
import Gateway
import KafkaMessages
import KafkaProtocol
import Mirror
import PeerCalls
import Replication

/// On the controller, copies the final states of the source's transactional ids after a planned promotion. A forced one copies none,
/// because it may lack the records of a committed transaction.
final class TransactionCopier {
    /// Gets the reason for a failure.
    private typealias Done = (String?) -> Void

    /// The approximate size of one request to the source, and so of one log entry here.
    private static let batchBytes = 64 << 10

    /// Whether the last copy has succeeded. A new controller does not know.
    private(set) var isCopied = false
    private let source: LinkSource
    private var failure: (reason: String, since: Instant)?

    init(_ source: LinkSource) { self.source = source }

    private var context: LinkContext { source.context }

    /// Empty unless the last copy has failed.
    var findings: [MirrorFinding] {
        let promoted: [String] = source.topics.filter { $0.state.phase == .promoted }.map(\.name)
        guard let failure, !promoted.isEmpty else { return [] }
        let text = "the source's transactional ids are not copied, so Flink cannot restore an exactly-once sink: \(failure.reason)"
        let command = TopicRemedy(link: source.name, topics: promoted).command("promote", "--execute")
        let remedy = "Remove the cause, and run \(command)"
        return [MirrorFinding(.transactionsNotCopied, text, remedy: remedy)]
    }

    /// - Parameter done: gets false if the copy is worth repeating. After `stallMax` it is not, because groups wait for it.
    func copy(done: @escaping (_ isSettled: Bool) -> Void) {
        copyAll { [self] reason in
            failure = reason.map { ($0, failure?.since ?? context.now) }
            isCopied = reason == nil
            guard let failure else { return done(true) }
            let givesUp = context.now - failure.since >= context.limits.stallMax
            if givesUp { source.log(.warning, "the source's transactional ids are not copied: \(failure.reason)") }
            done(givesUp)
        }
    }

    private func copyAll(done: @escaping Done) {
        source.client.metadata(topics: []) { [self] result in
            if case .failure(let failure) = result { return done("\(failure)") }
            let brokers = source.client.brokerIDs
            let reasons = Collector<String?>(count: brokers.count) { done($0.compactMap { $0 }.first) }
            for (position, broker) in brokers.enumerated() { copy(from: broker) { reasons.set(position, $0) } }
        }
    }

    private func copy(from broker: Int32, done: @escaping Done) {
        source.client.send(ListTransactionsRequest(), to: broker) { [self] result in
            switch result {
            // The dry run reports a source that is too old for this request.
            case .failure(let failure): done(failure.kind == .unsupported ? nil : "\(failure)")
            case .success(let response) where !response.errorCode.isNone: done("the source responds with \(response.errorCode)")
            case .success(let response): copy(response.transactionStates.map(\.transactionalId).sorted()[...], from: broker, done: done)
            }
        }
    }

    private func copy(_ names: ArraySlice<String>, from broker: Int32, done: @escaping Done) {
        let batch = names.batch(of: Self.batchBytes) { 32 + $0.utf8.count }
        guard !batch.isEmpty else { return done(nil) }
        source.client.send(DescribeTransactionsRequest.with { $0.transactionalIds = batch }, to: broker) { [self] result in
            switch result {
            case .failure(let failure): done("\(failure)")
            case .success(let response):
                let states = response.transactionStates.filter { $0.errorCode != .transactionalIdNotFound }
                if let failed = states.first(where: { !$0.errorCode.isNone }) {
                    return done("the source responds with \(failed.errorCode)")
                }
                store(states.compactMap(Self.finalState)) { [self] reason in
                    if let reason { done(reason) } else { copy(names.dropFirst(batch.count), from: broker, done: done) }
                }
            }
        }
    }

    /// Nil for an open transaction. It has no records in the promoted topics, or their drain would have failed.
    private static func finalState(of state: DescribeTransactionsResponse.TransactionState) -> SourceTransaction? {
        let isCommitted: Bool?
        switch state.transactionState {
        case "Empty": isCommitted = nil
        case "PrepareCommit", "CompleteCommit": isCommitted = true
        case "PrepareAbort", "CompleteAbort": isCommitted = false
        default: return nil
        }
        guard !state.transactionalId.isEmpty, state.producerId >= 0, state.producerEpoch >= 0 else { return nil }
        return SourceTransaction(
            name: state.transactionalId, producerID: state.producerId, producerEpoch: state.producerEpoch, isCommitted: isCommitted)
    }

    private func store(_ transactions: [SourceTransaction], done: @escaping Done) {
        guard let shards = context.image.transactionShards else { return done("this cluster has no transaction coordinator yet") }
        var calls: [(NodeID, AdoptTransactionsCall)] = []
        for (shard, items) in Dictionary(grouping: transactions, by: { shards.group(for: $0.name) }).sorted(by: { $0.key < $1.key }) {
            guard let leader = context.gateway.shared.liveCluster.leader(of: shard) else {
                return done("a transaction coordinator of this cluster has no leader")
            }
            calls.append((leader.node, AdoptTransactionsCall(shard: shard, transactions: items)))
        }
        context.ask(calls, timeout: context.limits.requestTimeout) { [count = calls.count] codes in
            if codes.contains(.policyViolation) { return done("the transaction coordinators' memory limit is reached") }
            done(codes.count(where: \.isNone) == count ? nil : "a transaction coordinator of this cluster is unavailable")
        }
    }
}
