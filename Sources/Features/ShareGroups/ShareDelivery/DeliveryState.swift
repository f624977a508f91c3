package import KafkaProtocol

/// What the log says about a record.
package struct RecordStatus: Hashable, Sendable {
    /// The raw values are stored.
    package enum Phase: UInt8, Sendable {
        case available
        /// Available, after its holder let the lock expire or lost its session.
        case abandoned
        /// Rejected by a member. Its dead letter is not written yet.
        case rejected
        /// Delivered too often. Its dead letter is not written yet.
        case exhausted
        /// Accepted, or there is no record to deliver.
        case finished
        /// Finished without success.
        case failed
    }

    /// When an available record may be delivered, in milliseconds since the epoch; 0 for at once.
    package var due: Int64 = 0
    package var deliveryCount: Int16 = 0
    package var phase = Phase.available

    var isArchiving: Bool { phase == .rejected || phase == .exhausted }
    var isFinished: Bool { phase == .finished || phase == .failed }
}

package struct RecordChange: Equatable, Sendable {
    package var offsets: Range<Int64>
    package var status: RecordStatus
}

/// A batch of dead letters that may or may not have reached its target. Whoever leads sends it until the target confirms it.
package struct DeadLetterWrite: Hashable, Sendable {
    package var topicID: KafkaUUID
    package var partition: Int32
    package var producerID: Int64
    /// Each batch has an epoch of its own and starts at sequence 0, so it does not depend on what the target knows of earlier ones.
    package var producerEpoch: Int16
    package var offsets: [Int64]

    package init(topicID: KafkaUUID, partition: Int32, producerID: Int64, producerEpoch: Int16, offsets: [Int64]) {
        self.topicID = topicID
        self.partition = partition
        self.offsets = offsets
        self.producerID = producerID
        self.producerEpoch = producerEpoch
    }
}

/// The replicated state of one share group in one partition.
package struct DeliveryState: Hashable, Sendable {
    package internal(set) var epoch: Int64
    /// The records from here on are available, with a delivery count of 0. Negative until the start offset is chosen.
    package internal(set) var end: Int64
    /// The log no longer has the records below this offset.
    package internal(set) var floor: Int64 = 0
    var unfinished = RangeMap<RecordStatus>()
    /// The part of `unfinished` that waits for dead letters.
    var archiving = OffsetSet()
    var failed = OffsetSet()
    /// Further unfinished records below `end`. Since `FeatureLevel.storedBacklogs`.
    var backlogs = StoredBacklogs()
    package internal(set) var deadLetterWrite: DeadLetterWrite?

    package var hasStarted: Bool { end >= 0 }
    package var startOffset: Int64 { min(unfinished.first?.range.lowerBound ?? end, backlogs.firstStart() ?? end) }
    package var hasStoredBacklogs: Bool { !backlogs.isEmpty }
    package var rangeCount: Int { unfinished.runCount }
    package var archivingCount: Int64 { archiving.offsetCount }
    package var byteCount: Int { unfinished.byteCount + archiving.byteCount + failed.byteCount + backlogs.byteCount }

    /// nil if the record is finished, or in a stored backlog.
    package func status(at offset: Int64) -> RecordStatus? { span(at: offset).value }

    /// Whether it takes the record's key to tell if it is finished.
    package func mayBeStored(_ offset: Int64) -> Bool { offset >= backlogs.firstStart() ?? .max && !failed.contains(offset) }

    func span(at offset: Int64) -> (value: RecordStatus?, end: Int64) {
        guard offset < end else { return (RecordStatus(), .max) }
        let span = unfinished.span(at: offset)
        return (span.value, min(span.end, end))
    }

    /// The first offsets that wait for dead letters.
    package func archivingOffsets(from start: Int64 = 0, max count: Int) -> [Int64] {
        var offsets: [Int64] = []
        var next = start
        while offsets.count < count, let run = archiving.first(from: next)?.range {
            offsets += run.prefix(count - offsets.count)
            next = run.upperBound
        }
        return offsets
    }

    /// The number of unfinished offsets among those that the log has (KIP-1226).
    package func lag(in log: Range<Int64>) -> Int64 {
        let deleted = unfinished.runs(in: 0..<log.lowerBound).reduce(0) { $0 + $1.range.length }
        let stored = backlogs.recordCount - backlogs.recordCount(below: log.lowerBound)
        return unfinished.offsetCount - deleted + stored + max(0, log.upperBound - max(end, log.lowerBound))
    }

    /// What the leader should log so that the state describes no deleted records, and remembers no more failures than it may.
    package func neededTrim(logStart: Int64, failedRangesMax: Int) -> DeliveryCommand.Action? {
        if failed.runCount > failedRangesMax {
            let kept = failed.runs.dropFirst(failed.runCount - failedRangesMax * 7 / 8).first
            return .forgetFailures(below: kept?.range.lowerBound ?? end)
        }
        return logStart > floor && min(startOffset, failed.first?.range.lowerBound ?? .max) < logStart ? .trim(below: logStart) : nil
    }

    // MARK: - Replay

    mutating func apply(_ action: DeliveryCommand.Action) {
        switch action {
        case .create, .reset, .delete: break
        case .start(let offset): if !hasStarted { end = offset }
        case .change(let changes): if hasStarted { for change in changes { apply(change) } }
        case .moveBacklogs(let moves): if hasStarted { for move in moves { apply(move) } }
        case .restore(let changes, let saved):
            guard hasStarted else { return }
            for change in changes { apply(change) }
            backlogs = saved
            backlogs.remove(0..<floor)
            backlogs.remove(end..<Int64.max)
        case .trim(let offset):
            backlogs.remove(0..<offset)
            for run in unfinished.runs(in: 0..<offset) where !run.value.isArchiving { unfinished.remove(run.range) }
            failed.remove(0..<offset)
            floor = max(floor, offset)
            end = max(end, offset)
        case .forgetFailures(let offset): failed.remove(0..<offset)
        case .beginDeadLetters(let write): deadLetterWrite = write
        case .archive(let offsets):
            deadLetterWrite = nil
            for offset in offsets where archiving.contains(offset) {
                apply(RecordChange(offsets: offset..<offset + 1, status: RecordStatus(phase: .failed)))
            }
        }
    }

    /// A reset keeps the unwritten dead letters of the records that it does not deliver again, and a write that has begun.
    fileprivate mutating func keepDeadLetters(of old: DeliveryState) {
        deadLetterWrite = old.deadLetterWrite
        var kept: [Range<Int64>] = old.archiving.runs(in: 0..<end).map { $0.range }
        for offset in deadLetterWrite?.offsets ?? [] { kept.append(offset..<offset + 1) }
        for offsets in kept {
            for run in old.unfinished.runs(in: offsets) { apply(RecordChange(offsets: run.range, status: run.value)) }
        }
    }

    private mutating func apply(_ move: BacklogMove) {
        let status = RecordStatus(phase: move.isStoring ? .finished : .available)
        for offsets in move.offsets { apply(RecordChange(offsets: offsets, status: status)) }
        backlogs.apply(move, floor: floor)
    }

    private mutating func apply(_ change: RecordChange) {
        let offsets = change.offsets
        let status = change.status
        if offsets.lowerBound > end { unfinished.set(end..<offsets.lowerBound, to: RecordStatus()) }
        end = max(end, offsets.upperBound)
        if status.isArchiving {
            unfinished.set(offsets, to: status)
            return archiving.insert(offsets)
        }
        unfinished.remove(offsets)
        archiving.remove(offsets)
        let kept = offsets.clamped(to: floor..<Int64.max)
        if status.phase == .failed { failed.insert(kept) } else { failed.remove(kept) }
        if !status.isFinished { unfinished.set(kept, to: status) }
    }
}

/// An entry of a partition's log that changes the delivery state of one share group.
package struct DeliveryCommand: Equatable, Sendable {
    package enum Action: Equatable, Sendable {
        case create(startOffset: Int64)
        case reset(startOffset: Int64)
        case delete
        /// Chooses the start offset of a state that has none.
        case start(Int64)
        case change([RecordChange])
        case trim(below: Int64)
        case forgetFailures(below: Int64)
        case beginDeadLetters(DeadLetterWrite)
        /// The dead letters of these records are written, or are no longer wanted.
        case archive([Int64])
        /// Since `FeatureLevel.storedBacklogs`.
        case moveBacklogs([BacklogMove])
        /// Returns a state that has stored backlogs from a recovery point. Since `FeatureLevel.storedBacklogs`.
        case restore([RecordChange], StoredBacklogs)
    }

    package var group: Name
    /// A command that was decided on a state which has since been replaced has no effect.
    package var epoch: Int64
    package var action: Action

    package init(group: Name, epoch: Int64, action: Action) {
        self.group = group
        self.epoch = epoch
        self.action = action
    }
}

/// The delivery state of all share groups in one partition.
package struct DeliveryTable: Hashable, Sendable {
    package private(set) var states = SortedNameTable<DeliveryState>()
    package private(set) var byteCount = 0
    private var groupsWithStoredBacklogs = 0

    package init() {}

    package var isEmpty: Bool { states.isEmpty }
    package var count: Int { states.count }
    package var hasStoredBacklogs: Bool { groupsWithStoredBacklogs > 0 }
    package subscript(group: Name) -> DeliveryState? { states[group.text] }

    /// On a mirror, a group may start at an offset that only the source has reached.
    package func hasStart(past logEnd: Int64) -> Bool { states.contains { $0.value.end > logEnd } }

    /// Gives a start offset to the groups that have none.
    package mutating func startRemaining(at offset: Int64) {
        for (group, state) in states where !state.hasStarted { update(group) { $0?.apply(.start(offset)) } }
    }

    package mutating func lowerStarts(to logEnd: Int64) {
        for (group, state) in states where state.end > logEnd { update(group) { $0?.end = logEnd } }
    }

    package mutating func replay(_ command: DeliveryCommand) {
        let epoch = command.epoch
        update(command.group.text) { state in
            let stored = state?.epoch
            switch command.action {
            case .create(let offset): if stored == nil { state = DeliveryState(epoch: epoch, end: offset) }
            case .reset(let offset):
                guard stored ?? .min < epoch else { return }
                var new = DeliveryState(epoch: epoch, end: offset)
                if let old = state, new.hasStarted { new.keepDeadLetters(of: old) }
                state = new
            case .delete: if stored ?? .min <= epoch { state = nil }
            default: if stored == epoch { state?.apply(command.action) }
            }
        }
    }

    /// Changes a state in place, and keeps the totals.
    package mutating func update(_ group: String, _ change: (inout DeliveryState?) -> Void) {
        func changeAndCount(_ state: inout DeliveryState?) -> (bytes: Int, backlogs: Int) {
            let bytes = state?.byteCount ?? 0
            let backlogs = state?.hasStoredBacklogs == true ? 1 : 0
            change(&state)
            return ((state?.byteCount ?? 0) - bytes, (state?.hasStoredBacklogs == true ? 1 : 0) - backlogs)
        }
        let growth = changeAndCount(&states[group])
        byteCount += growth.bytes
        groupsWithStoredBacklogs += growth.backlogs
    }
}
