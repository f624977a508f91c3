import ClusterMetadata
import Environment
import Gateway
import KafkaProtocol
import KafkaRecords
import NIOCore
import PeerCalls
import ShareDelivery
import Storage

/// Writes the dead letters of one share group and partition, a batch at a time, and retries for ever. The README of `ShareDelivery`
/// explains why each is written exactly once.
final class DeadLetterWriter {
    private enum Phase: Equatable {
        case idle
        case writing
        case paused(until: Instant)
    }

    /// Why the attempts fail.
    private(set) var trouble: String?

    private unowned let leader: SharePartitionLeader
    private let targets: DeadLetterTargets
    /// Nil while the attempts succeed.
    private var watch: JobWatch?
    private var phase = Phase.idle
    private var pause = RetryPause(.milliseconds(20)...Duration.seconds(1))
    /// The id and the last epoch that this leader has used.
    private var producer: (id: Int64, epoch: Int16)?
    /// Whether the current attempt leaves out records that cannot be read from tiered storage. Its success then does not end the trouble.
    private var skipsArchive = false
    /// The begun write is not below this offset of its target.
    private var searchStart: Int64 = 0

    private static let lettersMax = 1000
    private static let topicRemedy =
        "create or fix the dead-letter topic, which needs \(TopicConfigs.deadLetterGroupEnable.name)=true, or change the group's "
        + ShareDeliveryConfigs.deadLetterTopic.name
    private static let sourceRemedy = "check the tiered storage and the disk that have the records"
    private static let permissionRemedy = "add the ACL, or run `martlet groups configure --dead-letter-topic` as a user who has it"

    init(_ leader: SharePartitionLeader, targets: DeadLetterTargets) {
        self.leader = leader
        self.targets = targets
    }

    var nextAttempt: Instant? { if case .paused(let end) = phase { end } else { nil } }

    /// Starts an attempt if one is due. Call it while records are archiving.
    func advance() {
        guard phase != .writing, nextAttempt ?? .origin <= targets.runtime.now else { return }
        phase = .writing
        skipsArchive = false
        let state = leader.state
        let name = leader.settings.deadLetterTopic
        let offsets = state.archivingOffsets(max: Self.lettersMax)
        guard !name.isEmpty else { return archive(state.deadLetterWrite?.offsets ?? offsets) }
        if let write = state.deadLetterWrite, let topic = targets.cluster.metadata.topic(id: write.topicID) {
            return resume(write, to: topic)
        }
        // The target of a begun write may be missing only because this node's metadata is old.
        guard let write = state.deadLetterWrite else { return findTarget(name, for: offsets) }
        targets.controllerClient.perform(
            { image in MetadataDecision([], image.topic(id: write.topicID) == nil) },
            done: step { writer, isDeleted in
                guard case .success(true) = isDeleted else { return writer.fail("this node has no current metadata of the topic") }
                writer.findTarget(name, for: offsets)
            })
    }

    /// Sends a begun write again, unless its target has it.
    private func resume(_ write: DeadLetterWrite, to topic: TopicRecord) {
        let next = step { (writer, result: Result<DeadLetterFinding, DeadLetterTargets.Obstacle>) in
            switch result {
            case .failure(let obstacle): writer.fail(obstacle.reason)
            case .success(let finding) where finding.isWritten: writer.archive(write.offsets)
            case .success(let finding):
                guard let start = finding.next else { return writer.resend(write, to: topic) }
                writer.searchStart = start
                writer.resume(write, to: topic)
            }
        }
        targets.search(for: write, in: topic, from: searchStart, done: next)
    }

    private func resend(_ write: DeadLetterWrite, to topic: TopicRecord) {
        if let denial = denial(ofTarget: topic.name) { return fail(denial, remedy: Self.permissionRemedy) }
        compose(write.offsets, for: topic, isBegun: true) { $0.send($1, as: write, to: topic) }
    }

    /// Ask in the turn that composes the batch, because the settings decide whether it has copies.
    private func denial(ofTarget name: String) -> String? { targets.denial(from: leader.partition.topic, to: name, under: leader.settings) }

    private func findTarget(_ name: String, for offsets: [Int64]) {
        if let denial = denial(ofTarget: name) { return fail(denial, remedy: Self.permissionRemedy) }
        let next = step { (writer, found: Result<TopicRecord, DeadLetterTargets.Obstacle>) in
            switch found {
            case .failure(let obstacle): writer.fail(obstacle.reason)
            case .success(let topic): writer.compose(offsets, for: topic, isBegun: false) { $0.begin($1, to: topic) }
            }
        }
        targets.find(name, for: leader.partition.topic, done: next)
    }

    /// - Parameter isBegun: whether the batch may have reached its target, and must have exactly these records.
    private func compose(
        _ offsets: [Int64], for topic: TopicRecord, isBegun: Bool, then: @escaping (DeadLetterWriter, DeadLetterBatch) -> Void
    ) {
        let state = leader.state
        let metadata = targets.cluster.metadata
        // The name may already belong to a new topic.
        guard let source = metadata.topics[leader.partition.topic],
            metadata.partition(source.name, leader.partition.index)?.group == leader.id
        else { return fail("this node has no current metadata of the records' topic") }
        var batch = DeadLetterBatch(
            group: leader.group.text, topic: source.name, topicID: source.id, partition: leader.partition.index,
            copies: leader.settings.copiesDeadLetters, policy: targets.cluster.policy(of: topic).records,
            letters: offsets.compactMap { offset in state.status(at: offset).map { .init(offset: offset, status: $0) } })
        guard batch.copies else { return then(self, batch) }
        let next = step { (writer, found: Result<[Record?], StorageError>) in
            switch found {
            case .failure(let error):
                let reason = "the failed records cannot be read: \(error.cause)"
                let localStart = writer.leader.partition.localStart
                let local = writer.leader.state.archivingOffsets(from: localStart, max: Self.lettersMax)
                guard !isBegun, offsets.first ?? .max < localStart, !local.isEmpty else {
                    return writer.fail(reason, remedy: Self.sourceRemedy)
                }
                writer.noteTrouble(reason, remedy: Self.sourceRemedy)
                writer.skipsArchive = true
                writer.compose(local, for: topic, isBegun: false, then: then)
            case .success(let records):
                batch.letters = zip(batch.letters, records).map { .init(offset: $0.offset, status: $0.status, original: $1) }
                then(writer, batch)
            }
        }
        let bytesMax = isBegun ? Int.max : DeadLetterBatch.usualBytesMax
        leader.reader.findRecords(at: batch.letters.map(\.offset), bytesMax: bytesMax, waitsForDownload: isBegun, done: next)
    }

    private func begin(_ candidates: DeadLetterBatch, to topic: TopicRecord) {
        guard let (id, epoch) = producer, epoch < .max - 1 else {
            return targets.producerIDs.next(
                step { writer, result in
                    guard case .success(let id) = result else { return writer.fail("the controller does not assign a producer id") }
                    writer.producer = (id, -1)
                    writer.begin(candidates, to: topic)
                })
        }
        producer = (id, epoch + 1)
        searchStart = 0
        var batch = candidates
        batch.trimToFit()
        let write = DeadLetterWrite(
            topicID: topic.id, partition: leader.partition.index % Int32(topic.partitions.count), producerID: id, producerEpoch: epoch + 1,
            offsets: batch.letters.map(\.offset))
        commit(.beginDeadLetters(write)) { $0.send(batch, as: write, to: topic) }
    }

    private func send(_ batch: DeadLetterBatch, as write: DeadLetterWrite, to topic: TopicRecord) {
        let appended = step { (writer, obstacle: DeadLetterTargets.Obstacle?) in
            if let obstacle { writer.fail(obstacle.reason) } else { writer.archive(write.offsets) }
        }
        let encoded = step { (writer, bytes: Result<ByteBuffer, RecordsError>) in
            switch bytes {
            case .failure(let error): writer.fail("they cannot be encoded: \(error)")
            case .success(let bytes): writer.targets.append(bytes, to: topic, partition: write.partition, done: appended)
            }
        }
        let now = targets.runtime.environment.clock.wallTime.milliseconds
        targets.runtime.runOnLane(work: { _ in Result { () throws(RecordsError) in try batch.encoded(as: write, at: now) } }, done: encoded)
    }

    private func archive(_ offsets: [Int64]) {
        commit(.archive(offsets)) { writer in if writer.skipsArchive { writer.phase = .idle } else { writer.noteSuccess() } }
    }

    private func commit(_ action: DeliveryCommand.Action, then: @escaping (DeadLetterWriter) -> Void) {
        // A command fails only when the leader stops.
        let error = leader.propose(action, done: step { writer, isCommitted in if isCommitted { then(writer) } })
        if let error { fail("the source partition cannot be written: \(error.cause)") }
    }

    /// Wraps a callback, so that it does nothing after the leader has stopped.
    private func step<Value>(_ body: @escaping (DeadLetterWriter, Value) -> Void) -> (Value) -> Void {
        { [weak self, weak leader] value in if let self, leader?.isStopped == false { body(self, value) } }
    }

    // MARK: - Health

    /// Also call it when the leader stops.
    func noteSuccess() {
        watch = nil
        phase = .idle
        trouble = nil
        pause.reset()
    }

    private func fail(_ reason: String, remedy: String = DeadLetterWriter.topicRemedy) {
        phase = .paused(until: targets.runtime.now + pause.failed())
        leader.schedule()
        noteTrouble(reason, remedy: remedy)
    }

    private func noteTrouble(_ reason: String, remedy: String) {
        trouble = reason
        watch = watch ?? targets.runtime.environment.watch(.deadLetters, patience: targets.localNode.limits.shares.deadLetterStallMax)
        let text = "the dead letters of \(leader.name) cannot be written: \(reason)"
        let problem = NodeProblem(.deadLettersStalled, text, remedy: "\(remedy); writing resumes by itself")
        watch?.noteFailure(of: .named(leader.name), reason, as: problem)
    }
}
