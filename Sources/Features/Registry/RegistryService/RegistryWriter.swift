import ClusterMetadata
import Environment
import FeatureInterfaces
import Gateway
import Node
import PeerCalls
import RecordFormats
import SchemaRegistry
import Storage

/// Decides the registry's writes while this node leads its topic. Confined to the home core.
///
/// One batch is in progress at a time. It is decided on the whole log as of a confirmed epoch, and is appended only in that epoch. No other
/// record can therefore come between the decision and the append.
final class RegistryWriter {
    private struct Write: Sendable {
        var request: RegistryRequest
        var access: RegistryAccess
        var deadline: Instant
        /// Gets nil if nothing was written, and another node may lead.
        var respond: @Sendable (RegistryResponse?) -> Void
    }

    /// A write that has waited this long is dropped, before its sender gives up.
    static let queueTimeMax: Duration = .seconds(15)

    private let context: CoreContext
    private let log: RegistryLog
    private let gate: RegistryGate
    private let follower: RegistryFollower
    /// The senders' ``RegistryGate`` limits its length.
    private var queue: [Write] = []
    private var isWriting = false
    /// The copies whose ids the last committed batch has skipped.
    private var skipped = CopiedRecords.none
    /// Finding them reads all topics, and the upkeep asks every second.
    private var knownCopies: (version: UInt64?, copies: CopiedRecords) = (nil, .none)

    init(_ context: CoreContext, gate: RegistryGate, follower: RegistryFollower) {
        self.context = context
        self.gate = gate
        self.follower = follower
        log = RegistryLog(context)
    }

    private var runtime: CoreRuntime { context.gateway.runtime }

    private var copies: CopiedRecords {
        let metadata = context.gateway.metadata
        let mirrors = metadata.mirrors
        guard mirrors.hasLinks || mirrors.adoptions > 0 else { return .none }
        if knownCopies.version != metadata.version {
            let follows = metadata.topics.values.contains { mirrors[$0.id]?.phase.followsSource == true }
            knownCopies = (metadata.version, follows ? .arriving : .complete(adoptions: mirrors.adoptions))
        }
        return knownCopies.copies
    }

    /// Whether the next batch begins with a marker.
    var needsMarker: Bool { gate.image.marker?.leader.epoch != follower.epoch || copies != skipped }

    func submit(_ request: RegistryRequest, from caller: RegistryCaller, respond: @escaping @Sendable (RegistryResponse?) -> Void) {
        queue.append(Write(request: request, access: gate.access(of: caller), deadline: runtime.now + Self.queueTimeMax, respond: respond))
        writeBatch()
    }

    /// With no write waiting, it commits only the leader's marker.
    func writeBatch() {
        guard !isWriting else { return }
        let now = runtime.now
        let waiting = queue
        let writes = waiting.filter { $0.deadline > now }
        queue = []
        isWriting = true
        for write in waiting where write.deadline <= now {
            write.respond(RegistryResponse(.timeout, "Too many writes are waiting for the registry's leader. Nothing was changed: retry"))
        }
        guard log.leader == context.nodeID else { return finish(writes.map { ($0, nil) }) }
        follower.catchUp(until: now + context.limits.schemaRegistry.waitMax) { [weak self] outcome in
            guard let self else { return }
            guard case .current(let group, let epoch) = outcome else { return finish(writes.map { ($0, nil) }) }
            decide(writes, for: group, in: epoch)
        }
    }

    private func decide(_ writes: [Write], for group: RaftGroupID, in epoch: Int32) {
        invariant(isWriting, "no other batch may begin between a decision and its append")
        let image = gate.image
        let parser = gate.parser
        let isRestored = image.marker == nil && log.isClusterRestored
        let copies = copies
        runtime.runOnLane(log.lane) { [skipped] environment in
            var batch = RegistryBatch(
                after: image, epoch: epoch, isClusterRestored: isRestored, copies: copies, skipped: skipped, parser: parser,
                clock: environment.clock)
            var responses: [RegistryResponse?] = []
            for write in writes {
                responses.append(batch.isFull && !responses.isEmpty ? nil : batch.add(write.request, access: write.access))
            }
            let time = batch.time.milliseconds
            let appends = batch.encoded().map {
                AppendBatch(bytes: $0.bytes, recordCount: $0.recordCount, maxTimestamp: time, currentLeaderEpoch: epoch)
            }
            return (responses, appends, batch.followsLoss ? batch.image.marker?.idFloor ?? 0 : 0)
        } done: { [weak self] (responses: [RegistryResponse?], appends: [AppendBatch], idFloor: Int32) in
            guard let self else { return }
            invariant(responses.count == writes.count, "each write must be decided or queued again")
            queue.insert(contentsOf: zip(writes, responses).filter { $1 == nil }.map(\.0), at: 0)
            let decided = zip(writes, responses).filter { $1 != nil }
            commit(appends, to: group, of: decided) { [weak self] in
                self?.skipped = copies
                guard idFloor > image.marker?.idFloor ?? 0 else { return }
                let text = "the schema registry may have lost its newest schemas in a restore or a recovery"
                self?.context.environment.log(.warning, "\(text): new ids continue from \(idFloor)")
            }
        }
    }

    /// Appends each batch after the previous one is committed.
    private func commit(
        _ batches: [AppendBatch], to group: RaftGroupID, of decided: [(Write, RegistryResponse?)], committed: @escaping () -> Void
    ) {
        guard let batch = batches.first else { return finish(decided) }
        log.append(batch, to: group) { [weak self] result in
            guard let self else { return }
            if case .failure(let error) = result { return fail(decided, with: error) }
            guard batches.count == 1 else { return commit(Array(batches.dropFirst()), to: group, of: decided, committed: committed) }
            committed()
            for node in Set(context.liveCluster.living + [context.nodeID]).sorted() {
                context.peerClient.notify(node, of: RegistryChangeReport(group: group))
            }
            finish(decided)
        }
    }

    private func fail(_ decided: [(Write, RegistryResponse?)], with error: StorageError) {
        let failed: [(Write, RegistryResponse?)] = decided.map { write, decision in
            var response = Self.response(to: write.request, after: error)
            // A write with an unknown outcome may still change the subject behind its alias.
            response?.alias = decision?.alias
            return (write, response)
        }
        finish(failed)
    }

    private static func response(to request: RegistryRequest, after error: StorageError) -> RegistryResponse? {
        switch error {
        case .notLeader, .fencedLeaderEpoch, .unknownLeaderEpoch, .noMajority, .overloaded, .notReady, .tooFewInSync: nil
        case .outcomeUnknown, .tooFewCopies: request.isRepeatable ? nil : .outcomeUnknown
        case .diskFull: RegistryResponse(.store, "The disk of the registry's leader is full")
        default: RegistryResponse(.store, "The registry's topic cannot be written: \(error.cause)")
        }
    }

    private func finish(_ decided: [(Write, RegistryResponse?)]) {
        for (write, response) in decided { write.respond(response) }
        // If no write was decided, those in the queue wait for the next id.
        let pause: Duration = decided.isEmpty && !queue.isEmpty ? .milliseconds(LeaderMarker.millisecondsPerID / 5) : .zero
        _ = runtime.setTimer(at: runtime.now + pause) { [weak self] in
            self?.isWriting = false
            if self?.queue.isEmpty == false { self?.writeBatch() }
        }
    }
}

extension RegistryResponse {
    static let outcomeUnknown = RegistryResponse(.forwarding, "The registry's leader has failed. The change may or may not have been made")
}
